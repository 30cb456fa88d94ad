"""Connects a member to the keepers of its cluster, and to other members through them.

A process uses `native.NativeKeeperTransport`, and a page `browser.BrowserKeeperTransport`.
"""

from wraft.transport.keeper._connection import (
    KeeperChanged,
    KeeperEvent,
    KeeperInfo,
    Token,
    is_keeper_address,
)
from wraft.transport.keeper._following import SourceStatus, follow
from wraft.transport.keeper._platform import Platform, Unsupported
from wraft.transport.keeper._sealing import view_key_of
from wraft.transport.keeper._transport import KeeperTransport, NewerCopy, OtherCopy

__all__ = [
    "KeeperChanged",
    "KeeperEvent",
    "KeeperInfo",
    "KeeperTransport",
    "NewerCopy",
    "OtherCopy",
    "Platform",
    "SourceStatus",
    "Token",
    "Unsupported",
    "follow",
    "is_keeper_address",
    "view_key_of",
]
