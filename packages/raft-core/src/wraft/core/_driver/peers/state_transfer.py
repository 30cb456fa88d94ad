"""Transfers a copy of the state to a peer, for `Admin.fetch_state` or a repair.

These messages bypass the algorithm, so no leader is needed. A copy reflects only applied entries,
which are committed.

The receiver requests one chunk at a time, and retries if it does not arrive. The sender keeps one
copy per peer until it has sent the last chunk or the peer disconnects.
"""

import logging
from collections.abc import Callable
from collections.abc import Set as AbstractSet
from math import inf
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._config import MAX_PROPOSAL_BYTES
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.state import RaftState
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import MAX_METADATA_BYTES, Index, NodeId
from wraft.core._wire.messages import StateChunk, StateRequest

_log = logging.getLogger("wraft.core")

_MAX_CHUNK_BYTES: Final = MAX_PROPOSAL_BYTES - MAX_METADATA_BYTES
"""With the metadata, a chunk must still fit in a message of any transport."""


def configuration_at(raft: RaftState, index: Index) -> Configuration:
    """Return the configuration that was in effect after this entry, or else the snapshot's."""
    earlier = (configuration for at, configuration in reversed(raft.configurations) if at <= index)
    return next(earlier, raft.configurations[0][1])


class _Fetch(Struct):
    """A copy that this member receives."""

    peer: NodeId
    request: StateRequest
    timeout: float
    done: Callable[[StateChunk | None], None]
    expires: float = inf
    retry_at: float = inf
    first: StateChunk | None = None
    data: bytearray = bytearray()


class StateTransfers(Timed):
    """The copies that one member sends and receives.

    :param transmit: sends a message immediately
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        transmit: Callable[[NodeId, StateRequest | StateChunk], None],
        clock: Callable[[], float],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._transmit = transmit
        self._clock = clock
        self._sending: dict[NodeId, StateChunk] = {}
        """The `data` of each is the whole copy."""
        self._fetches: dict[int, _Fetch] = {}

    def fetch(
        self,
        peer: NodeId,
        number: int,
        *,
        newer_than: Index,
        timeout: float,
        done: Callable[[StateChunk | None], None],
    ) -> None:
        """Request a copy. `done` gets all of it as one chunk, or None if a chunk times out.

        :param number: random; it identifies this copy
        :param timeout: in seconds, for each chunk
        """
        fetch = self._fetches[number] = _Fetch(
            peer, StateRequest(request=number, newer_than=newer_than, offset=0), timeout, done
        )
        self._ask(fetch, is_new=True)

    def forget(self, number: int) -> None:
        """Do not call `done` of this copy."""
        self._fetches.pop(number, None)

    def give_up(self) -> None:
        """Fail all fetches, because this member is stopping."""
        while self._fetches:
            self._fetches.popitem()[1].done(None)

    def due(self, now: float) -> None:
        """Retry chunks that have not arrived, or give up."""
        if now < self.deadline:
            return
        for number, fetch in tuple(self._fetches.items()):
            if now >= fetch.expires:
                del self._fetches[number]
                fetch.done(None)
            elif now >= fetch.retry_at:
                self._ask(fetch, is_new=False)
        self.wake_at(min((fetch.retry_at for fetch in self._fetches.values()), default=inf))

    def on_message(self, peer: NodeId, message: StateRequest | StateChunk) -> None:
        """Handle a message. Call this between steps, when the state is up to date."""
        if isinstance(message, StateRequest):
            self._answer(peer, message)
            return
        fetch = self._fetches.get(message.request)
        if fetch is None or (peer, message.offset) != (fetch.peer, len(fetch.data)):
            return
        first = fetch.first = fetch.first or message
        if (message.index, message.size) != (first.index, first.size):
            return  # A retried request made the peer start another copy.
        fetch.data += message.data
        if len(fetch.data) < message.size and message.data:
            self._ask(fetch, is_new=True)
        else:
            del self._fetches[message.request]
            fetch.done(replace(first, data=bytes(fetch.data)))

    def _ask(self, fetch: _Fetch, *, is_new: bool) -> None:
        now = self._clock()
        if is_new:
            fetch.expires = now + fetch.timeout
        fetch.retry_at = min(now + self._raft.config.retry_interval, fetch.expires)
        self.wake_by(fetch.retry_at)
        self._transmit(fetch.peer, replace(fetch.request, offset=len(fetch.data)))

    def peers_changed(self, connected: AbstractSet[NodeId]) -> None:
        for peer in self._sending.keys() - connected:
            del self._sending[peer]

    def _answer(self, peer: NodeId, request: StateRequest) -> None:
        whole = self._sending.get(peer)
        if whole is None or whole.request != request.request:
            if request.offset:
                return  # A new copy would not match the chunks that the peer already has.
            whole = self._sending[peer] = self._make_copy(request)
        end = request.offset + min(self._raft.config.snapshot_chunk_bytes, _MAX_CHUNK_BYTES)
        if end >= whole.size:
            del self._sending[peer]
        data = whole.data[request.offset : end]
        metadata = () if request.offset else whole.metadata
        self._transmit(peer, replace(whole, offset=request.offset, data=data, metadata=metadata))

    def _make_copy(self, request: StateRequest) -> StateChunk:
        index = self._raft.applied_index
        machine = self._machine
        if index > request.newer_than and self._trust.may_copy():
            try:
                data = machine.snapshot(with_evidence=True)
            except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
                if not machine.unstorable:  # That is reported already, with its remedy.
                    _log.exception("member %s cannot copy its state for a peer", self._raft.node_id)
            else:
                then = configuration_at(self._raft, index)
                return StateChunk(
                    request=request.request,
                    index=index,
                    size=len(data),
                    offset=0,
                    data=data,
                    metadata=then.metadata,
                )
        return StateChunk(request=request.request, index=0, size=0, offset=0, data=b"")
