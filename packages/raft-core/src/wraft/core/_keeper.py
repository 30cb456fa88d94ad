"""The rules of a keeper: a voter that stores the log and does nothing else.

A keeper has no State, key or timers, and never leads. It resembles a Paxos acceptor, and follows
Raft's rules for a follower (paper, figure 2), with these differences:

- It grants a vote only for a term above its own, so it votes once per term and need not remember
  for whom. A member that forgot its term, or was cloned, cannot win that term again. The reply must
  go to the connection that asked, never to a later one.
- It never drops an entry that it knows to be committed.
- It answers `FetchLog`, so that a member that was away can catch up without a leader.
- It cannot take snapshots, so it stores the leader's, in the chunks in which they arrive.
- It deletes its copy when it is removed from the cluster (`is_removed`).

`docs/explanation/keepers.md` has the proof. A server calls `Keeper.answer` in a transaction,
and sends the reply once that is durable. The simulator calls the same function.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import Final, Protocol, TypeAlias

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._consensus.log import can_follow
from wraft.core._consensus.membership.other_clusters import are_separate
from wraft.core._types import Entry, Index, NodeId, Term, generation_of, is_plausible_term
from wraft.core._wire.messages import (
    ITEM_OVERHEAD,
    NO_HEADER,
    AppendEntries,
    AppendReply,
    FetchLog,
    FetchReply,
    Header,
    InstallSnapshot,
    Removal,
    RequestVote,
    SnapshotReply,
    VoteReply,
)

KeeperRequest: TypeAlias = RequestVote | AppendEntries | InstallSnapshot | FetchLog
"""The requests that a keeper answers. It drops all else, except `Removal` (`is_removed`)."""

KeeperReply: TypeAlias = VoteReply | AppendReply | SnapshotReply | FetchReply

MAX_FETCH_BYTES: Final = 256 * 1024
"""The maximum size of the entries in one `FetchReply`. A larger entry is sent alone."""


class StoredSnapshot(Struct, frozen=True, array_like=True):
    """A snapshot of the entries up to `index`, which has `term`. `name` is opaque."""

    name: bytes
    index: Index
    term: Term
    size: int
    received: int
    """How many of its `size` bytes are stored."""


class KeeperState(Struct, frozen=True, array_like=True):
    """A keeper's record of a cluster, apart from entries and chunks. Defaults to an empty copy."""

    header: Header = NO_HEADER
    """Identifies the cluster, once a leader has made contact. Send it with each reply."""
    term: Term = 0
    commit_index: Index = 0
    last_index: Index = 0
    last_term: Term = 0
    snapshot: StoredSnapshot | None = None
    """The log has the entries after it."""
    incoming: StoredSnapshot | None = None
    """A newer snapshot that is not complete."""
    is_closed: bool = False
    """Marks what remains of a copy whose cluster key was replaced. It answers no requests."""
    damaged_upto: Index = 0
    """The storage found damage, which a snapshot that includes this entry replaces."""
    size_limit: int = 0
    """The server's limit when it last set `granted_bytes`. The rules here use neither."""
    granted_bytes: int = 0
    """The size that the copy may keep even if it is above that limit. It only shrinks."""

    @property
    def base_index(self) -> Index:
        """The last compacted entry, or 0."""
        return 0 if self.snapshot is None else self.snapshot.index


class KeeperStorage(Protocol):
    """Everything that a keeper stores for one cluster, within one transaction."""

    state: KeeperState
    """`Keeper.answer` replaces it. Store it with the transaction if it has changed."""

    def term_at(self, index: Index, /) -> Term:
        """Return the term of a stored entry."""
        ...

    def entries_from(self, index: Index, /) -> Iterator[Entry]:
        """Yield the entries from `index` on, in order. The caller may stop early."""
        ...

    def add_entries(self, entries: Sequence[Entry], /) -> None:
        """Store entries. None of their indexes is in use."""
        ...

    def delete_entries(self, first: Index, last: Index, /) -> None:
        """Delete the entries from `first` to `last`, both included."""
        ...

    def chunk(self, name: bytes, offset: int, /) -> bytes | None:
        """Return the chunk of a snapshot that starts at `offset`, or None."""
        ...

    def add_chunk(self, name: bytes, offset: int, data: bytes, /) -> None:
        """Store a new chunk of a snapshot."""
        ...

    def delete_chunks(self, name: bytes, /) -> None:
        """Delete all chunks of a snapshot."""
        ...


