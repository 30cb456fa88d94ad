"""The in-memory log, the snapshot that replaces its prefix, and the state after a restart."""

from bisect import bisect_right
from collections.abc import Sequence
from hashlib import sha256
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import astuple

from wraft.core._consensus.configuration import Configuration
from wraft.core._types import Entry, Index, NodeId, Term
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.messages import InstallSnapshot
from wraft.core._wire.records import DigestRecord, Incarnation
from wraft.core.errors import InvariantBroken, UnsupportedVersion

_KEPT_FOR_DISPLAY: Final = 4


def can_follow(entries: Sequence[Entry], index: Index, term: Term) -> bool:
    """Whether `entries` can follow entry `index` of `term`: no gap, and no lower term."""
    for entry in entries:
        index += 1
        if entry.index != index or entry.term < term:
            return False
        term = entry.term
    return True


def _term(entry: Entry) -> Term:
    return entry.term


class Log:
    """The entries after `base_index`, which is the last compacted one, or 0.

    The attributes are read-only.

    :raises InvariantBroken: the entries are not consecutive
    """

    __slots__ = ("_entries", "base_index", "base_term", "last_compacted", "last_index", "last_term")

    def __init__(
        self, entries: Sequence[Entry] = (), *, base_index: Index = 0, base_term: Term = 0
    ) -> None:
        self.base_index = base_index
        self.base_term = base_term
        # Attributes instead of properties: every step reads them.
        self.last_index: Index = base_index
        self.last_term: Term = base_term
        self.last_compacted: list[Entry] = []
        """A few entries up to `base_index`, only for display."""
        self._entries: list[Entry] = []
        self.append(entries)

    @property
    def first_index(self) -> Index:
        return self.base_index + 1

    def term_at(self, index: Index) -> Term | None:
        """Return the term of an entry. None if it is missing, or before the last compacted one."""
        if index == self.last_index:
            return self.last_term
        if self.base_index < index < self.last_index:
            return self._entries[index - self.base_index - 1].term
        return self.base_term if index == self.base_index else None

    def terms(self) -> list[tuple[Index, Term]]:
        """Return each term in the log with the index of its first entry."""
        entries = self._entries
        found: list[tuple[Index, Term]] = []
        position = 0
        while position < len(entries):
            term = entries[position].term
            found.append((self.first_index + position, term))
            position = bisect_right(entries, term, lo=position, key=_term)
        return found

    def entry(self, index: Index) -> Entry:
        """Return an entry.

        :raises IndexError: it is compacted or missing
        """
        offset = index - self.base_index
        if not 0 < offset <= len(self._entries):
            raise IndexError(f"no entry {index}: the log has {self.first_index}..{self.last_index}")
        return self._entries[offset - 1]

    def slice(self, start: Index, stop: Index) -> list[Entry]:
        """Return the entries in `range(start, stop)`. `start` must not be compacted."""
        base = self.base_index + 1
        return self._entries[start - base : stop - base]

    def append(self, entries: Sequence[Entry]) -> None:
        """Append entries.

        :raises InvariantBroken: they leave a gap, or a term decreases
        """
        index, term = self.last_index, self.last_term
        for entry in entries:
            if entry.index != index + 1 or entry.term < term:
                raise InvariantBroken(
                    f"entry {entry.index} cannot follow entry {index} of term {term}"
                )
            index, term = entry.index, entry.term
        self._entries += entries
        self.last_index, self.last_term = index, term

    def truncate_from(self, index: Index) -> None:
        """Remove entry `index` and all after it."""
        del self._entries[max(index - self.base_index - 1, 0) :]
        self.last_index = self.base_index + len(self._entries)
        self.last_term = self._entries[-1].term if self._entries else self.base_term

    def compact(self, index: Index) -> None:
        """Remove entry `index` and all before it, but keep its term.

        :raises IndexError: it is compacted or missing
        """
        term = self.entry(index).term
        count = index - self.base_index
        self.last_compacted = (self.last_compacted + self._entries[:count])[-_KEPT_FOR_DISPLAY:]
        del self._entries[:count]
        self.base_index = index
        self.base_term = term

    def reset(self, index: Index, term: Term) -> None:
        """Remove all entries: a snapshot up to entry `index` of `term` replaces them."""
        self._entries.clear()
        self.last_compacted.clear()
        self.base_index = self.last_index = index
        self.base_term = self.last_term = term

    def is_up_to_date(self, last_index: Index, last_term: Term) -> bool:
        """Whether a log with this last entry is at least as up to date as ours (paper, 5.4.1)."""
        ours = self.last_term
        return last_term > ours or (last_term == ours and last_index >= self.last_index)

    def agreement_hint(self, index: Index, term: Term) -> Index:
        """Return where this log may agree with one that has `term` at `index`.

        This is the last entry up to `index` whose term is at most `term`. Terms never decrease
        within a log, so no later entry up to `index` can agree. Leader and follower both use this
        to skip whole terms, instead of one entry per round trip (paper, end of section 5.3).
        """
        hint = min(index, self.last_index)
        while hint > self.base_index and self._entries[hint - self.base_index - 1].term > term:
            hint -= 1
        return hint


