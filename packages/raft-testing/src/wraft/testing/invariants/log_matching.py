"""If two logs contain an entry with the same index and term, they are identical up to that entry.

Source: paper, figure 3, "Log Matching"; section 5.3.

By induction it is enough that an index and a term determine the entry and the term of the entry
before it. So each new entry is compared once with all entries that ever had its index and term, and
no logs are compared.

The entries are taken from the members' writes. So this also checks that the log in memory ends
where the writes end; otherwise a restart would not restore it.
"""

from collections.abc import Sequence

from wraft.core.consensus.effects import Checkpoint, Output
from wraft.core.types import Index, NodeId, Term
from wraft.core.wire.entries import Entry
from wraft.testing.invariants.base import Invariant, MemberView
from wraft.testing.invariants.durable import Durable


class LogMatching(Invariant):
    """See the description of this module."""

    name = "log matching"

    def __init__(self) -> None:
        self._entries: dict[tuple[Index, Term], tuple[Entry, Term]] = {}
        """Every entry that was ever written, with the term of the entry before it."""
        self._ends: dict[NodeId, tuple[Index, Term]] = {}
        """Index and term of the last entry that each member has written."""

    def started(self, member: MemberView, durable: Durable) -> None:
        before = durable.base_term
        for entry in durable.entries:
            self._compare(member.node_id, entry, before)
            before = entry.term
        self._ends[member.node_id] = (durable.last_index, before)
        self._check_end(member)

    def stepped(self, member: MemberView, output: Output) -> None:
        write = output.write
        if isinstance(write, Checkpoint):
            # It replaces the journal: all its entries are compared again.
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
