"""Connects a member to the keepers of its cluster, and to other members through them.

A process uses `native.NativeKeeperTransport`, and a page `browser.BrowserKeeperTransport`.
"""

from wraft.transport.keeper.connection import (
    KeeperChanged,
    KeeperEvent,
    KeeperInfo,
    Token,
    is_keeper_address,
)
from wraft.transport.keeper.following import SourceStatus, follow
from wraft.transport.keeper.sealing import view_key_of
from wraft.transport.keeper.transport import KeeperTransport, OtherCopy

__all__ = [
    "KeeperChanged",
    "KeeperEvent",
    "KeeperInfo",
    "KeeperTransport",
    "OtherCopy",
    "SourceStatus",
    "Token",
    "follow",
    "is_keeper_address",
    "view_key_of",
]