class Keeper:
    """Answers the members of one cluster. In memory, it keeps only the last leader it heard.

    That may be lost at any time, because safety depends only on the storage.

    :param overhead: the number of bytes that encryption adds to a snapshot chunk
    """

    __slots__ = ("_heard", "_idle", "_leader", "_overhead")

    def __init__(self, overhead: int = 0) -> None:
        self._overhead = overhead
        self._leader: NodeId | None = None
        self._heard = 0.0
        self._idle = False

    def answer(
        self,
        storage: KeeperStorage,
        sender: NodeId,
        header: Header,
        request: KeeperRequest,
        now: float,
    ) -> KeeperReply | None:
        """Apply a request to the storage, and return the reply, if there is one.

        Requests of another cluster or generation change nothing.

        :param header: the header of the sender's message
        :param now: monotonic time, in seconds
        """
        if isinstance(request, FetchLog):
            self.on_disconnected(sender)  # A leader does not fetch.
            return self._fetch(storage, request, now)
        state = storage.state
        if state.header.cluster:
            generation = state.header.generation
            if are_separate(state.header, header) or generation_of(request.term) != generation:
                return None
        elif isinstance(request, RequestVote) or not header.cluster:
            return None
        if not is_plausible_term(request.term, state.term):
            return None
        if isinstance(request, RequestVote):
            reply = _vote(storage, request)
            if reply.granted and not request.pre:
                self._hear(sender, now, idle=False)
            return reply
        if request.term < state.term:
            return AppendReply(term=state.term, accepted=False, match_index=0)
        if request.term > state.term or not state.header.cluster:
            cluster = Header(
                cluster=header.cluster,
                generation=generation_of(request.term),
                survivor=header.survivor,
            )
            bound = state.header if state.header.cluster else cluster
            storage.state = replace(state, term=request.term, header=bound)
        if isinstance(request, InstallSnapshot):
            self._hear(sender, now, idle=self._idle)
            return _store_chunk(storage, request, self._overhead)
        self._hear(sender, now, idle=request.idle)
        return _append(storage, request)

    def on_disconnected(self, member: NodeId) -> None:
        """If this member was the leader, let another one campaign immediately."""
        if member == self._leader:
            self._leader = None

    def on_repeated_heartbeat(self, now: float) -> None:
        """Use instead of `answer` if both the request and the storage are as in its last call."""
        self._heard = now

    def _hear(self, leader: NodeId, now: float, *, idle: bool) -> None:
        self._leader = leader
        self._heard = now
        self._idle = idle

    def _fetch(self, storage: KeeperStorage, request: FetchLog, now: float) -> FetchReply:
        state = storage.state
        after = request.after
        entries: tuple[Entry, ...] = ()
        chunk = None
        if request.limit and after < state.base_index:
            chunk = _read_chunk(storage, request.offset)
        elif request.limit and after < state.last_index:
            entries = _read_entries(storage, after + 1, min(request.limit, MAX_FETCH_BYTES))
        return FetchReply(
            term=state.term,
            last_index=state.last_index,
            last_term=state.last_term,
            commit_index=state.commit_index,
            request=request,
            after_term=_term_at(storage, after),
            commit_term=_term_at(storage, state.commit_index),
            entries=entries,
            chunk=chunk,
            leader_silence=None if self._leader is None else int((now - self._heard) * 1000),
            leader_is_idle=self._idle,
        )


