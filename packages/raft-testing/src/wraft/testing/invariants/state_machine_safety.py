"""If a member has applied an entry at an index, no other member ever applies another one there.

Source: paper, figure 3, "State Machine Safety"; section 5.4.3.

After each start a member applies all entries in order and without a gap; a snapshot may replace the
first ones. It applies only what is committed, and what is durable in its own journal (thesis,
section 3.8). Otherwise a crash could undo what it has already reported to a client. It may start
again without a restart when a SKIP is committed (``consensus.cluster.skipped_entries``).

Entries that stopped members had applied count as well. The invariant holds within a generation. A
new generation starts with the survivor's journal.
"""

from collections.abc import Sequence

from wraft.core.consensus.effects import Checkpoint, Output
from wraft.core.log.snapshot import Snapshot
from wraft.core.types import Index, NodeId, generation_of
from wraft.core.wire.entries import Entry
from wraft.testing.invariants.base import Invariant, MemberView
from wraft.testing.invariants.durable import Durable


class StateMachineSafety(Invariant):
    """See the description of this module."""

    name = "state machine safety"

    def __init__(self) -> None:
        self._applied: dict[int, list[Entry | None]] = {0: [None]}
        """By generation and index: the entry that members apply there."""
        self._snapshots: dict[tuple[int, Index], Snapshot] = {}
        """By generation and index: the snapshot of all entries up to there."""
        self._positions: dict[NodeId, tuple[int, Index]] = {}
        """By member: its generation, and the index of the last entry that it has applied."""
        self._skipped: dict[NodeId, set[Index]] = {}
        """By member: the entries that it has skipped since its start."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._skipped[member.node_id] = set()
        self._positions[member.node_id] = (generation_of(member.term), 0)
        if durable.snapshot is not None:
            self._compare_snapshot(member, durable.snapshot)

    def recovered(self, durable: Durable) -> None:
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
        position = self._start(node_id, output, position)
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

    def _start(self, node_id: NodeId, output: Output, position: Index) -> Index:
        """Return 0 if the member applies its log again, because it must skip another entry."""
        known = self._skipped[node_id]
        new = known.union(output.skipped) - known
        known.update(new)
        again = output.install is not None or output.apply[0].index <= position
        return 0 if new and again else position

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
        if known is not snapshot and known != snapshot:
            raise self.fail(
                f"{member.node_id} has another snapshot of entry {snapshot.index} than the rest"
            )
