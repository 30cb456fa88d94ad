"""The invariants of logs, and of the entries that members apply. See figure 3 of the paper."""

from collections.abc import Sequence

from msgspec import DecodeError
from msgspec.structs import replace

from wraft.core import NodeId, Role
from wraft.core._consensus.effects import Checkpoint, Output, Write
from wraft.core._consensus.log import Snapshot
from wraft.core._state_machine.state_machine import _decode_snapshot, _encode
from wraft.core._types import Entry, Index, Term, generation_of
from wraft.core._wire.messages import AppendReply, Message, SnapshotReply
from wraft.testing._invariants.base import Durable, Invariant, Members, MemberView


class LeaderAppendOnly(Invariant):
    """A leader never overwrites or deletes entries in its log; it only appends new entries.

    Source: paper, figure 3, "Leader Append-Only"; section 5.3.

    This holds for a leader within its term. After that the same member may truncate its entries as
    a follower, and lead again later. The journal counts as well: a write of a leader that truncates
    breaks the invariant even if the log in memory is correct. The step in which a member becomes
    leader may still truncate, since it can include a message of an earlier leader.
    """

    name = "leader append-only"

    def __init__(self) -> None:
        self._leaders: dict[NodeId, tuple[Term, Index, Term]] = {}
        """By leader: its term, and the index and term of its last entry."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._leaders.pop(member.node_id, None)

    def stepped(self, member: MemberView, output: Output) -> None:
        node_id = member.node_id
        if member.role is not Role.LEADER:
            self._leaders.pop(node_id, None)
            return
        log = member.log
        before = self._leaders.get(node_id)
        if before is not None and before[0] == member.term:
            _, last_index, last_term = before
            if log.last_index < last_index or log.term_at(last_index) != last_term:
                raise self.fail(
                    f"{node_id}, leader of term {member.term}, had entry {last_index} of term "
                    f"{last_term}, and now has term {log.term_at(last_index)} there"
                )
            write = output.write
            if isinstance(write, Write) and write.truncate_from:
                raise self.fail(
                    f"{node_id}, leader of term {member.term}, truncates its journal from "
                    f"entry {write.truncate_from}"
                )
        self._leaders[node_id] = (member.term, log.last_index, log.last_term)


class LogMatching(Invariant):
    """If two logs contain an entry with the same index and term, they are identical up to it.

    Source: paper, figure 3, "Log Matching"; section 5.3.

    By induction, it suffices that an index and a term determine both the entry and its
    predecessor's term. Instead of comparing logs, each new entry is therefore compared with the
    first entry that was written with the same index and term.

    The entries are taken from the members' writes, so this also checks that the in-memory log ends
    where the writes end. Otherwise a restart would not restore it.
    """

    name = "log matching"

    def __init__(self) -> None:
        self._entries: dict[tuple[Index, Term], tuple[Entry, Term]] = {}
        """Every entry that was ever written, with the term of the entry before it."""
        self._ends: dict[NodeId, tuple[Index, Term]] = {}
        """Index and term of the last entry that each member has written."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._ends[member.node_id] = (durable.last_index, self._compare_all(durable))
        self._check_end(member)

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        if isinstance(reply, SnapshotReply) or (isinstance(reply, AppendReply) and reply.accepted):
            self._compare_all(durable)  # Snapshots keep the log of a keeper short.

    def _compare_all(self, durable: Durable) -> Term:
        """Compare a whole log, and return its last term."""
        before = durable.base_term
        for entry in durable.entries:
            self._compare(durable.node_id, entry, before)
            before = entry.term
        return before

    def stepped(self, member: MemberView, output: Output) -> None:
        write = output.write
        if isinstance(write, Checkpoint):
            # A checkpoint replaces the journal, so all its entries are compared again.
            self._ends[member.node_id] = (write.base_index, write.base_term)
            self._follow(member, 0, write.entries)
        elif write is not None and (write.entries or write.truncate_from):
            self._follow(member, write.truncate_from, write.entries)
        self._check_end(member)

    def _follow(self, member: MemberView, truncate_from: Index, entries: Sequence[Entry]) -> None:
        node_id = member.node_id
        index, term = self._ends[node_id]
        if truncate_from:
            index = min(index, truncate_from - 1)
            found = member.log.term_at(index)
            if found is None:
                raise self.fail(f"{node_id} truncated entries before {truncate_from} in memory")
            term = found
        for entry in entries:
            if entry.index != index + 1:
                raise self.fail(
                    f"{node_id} writes entry {entry.index} after entry {index}: a gap or a rewrite"
                )
            self._compare(node_id, entry, term)
            index, term = entry.index, entry.term
        self._ends[node_id] = (index, term)

    def _compare(self, node_id: NodeId, entry: Entry, before: Term) -> None:
        known, known_before = self._entries.setdefault((entry.index, entry.term), (entry, before))
        if known is not entry and known != entry:
            raise self.fail(
                f"entry {entry.index} of term {entry.term} is {entry} on {node_id}, and was {known}"
            )
        if known_before != before:
            raise self.fail(
                f"entry {entry.index} of term {entry.term} follows term {before} on {node_id}, and "
                f"followed term {known_before}"
            )

    def _check_end(self, member: MemberView) -> None:
        log = member.log
        end = self._ends[member.node_id]
        if (log.last_index, log.last_term) != end:
            raise self.fail(
                f"the log of {member.node_id} ends with entry {log.last_index} of term "
                f"{log.last_term}, its writes end with entry {end[0]} of term {end[1]}"
            )


