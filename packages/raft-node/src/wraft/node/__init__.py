"""Run cluster members in ordinary Python processes, without a browser.

Use `Member` in programs and `wraft.node.testing.LocalCluster` in tests.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from wraft.node._client.client import Client
from wraft.node._errors import (
    ClientRejected,
    DataDirectoryInUse,
    DataDirectoryRefused,
    NodeError,
    NotConnected,
    PermissionDenied,
    UnknownState,
)
from wraft.node._service.rights import ALL_RIGHTS, Rights
from wraft.transport.common.unstable.client_token import ClientToken

if TYPE_CHECKING:
    from wraft.node._member.member import Member
    from wraft.node._member.state_loader import load_state
    from wraft.node._monitoring import Metrics
    from wraft.node._service.tokens import TokenInfo, Tokens
else:

    def __getattr__(name: str) -> object:
        """Import the names above on first use: a client, like `wraft get`, needs no member."""
        if name in __all__:
            for module in (
                "_member.member",
                "_member.state_loader",
                "_monitoring",
                "_service.tokens",
            ):
                if found := getattr(import_module(f"{__name__}.{module}"), name, None):
                    return found
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


__version__ = "0.1.0"

__all__ = [
    "ALL_RIGHTS",
    "Client",
    "ClientRejected",
    "ClientToken",
    "DataDirectoryInUse",
    "DataDirectoryRefused",
    "Member",
    "Metrics",
    "NodeError",
    "NotConnected",
    "PermissionDenied",
    "Rights",
    "TokenInfo",
    "Tokens",
    "UnknownState",
    "load_state",
]
