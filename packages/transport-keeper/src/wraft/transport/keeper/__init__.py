"""Connects a member to the keepers of its cluster, and to other members through them.

A process uses `native.NativeKeeperTransport`, and a page `browser.BrowserKeeperTransport`.
"""

from wraft.transport.keeper._connection import KeeperChanged, KeeperEvent, KeeperInfo, Token
from wraft.transport.keeper._following import SourceStatus, follow
from wraft.transport.keeper._platform import Unsupported
from wraft.transport.keeper._sealing import view_key_of
from wraft.transport.keeper._transport import KeeperTransport, NewerCopy, OtherCopy

__all__ = [
    "KeeperChanged",
    "KeeperEvent",
    "KeeperInfo",
    "KeeperTransport",
    "NewerCopy",
    "OtherCopy",
    "SourceStatus",
    "Token",
    "Unsupported",
    "follow",
    "view_key_of",
]