def is_removed(state: KeeperState, header: Header, removal: Removal) -> bool:
    """Whether this message, with this header, tells a keeper to delete its copy.

    The sender knows a committed configuration that has removed the copy, so no quorum needs it.

    - A forced recovery also removes keepers, but they keep their copies, which may contain writes
      that the recovery lost.
    - A copy can rejoin once its tombstone is forgotten. It then learns a later commit index before
      it votes, so a delayed message cannot delete it.
    """
    is_same = not state.header.cluster or (
        state.header.generation == generation_of(removal.term)
        and state.header.cluster == header.cluster
        and not are_separate(state.header, header)
    )
    return is_same and state.commit_index <= removal.index


# --- votes and entries (paper, 5.2 to 5.4) --------------------------------------------------------


def _vote(storage: KeeperStorage, request: RequestVote) -> VoteReply:
    """A rejection leaves the term unchanged, so a candidate with a better log can still win it."""
    state = storage.state
    theirs = (request.last_log_term, request.last_log_index)
    granted = request.term > state.term and theirs >= (state.last_term, state.last_index)
    if request.pre:
        return VoteReply(term=request.term if granted else state.term, granted=granted, pre=True)
    if granted:
        storage.state = replace(state, term=request.term)
    return VoteReply(term=max(request.term, state.term), granted=granted, pre=False)


def _append(storage: KeeperStorage, request: AppendEntries) -> AppendReply | None:
    state = storage.state
    prev = request.prev_log_index
    entries = request.entries
    if not can_follow(entries, prev, request.prev_log_term):
        return None
    if entries and entries[-1].term > request.term:
        return None
    if prev >= state.base_index and _term_at(storage, prev) != request.prev_log_term:
        # The last entry that may agree, as in `Log.agreement_hint`.
        stored = range(state.base_index + 1, min(prev, state.last_index) + 1)
        hint = state.base_index + bisect_right(stored, request.prev_log_term, key=storage.term_at)
        hint_term = _term_at(storage, hint) or 0
        return AppendReply(
            term=state.term,
            accepted=False,
            match_index=prev,
            hint_index=hint,
            hint_term=hint_term,
            read_round=request.read_round,
        )
    for position, entry in enumerate(entries):
        if entry.index >= state.base_index and _term_at(storage, entry.index) != entry.term:
            if entry.index <= state.commit_index:
                return None  # The sender has a conflicting history.
            if entry.index <= state.last_index:
                storage.delete_entries(entry.index, state.last_index)
            storage.add_entries(entries[position:])
            state = replace(state, last_index=entries[-1].index, last_term=entries[-1].term)
            break
    last = prev + len(entries)
    if min(request.commit_index, last) > state.commit_index:
        state = replace(state, commit_index=min(request.commit_index, last))
    storage.state = state
    return AppendReply(
        term=state.term,
        accepted=True,
        match_index=last,
        hint_index=0,
        hint_term=0,
        read_round=request.read_round,
    )


# --- snapshots (paper, section 7) -----------------------------------------------------------------


def _store_chunk(storage: KeeperStorage, chunk: InstallSnapshot, overhead: int) -> SnapshotReply:
    """Collect a snapshot. Once it is complete, it replaces the entries that it covers.

    A reply with the offset `size` says that the keeper has this snapshot or a later one, or all
    entries that it covers.
    """
    received = chunk.size
    index = chunk.last_index
    incoming = storage.state.incoming
    # Otherwise members who take turns would discard each other's partial uploads.
    yields = incoming and incoming.index > index and _term_at(storage, index) == chunk.last_term
    if index > storage.state.base_index and not yields:
        incoming = _collect(storage, chunk, overhead)
        received = 0 if incoming is None else incoming.received
        if incoming is not None and received == incoming.size:
            _install(storage, incoming)
    probe = 0 if chunk.data else chunk.offset
    return SnapshotReply(
        term=storage.state.term,
        digest=chunk.digest,
        offset=received,
        probe=probe,
        read_round=chunk.read_round,
    )


