"""At most one leader can be elected in a given term.

Source: paper, figure 3, "Election Safety"; section 5.2.

The two leaders of a broken history need not lead, or even run, at the same time. So the first
leader of every term is stored for ever. Two leaders of different terms at the same time are
correct: one of them does not know yet that it is deposed.
"""

from wraft.core.consensus.effects import Output
from wraft.core.types import NodeId, Role, Term
from wraft.testing.invariants.base import Invariant, MemberView


class ElectionSafety(Invariant):
    """See the description of this module."""

    name = "election safety"

    def __init__(self) -> None:
        self._leaders: dict[Term, NodeId] = {}

    def stepped(self, member: MemberView, output: Output) -> None:
        if member.role is not Role.LEADER:
            return
        leader = self._leaders.setdefault(member.term, member.node_id)
        if leader != member.node_id:
            raise self.fail(f"{leader} and {member.node_id} are both leaders of term {member.term}")
