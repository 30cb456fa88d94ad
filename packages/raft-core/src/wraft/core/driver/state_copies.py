"""Gives a peer a copy of this member's state, to look at (``Admin.fetch_state``).

The algorithm sees none of these messages, and the receiver never stores the copy or applies entries
to it. So this needs no leader, works between two clusters, and cannot harm either of them. The copy
has only applied entries, which are committed.

The receiver asks for one chunk at a time. The sender keeps one copy for each peer, until it has
sent the last chunk or the peer is gone.
"""

import logging
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from typing import Any

from msgspec.structs import replace

from wraft.core.consensus.state import RaftState
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import NodeId
from wraft.core.wire.messages import StateChunk, StateRequest

_log = logging.getLogger("wraft.core")


class StateCopies:
    """The copies that one member sends and receives.

    :param transmit: sends a message at once
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine[Any, Any],
        transmit: Callable[[NodeId, StateRequest | StateChunk], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._transmit = transmit
        self._sending: dict[NodeId, StateChunk] = {}
        """Each has the whole copy as its data."""
        self._waiting: dict[int, tuple[NodeId, int, Callable[[StateChunk], None]]] = {}
        """By the number of a request: the peer, the offset, and who waits for that chunk."""

    def ask(self, peer: NodeId, request: StateRequest, done: Callable[[StateChunk], None]) -> None:
        """Ask for a chunk. ``done`` is called once or never. Call ``forget`` afterwards."""
        self._waiting[request.request] = peer, request.offset, done
        self._transmit(peer, request)

    def forget(self, request: StateRequest) -> None:
        """Wait no longer for this chunk."""
        self._waiting.pop(request.request, None)

    def on_message(self, peer: NodeId, message: StateRequest | StateChunk) -> None:
        """Take a message. Call it between steps, when the state has all applied entries."""
        if isinstance(message, StateRequest):
            self._answer(peer, message)
        elif (waiting := self._waiting.get(message.request)) is not None:
            sender, offset, done = waiting
            if (sender, offset) == (peer, message.offset):
                del self._waiting[message.request]
                done(message)

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        """Forget the copies for peers that are gone."""
        for peer in self._sending.keys() - connected:
            del self._sending[peer]

    def _answer(self, peer: NodeId, request: StateRequest) -> None:
        whole = self._sending.get(peer)
        if whole is None or whole.request != request.request:
            if request.offset:
                return  # A new copy would not fit the chunks that the peer has.
            whole = self._sending[peer] = self._make_copy(request)
        end = request.offset + self._raft.config.snapshot_chunk_bytes
        if end >= whole.size:
            del self._sending[peer]
        data = whole.data[request.offset : end]
        self._transmit(peer, replace(whole, offset=request.offset, data=data))

    def _make_copy(self, request: StateRequest) -> StateChunk:
        index, machine = self._raft.applied_index, self._machine
        # A state with a problem may have a part of an entry.
        if index > request.newer_than and machine.problem is None:
            try:
                data = machine.snapshot()
            except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
                _log.exception("member %s cannot copy its state for a peer", self._raft.node_id)
            else:
                return StateChunk(request.request, index, machine.version, len(data), 0, data)
        return StateChunk(request.request, 0, 0, 0, 0, b"")
