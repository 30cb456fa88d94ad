"""Connects a member to the keepers of its cluster, and to other members through them.

A process uses `native.NativeKeeperTransport`, and a page `browser.BrowserKeeperTransport`.
"""

from wraft.transport.keeper.connection import Token, is_keeper_address
from wraft.transport.keeper.events import KeeperChanged, KeeperEvent, KeeperInfo, OtherCopy
from wraft.transport.keeper.following import SourceStatus, follow
from wraft.transport.keeper.keys import view_key_of
from wraft.transport.keeper.transport import KeeperTransport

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
