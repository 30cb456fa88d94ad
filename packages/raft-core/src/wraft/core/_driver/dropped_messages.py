"""Counts and logs the messages that a member drops, and tracks incompatible peers."""

import logging
from collections.abc import Set as AbstractSet
from typing import Final

from wraft.core._types import NodeId
from wraft.core.errors import RaftError, UnsupportedVersion

_log = logging.getLogger("wraft.core")

_DROPPED: Final = "dropped a message from %s (logged once per connection): %s"


class DroppedMessages:
    """What one member has dropped since its start."""

    def __init__(self) -> None:
        self.count = 0
        self.incompatible: dict[NodeId, str] = {}
        """Connected peers whose messages this version does not understand, each with the reason."""
        self._unreadable: set[NodeId] = set()

    def drop(self, peer: NodeId, error: RaftError) -> bool:
        """Count a message that this member cannot use. Return whether ``incompatible`` changed."""
        self.count += 1
        if isinstance(error, UnsupportedVersion):
            return self.add_incompatible(peer, str(error))
        if peer not in self._unreadable:
            self._unreadable.add(peer)
            _log.warning(_DROPPED, peer, error)
        return False

    def add_incompatible(self, peer: NodeId, reason: str) -> bool:
        """Record that ``peer`` runs an incompatible version. Return whether that is new."""
        if self.incompatible.get(peer) == reason:
            return False
        self.incompatible[peer] = reason
        _log.warning(_DROPPED, peer, reason)
        return True

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        self._unreadable &= connected
        for peer in self.incompatible.keys() - connected:
            del self.incompatible[peer]
