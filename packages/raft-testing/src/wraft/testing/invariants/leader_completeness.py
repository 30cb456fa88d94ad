"""An entry committed in a term is present in the logs of the leaders of all higher-numbered terms.

Source: paper, figure 3, "Leader Completeness"; section 5.4.

By log matching it is enough to compare the newest committed entry. This is done when a member
becomes leader, and when an entry is committed while there are leaders.

The invariant says nothing about leaders of lower terms. A candidate can win the election of an old
term very late, after a newer leader has committed entries. It lacks these, and can commit nothing.
So each entry is stored with the lowest term in which it is known to be committed.

The invariant holds within a generation. A new generation starts with the survivor's journal.
"""

from collections.abc import Sequence

from wraft.core.consensus.effects import Output
from wraft.core.types import Index, NodeId, Role, Term, generation_of
from wraft.testing.invariants.base import Invariant, Members, MemberView
from wraft.testing.invariants.durable import Durable


class LeaderCompleteness(Invariant):
    """See the description of this module."""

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

    def recovered(self, durable: Durable) -> None:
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
