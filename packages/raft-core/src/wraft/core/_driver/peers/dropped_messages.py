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

    def __init__(self, node_id: NodeId) -> None:
        self._node_id = node_id
        self.count = 0
        self.incompatible: dict[NodeId, str] = {}
        """See `PeersStatus.incompatible`."""
        self._unreadable: set[NodeId] = set()
        self._failed_sends: set[NodeId] = set()
        self._connected: AbstractSet[NodeId] = frozenset()

    def drop(self, peer: NodeId, error: RaftError) -> bool:
        """Count a message that this member cannot use. Return whether `incompatible` changed."""
        self.count += 1
        if isinstance(error, UnsupportedVersion):
            return self.add_incompatible(peer, str(error))
        if peer not in self._unreadable:
            self._unreadable.add(peer)
            _log.warning(_DROPPED, peer, error)
        return False

    def on_send_failed(self, peer: NodeId, error: Exception) -> None:
        """Count a message for which `Transport.send` raised. Raft tolerates its loss."""
        self.count += 1
        if peer not in self._failed_sends:
            self._failed_sends.add(peer)
            _log.warning(
                "member %s lost a message to %s, because the transport's send raised an exception "
                "instead of returning False (logged once per connection)",
                self._node_id,
                peer,
                exc_info=error,
            )

    def add_incompatible(self, peer: NodeId, reason: str) -> bool:
        """Record that `peer` is incompatible. Return whether that is new."""
        if self.incompatible.get(peer) == reason:
            return False
        self.incompatible[peer] = reason
        _log.warning(_DROPPED, peer, reason)
        return True

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        self._unreadable &= connected
        self._failed_sends -= connected - self._connected
        self._connected = connected
        for peer in self.incompatible.keys() - connected:
            del self.incompatible[peer]
