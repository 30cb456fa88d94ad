"""What the transport says about its keepers."""

from typing import TypeAlias

from msgspec import Struct

from wraft.core import OperationRefused
from wraft.transport.common import (
    AddressFailed,
    ConnectionFailed,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    SupersededBy,
)


class KeeperInfo(Struct, frozen=True):
    """What a member knows about the keeper at one address."""

    url: str
    connected: bool = False
    keeper_id: str | None = None
    """The id of its copy, as in `Status.keepers`. None if it has none, or is not connected."""
    used_bytes: int = 0
    max_bytes: int = 0
    days: int = 0
    """It deletes a copy that nobody uses for so long; 0: never."""
    problem: str | None = None
    """The latest refusal or forgery, as a sentence. None once it is over."""
    is_closed: bool = False
    """It says that this link was replaced by a new one. It then has no copy, and starts none."""


class KeeperChanged(Struct, frozen=True, tag=True):
    """An item of `KeeperTransport.keepers` has changed."""

    keeper: KeeperInfo
    before: KeeperInfo


KeeperEvent: TypeAlias = (
    KeeperChanged
    | AddressFailed
    | PeerConnected
    | PeerLost
    | ConnectionFailed
    | SupersededBy
    | OlderIncarnationSeen
)
"""The first two are about keepers, and the others about links to members through the relay."""


class OtherCopy(OperationRefused):
    """A keeper stores another cluster of this key, or this one from before a forcing.

    That copy may have writes that this cluster lacks. `keep(replace=True)` deletes it.
    """