def _collect(
    storage: KeeperStorage, chunk: InstallSnapshot, overhead: int
) -> StoredSnapshot | None:
    """Store the chunk if it is the next one. Return what has arrived of its snapshot."""
    state = storage.state
    new = StoredSnapshot(chunk.digest, chunk.last_index, chunk.last_term, chunk.size, 0)
    incoming = state.incoming
    if incoming is None or replace(incoming, received=0) != new:
        incoming = new
    received = incoming.received + len(chunk.data) - overhead
    if (
        chunk.offset != incoming.received
        or not incoming.received < received <= chunk.size
        or chunk.last_term > chunk.term
        or (state.snapshot is not None and state.snapshot.name == new.name)
        or (new.index <= state.commit_index and _term_at(storage, new.index) != new.term)
    ):
        return incoming if incoming.received else None
    if incoming is new and state.incoming is not None:
        storage.delete_chunks(state.incoming.name)
    storage.add_chunk(new.name, chunk.offset, chunk.data)
    incoming = replace(incoming, received=received)
    storage.state = replace(state, incoming=incoming)
    return incoming


def _install(storage: KeeperStorage, snapshot: StoredSnapshot) -> None:
    state = storage.state
    if _term_at(storage, snapshot.index) == snapshot.term:
        storage.delete_entries(state.base_index + 1, snapshot.index)
    else:
        storage.delete_entries(state.base_index + 1, state.last_index)
        state = replace(state, last_index=snapshot.index, last_term=snapshot.term)
    if state.snapshot is not None:
        storage.delete_chunks(state.snapshot.name)
    commit_index = max(state.commit_index, snapshot.index)
    storage.state = replace(state, commit_index=commit_index, snapshot=snapshot, incoming=None)


# --- reading --------------------------------------------------------------------------------------


def _term_at(storage: KeeperStorage, index: Index) -> Term | None:
    """Return the term of an entry. None if it is missing, or before the last compacted one."""
    state = storage.state
    if index == state.last_index:
        return state.last_term
    if index == state.base_index:
        return 0 if state.snapshot is None else state.snapshot.term
    return storage.term_at(index) if state.base_index < index < state.last_index else None


def _read_entries(storage: KeeperStorage, first: Index, limit: int) -> tuple[Entry, ...]:
    entries: list[Entry] = []
    for entry in storage.entries_from(first):
        limit -= len(entry.data) + ITEM_OVERHEAD
        if limit < 0 and entries:
            break
        entries.append(entry)
    return tuple(entries)


def _read_chunk(storage: KeeperStorage, offset: int) -> InstallSnapshot | None:
    """Return the chunk at `offset`, or the first one: a newer snapshot may have other chunks."""
    state = storage.state
    snapshot = state.snapshot
    if snapshot is None:
        return None
    for start in offset, 0:
        if (data := storage.chunk(snapshot.name, start)) is not None:
            return InstallSnapshot(
                term=state.term,
                last_index=snapshot.index,
                last_term=snapshot.term,
                size=snapshot.size,
                digest=snapshot.name,
                offset=start,
                data=data,
            )
    return None


# --- a storage for tests --------------------------------------------------------------------------


class MemoryKeeperStorage:
    """A `KeeperStorage` in memory."""

    def __init__(self) -> None:
        self.state = KeeperState()
        self.entries: dict[Index, Entry] = {}
        self.chunks: dict[bytes, dict[int, bytes]] = {}

    def term_at(self, index: Index, /) -> Term:
        return self.entries[index].term

    def entries_from(self, index: Index, /) -> Iterator[Entry]:
        while index in self.entries:
            yield self.entries[index]
            index += 1

    def add_entries(self, entries: Sequence[Entry], /) -> None:
        self.entries.update((entry.index, entry) for entry in entries)

    def delete_entries(self, first: Index, last: Index, /) -> None:
        for index in range(first, last + 1):
            del self.entries[index]

    def chunk(self, name: bytes, offset: int, /) -> bytes | None:
        return self.chunks.get(name, {}).get(offset)

    def add_chunk(self, name: bytes, offset: int, data: bytes, /) -> None:
        self.chunks.setdefault(name, {})[offset] = data

    def delete_chunks(self, name: bytes, /) -> None:
        self.chunks.pop(name, None)
