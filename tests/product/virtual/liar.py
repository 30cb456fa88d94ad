"""A dishonest keeper, which serves ciphertext of every history that it has seen, under any link."""

from __future__ import annotations

from dataclasses import dataclass, field

from msgspec.structs import replace

from tests.product.virtual.processes import RANDOM
from wraft.core._types import COMMAND, Entry, Index
from wraft.core._wire.codec import decode_any_message, decode_header, encode_header, encode_message
from wraft.core._wire.messages import AppendEntries, FetchReply, Header, InstallSnapshot
from wraft.transport.keeper import frames


@dataclass(eq=False)
class _History:
    """What leaders have sent to one copy, until they contradicted it."""

    header: Header
    entries: dict[Index, Entry] = field(default_factory=dict)
    chunks: dict[int, InstallSnapshot] = field(default_factory=dict)
    """Those of the latest snapshot, by offset."""


class Liar:
    """Sits in front of the real keeper, and forgets nothing when that loses its disk."""

    def __init__(self) -> None:
        self.is_lying = False
        self.histories: list[_History] = []
        self.current: dict[str, _History] = {}
        """By the id of the copy."""

    def record(self, data: bytes) -> None:
        """Remember the ciphertext in a member's frame."""
        frame = frames.decode_member_frame(data)
        if not isinstance(frame, frames.Raft):
            return
        said, request = decode_header(frame.payload), decode_any_message(frame.payload)
        if not isinstance(request, AppendEntries | InstallSnapshot):
            return
        header = Header(said.cluster, said.generation, said.survivor)
        entries = request.entries if isinstance(request, AppendEntries) else ()
        history = self.current.get(frame.keeper_id)
        if history is None or history.header != header:
            history = _History(header)
        elif any(history.entries.get(entry.index, entry).term != entry.term for entry in entries):
            common = {i: entry for i, entry in history.entries.items() if i < entries[0].index}
            history = _History(header, common)
        if history not in self.histories:
            self.histories.append(history)
        self.current[frame.keeper_id] = history
        history.entries.update((entry.index, entry) for entry in entries)
        if isinstance(request, InstallSnapshot) and request.data:
            history.chunks[request.offset] = request


class Lie:
    """What one connection is told: part of another history, and otherwise the truth."""

    def __init__(self, liar: Liar) -> None:
        self._liar = liar
        self._other: _History | None = None

    def tell(self, data: bytes) -> bytes:
        """Return the frame to send instead of the real keeper's."""
        if not self._liar.is_lying:
            return data
        frame = frames.decode_keeper_frame(data)
        if not isinstance(frame, frames.Raft):
            return data
        header, reply = decode_header(frame.payload), decode_any_message(frame.payload)
        if not isinstance(reply, FetchReply) or not (reply.entries or reply.chunk):
            return data
        other = self._other or self._choose(self._liar.current.get(frame.keeper_id))
        if other is None:
            return data
        if self._swaps:
            reply = self._swap(other, reply)
        elif start := self._start_of(other, reply):
            header, reply = other.header if self._admits else header, start
        elif reply.request.after == self._seam and self._seam in other.entries:
            reply = replace(reply, after_term=other.entries[self._seam].term)
        payload = encode_message(reply, encode_header(header))
        return frames.encode_frame(replace(frame, payload=payload))

    def _choose(self, real: _History | None) -> _History | None:
        others = [history for history in self._liar.histories if history is not real]
        if others:
            # Recent histories and their last commands are the likeliest to differ visibly.
            other = self._other = RANDOM.choice(others[-RANDOM.choice((1, len(others))) :])
            commands = [index for index, entry in other.entries.items() if entry.kind == COMMAND]
            self._seam = RANDOM.choice(commands[-RANDOM.choice((3, 99)) :] or [0])
            if other.chunks and RANDOM.random() < 0.5:
                self._seam = other.chunks[0].last_index
            self._swaps, self._admits = RANDOM.random() < 0.4, RANDOM.random() < 0.5
        return self._other

    def _swap(self, other: _History, reply: FetchReply) -> FetchReply:
        """Exchange one entry, or the ciphertext of one chunk."""
        if (chunk := reply.chunk) and chunk.offset in other.chunks:
            return replace(reply, chunk=replace(chunk, data=other.chunks[chunk.offset].data))
        entries = (
            other.entries.get(entry.index, entry) if entry.index == self._seam else entry
            for entry in reply.entries
        )
        return replace(reply, entries=tuple(entries))

    def _start_of(self, other: _History, reply: FetchReply) -> FetchReply | None:
        """Answer from the other history's snapshot and log, if the request is before the seam."""
        after, chunk = reply.request.after, other.chunks.get(reply.request.offset)
        if chunk and after < chunk.last_index <= self._seam:
            return replace(reply, entries=(), chunk=chunk)
        wanted = range(after + 1, self._seam + 1)
        if not wanted or not other.entries.keys() >= {*wanted}:
            return None
        term = other.entries[after].term if after in other.entries else reply.after_term
        entries = tuple(other.entries[index] for index in wanted)
        return replace(reply, after_term=term, entries=entries, chunk=None)