class LeaderCompleteness(Invariant):
    """An entry committed in a term is present in the logs of the leaders of all higher terms.

    Source: paper, figure 3, "Leader Completeness"; section 5.4.

    By log matching it is enough to compare the newest committed entry. This is done when a member
    becomes leader, and when an entry is committed while there are leaders.

    The invariant says nothing about leaders of lower terms. A candidate can win the election of an
    old term very late, after a newer leader has committed entries. It lacks those entries, but
    cannot commit anything. Each entry is therefore stored with the lowest term in which it is known
    to be committed.

    The invariant holds within a generation. A new generation starts with the survivor's journal.
    """

    name = "leader completeness"

    def __init__(self, members: Members) -> None:
        self._members = members
        self._committed: dict[int, list[tuple[Term, Term]]] = {0: [(0, 0)]}
        """By generation and index: the term of the committed entry, and the lowest term in which it
        is known to be committed."""
        self._leaders: dict[NodeId, Term] = {}
        self._seen: dict[NodeId, tuple[int, Index]] = {}
        """By member: its generation, and the last commit index that was checked."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._leaders.pop(member.node_id, None)
        self._seen[member.node_id] = (generation_of(member.term), 0)

    def cluster_forced(self, durable: Durable) -> None:
        generation = generation_of(durable.term)
        before = self._committed[generation - 1][: durable.base_index + 1]
        entries = [(entry.term, 0) for entry in durable.entries]
        self._committed[generation] = [*((term, 0) for term, _ in before), *entries]

    def stepped(self, member: MemberView, output: Output) -> None:
        node_id = member.node_id
        generation = generation_of(member.term)
        if member.role is Role.LEADER:
            if self._leaders.get(node_id) != member.term:
                self._leaders[node_id] = member.term
                self._check(member, len(self._committed[generation]) - 1)
        else:
            self._leaders.pop(node_id, None)
        known, seen = self._seen[node_id]
        if known != generation:
            seen = 0  # All its committed entries must be committed in the new generation, too.
        if member.commit_index > seen:
            self._add_committed(member, generation, seen)

    def entries(self, generation: int) -> Sequence[tuple[Term, Term]]:
        """Return the committed entries by index.

        Each is the entry's term, and the lowest term in which it is known to be committed.
        """
        return self._committed[generation]

    def last_index(self, generation: int) -> Index:
        """Return the index of the last committed entry."""
        return len(self._committed[generation]) - 1

    def _add_committed(self, member: MemberView, generation: int, seen: Index) -> None:
        committed = self._committed[generation]
        for index in range(seen + 1, member.commit_index + 1):
            term = member.log.term_at(index)
            if term is None:
                continue  # compacted
            if index == len(committed):
                committed.append((term, member.term))
            elif index < len(committed):
                known, lowest = committed[index]
                if known != term:
                    raise self.fail(
                        f"{member.node_id} commits entry {index} of term {term}, but the entry of "
                        f"term {known} is committed there"
                    )
                if member.term < lowest:
                    committed[index] = (known, member.term)
        self._seen[member.node_id] = (generation, member.commit_index)
        for node_id, term in self._leaders.items():
            leader = self._members.get(node_id)
            if leader is not None and generation_of(term) == generation:
                self._check(leader, member.commit_index)

    def _check(self, leader: MemberView, index: Index) -> None:
        committed = self._committed[generation_of(leader.term)]
        index = min(index, len(committed) - 1)
        while index > 0 and committed[index][1] >= leader.term:
            index -= 1
        term, lowest = committed[index]
        if leader.log.term_at(index) != term and index >= leader.log.first_index:
            raise self.fail(
                f"{leader.node_id}, leader of term {leader.term}, lacks entry {index} of term "
                f"{term}, committed in term {lowest}: it has term {leader.log.term_at(index)} "
                f"there, and its log ends at {leader.log.last_index}"
            )


class StateMachineSafety(Invariant):
    """If a member has applied an entry at an index, no other member ever applies another one there.

    Source: paper, figure 3, "State Machine Safety"; section 5.4.3.

    After each start a member applies all entries in order and without a gap; a snapshot may replace
    the first ones. It applies only what is committed, and what is durable in its own journal
    (thesis, section 3.8). Otherwise a crash could undo what it has already reported to a client.

    Entries that stopped members had applied count as well. The invariant holds within a generation.
    A new generation starts with the survivor's journal.
    """

    name = "state machine safety"

    def __init__(self) -> None:
        self.compares_snapshots = True
        """Whether snapshots at the same index must be equal. False if faults corrupt states."""
        self._applied: dict[int, list[Entry | None]] = {0: [None]}
        """By generation and index: the entry that members apply there."""
        self._snapshots: dict[tuple[int, Index], Snapshot] = {}
        """By generation and index: the snapshot of all entries up to there."""
        self._positions: dict[NodeId, tuple[int, Index]] = {}
        """By member: its generation, and the index of the last entry that it has applied."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._positions[member.node_id] = (generation_of(member.term), 0)
        if durable.snapshot is not None:
            self._compare_snapshot(member, durable.snapshot)

    def cluster_forced(self, durable: Durable) -> None:
        generation = generation_of(durable.term)
        before = self._applied[generation - 1][: durable.base_index + 1]
        self._applied[generation] = [*before, *durable.entries]

    def last_applied(self, durable: Durable) -> Index:
        """Return the index of the last entry of this journal that any member has applied."""
        applied = self._applied[generation_of(durable.term)]
        for index in range(min(durable.last_index, len(applied) - 1), durable.base_index, -1):
            if applied[index] == durable.entries[index - durable.base_index - 1]:
                return index
        return durable.base_index

    def stepped(self, member: MemberView, output: Output) -> None:
        if isinstance(output.write, Checkpoint):
            self._compare_snapshot(member, output.write.snapshot)
        if not output.apply and output.install is None:
            return
        node_id = member.node_id
        generation = generation_of(member.term)
        applied = self._applied[generation]
        known, position = self._positions[node_id]
        if known != generation and position:
            self._check_change_of_generation(member, applied, position)
        if output.install is not None:
            if output.install.index <= position:
                raise self.fail(f"{node_id} goes back from {position} to {output.install.index}")
            position = output.install.index
        for entry in output.apply:
            position += 1
            if entry.index != position:
                raise self.fail(f"{node_id} applies entry {entry.index} instead of {position}")
            if position == len(applied):
                applied.append(entry)
            elif position < len(applied) and entry != applied[position]:
                raise self.fail(
                    f"{node_id} applies {entry}, another member has applied {applied[position]}"
                )
        if position > member.commit_index:
            raise self.fail(
                f"{node_id} applies entry {position}, and its commit index is {member.commit_index}"
            )
        if position > member.durable_index:
            raise self.fail(
                f"{node_id} applies entry {position}, and its last durable one is "
                f"{member.durable_index}"
            )
        self._positions[node_id] = (generation, position)

    def _check_change_of_generation(
        self, member: MemberView, applied: Sequence[Entry | None], position: Index
    ) -> None:
        """Entries that a member has applied must be the ones that its new generation has."""
        entry = applied[position] if position < len(applied) else None
        if entry is None or member.log.term_at(position) not in (None, entry.term):
            raise self.fail(
                f"{member.node_id} comes from another generation, where it has applied entries up "
                f"to {position}; this generation has {entry} there"
            )

    def _compare_snapshot(self, member: MemberView, snapshot: Snapshot) -> None:
        place = (generation_of(member.term), snapshot.index)
        known = self._snapshots.setdefault(place, snapshot)
        if known is snapshot or known == snapshot or not self.compares_snapshots:
            return
        if _replicated_part(known) != _replicated_part(snapshot):
            raise self.fail(
                f"{member.node_id} has another snapshot of entry {snapshot.index} than the rest"
            )


def _replicated_part(snapshot: Snapshot) -> Snapshot:
    """Leave out which digest its member checked last, which depends on how it batched entries."""
    try:
        stored = _decode_snapshot(snapshot.data)
    except DecodeError:
        return snapshot
    if stored.evidence is not None:
        stored.evidence.digested = 0
    return replace(snapshot, data=_encode(stored))
