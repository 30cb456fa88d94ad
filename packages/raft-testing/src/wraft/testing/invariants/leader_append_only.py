"""A leader never overwrites or deletes entries in its log; it only appends new entries.

Source: paper, figure 3, "Leader Append-Only"; section 5.3.

This holds for a leader within its term. After that the same member may truncate its entries as a
follower, and lead again later. The journal counts as well: a write of a leader that truncates
breaks the invariant even if the log in memory is correct. The step in which a member becomes leader
may still truncate, since it can include a message of an earlier leader.
"""

from wraft.core.consensus.effects import Output, Write
from wraft.core.types import Index, NodeId, Role, Term
from wraft.testing.invariants.base import Invariant, MemberView
from wraft.testing.invariants.durable import Durable


class LeaderAppendOnly(Invariant):
    """See the description of this module."""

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