# --- snapshots (paper, section 7) -----------------------------------------------------------------


class Snapshot(Struct, frozen=True, array_like=True):
    """The state after applying all entries up to `index`, whose term is `term`.

    `data` is the encoded state machine. `configuration` is the one in effect at `index`, from
    entry `configuration_index`. `term_starts` lists the newest random terms, each with its
    first index (`extensions.keepers`).
    """

    index: Index
    term: Term
    configuration_index: Index
    configuration: Configuration
    data: bytes
    term_starts: tuple[tuple[Index, Term], ...] = ()


_encode = msgspec.msgpack.Encoder().encode
_decode = MsgpackDecoder(Snapshot).decode


def encode_snapshot(snapshot: Snapshot) -> bytes:
    """Encode a snapshot for sending or storing."""
    return _encode(snapshot if snapshot.term_starts else astuple(snapshot)[:-1])


def decode_snapshot(payload: bytes) -> Snapshot | None:
    """Decode a snapshot. None if the bytes are invalid, or if a later version encoded them."""
    try:
        return _decode(payload)
    except msgspec.DecodeError:
        return None


class EncodedSnapshot(Struct, frozen=True):
    """A snapshot as it is sent to peers, in chunks.

    It is identified by its digest, so an interrupted transfer can resume even under a new leader,
    if that leader's snapshot has the same bytes.
    """

    index: Index
    term: Term
    payload: bytes
    digest: bytes


def prepare_snapshot(snapshot: Snapshot) -> EncodedSnapshot:
    """Encode a snapshot for peers. This copies and hashes it, so do it once for all peers."""
    payload = encode_snapshot(snapshot)
    return EncodedSnapshot(
        index=snapshot.index, term=snapshot.term, payload=payload, digest=sha256(payload).digest()
    )


class IncomingSnapshot:
    """The chunks of a snapshot received so far. They must arrive in order."""

    __slots__ = ("_data", "digest", "index", "size", "term")

    def __init__(self, first: InstallSnapshot) -> None:
        self.index = first.last_index
        self.term = first.last_term
        self.size = first.size
        self.digest = first.digest
        self._data = bytearray()

    @property
    def offset(self) -> int:
        """How many bytes have arrived."""
        return len(self._data)

    def includes(self, chunk: InstallSnapshot) -> bool:
        return (chunk.digest, chunk.size, chunk.last_index, chunk.last_term) == (
            self.digest,
            self.size,
            self.index,
            self.term,
        )

    def add(self, chunk: InstallSnapshot) -> None:
        """Add the new bytes of a chunk. Ignore it if bytes before it are missing."""
        known = len(self._data) - chunk.offset
        if 0 <= known < len(chunk.data):
            self._data += chunk.data[known:]

    @property
    def is_complete(self) -> bool:
        return len(self._data) >= self.size

    def decode(self, *, has_digest: bool = True) -> Snapshot | None:
        """Return the snapshot, or None if its bytes do not match the digest or the messages.

        :param has_digest: False if a keeper's name for it replaces the digest
        :raises UnsupportedVersion: only a later version can read it, so do not request it again
        """
        payload = bytes(self._data)
        if len(payload) != self.size or (has_digest and sha256(payload).digest() != self.digest):
            return None
        snapshot = decode_snapshot(payload)
        if snapshot is None:
            raise UnsupportedVersion("a snapshot has a newer format: update this member")
        if (snapshot.index, snapshot.term) != (self.index, self.term):
            return None
        return snapshot if 0 <= snapshot.configuration_index <= snapshot.index else None


# --- after a restart ------------------------------------------------------------------------------


class Restored(Struct):
    """The contents of a journal. The defaults are those of an empty one.

    Built by `_journal.records.restore`, and passed to `Raft`.
    """

    node_id: NodeId
    term: Term = 0
    voted_for: NodeId | None = None
    entries: list[Entry] = []
    """The log after `base_index`."""
    sequence: int = 0
    """The number of the last record."""
    commit_index: Index = 0
    """The highest index that the member knew to be committed. The cluster may have more."""
    torn: bool = False
    """The last record was torn and is ignored. Nothing in it had been acknowledged."""
    bootstraps: bool = False
    """The member crashed before writing its bootstrap record, and must still write it."""
    snapshot: Snapshot | None = None
    base_index: Index = 0
    """The last entry that was compacted, 0 if none was."""
    base_term: Term = 0
    record_bytes: int = 0
    """The size of all records after the checkpoint."""
    checkpoint_bytes: int = 0
    digest: DigestRecord | None = None
    """The latest digest of an entry after the snapshot."""
    incarnation: Incarnation = Incarnation()
    """Whether the journal may lack acknowledged records, see `extensions.amnesia`."""
