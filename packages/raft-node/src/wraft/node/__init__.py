"""Runs a member of a cluster as a process, without a browser.

`Member` is for programs, `wraft.node.testing.Cluster` for tests, and `wraft.node.cli` is the
command `wraft`.
"""

from wraft.node.client.client import Client
from wraft.node.errors import (
    ClientRefused,
    DataDirectoryInUse,
    DataDirectoryRefused,
    NodeError,
    NotConnected,
    UnknownState,
)
from wraft.node.member.member import Member
from wraft.node.member.state_loader import load_state

__version__ = "0.1.0"

__all__ = [
    "Client",
    "ClientRefused",
    "DataDirectoryInUse",
    "DataDirectoryRefused",
    "Member",
    "NodeError",
    "NotConnected",
    "UnknownState",
    "load_state",
]
