"""Keepers vote once in a term and keep what is committed, and no member accuses anybody wrongly.

Source: ``docs/explanation/keepers.md``.

A keeper must not repeat a vote even for the same id, since a clone may ask. The other invariants
see the storage of a keeper as they see that of a member, so quorums include keepers.

No simulated keeper is rolled back. So no member may report one, unless a forcing is between them.
"""

from wraft.core.consensus.effects import Output
from wraft.core.types import Index, NodeId, Term, generation_of, is_keeper
from wraft.core.wire.messages import AppendReply, Message, VoteReply
from wraft.testing.invariants.base import Invariant, MemberView
from wraft.testing.invariants.durable import Durable
from wraft.testing.invariants.logs import LeaderCompleteness


class KeeperSafety(Invariant):
    """See the description of this module."""

    name = "keeper safety"

    def __init__(self, committed: LeaderCompleteness) -> None:
        self._committed = committed
        self._terms: dict[NodeId, Term] = {}
        """By keeper: its term after its last reply."""
        self._held: dict[NodeId, Index] = {}
        """By keeper: the last committed entry that it had then."""

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        keeper = durable.node_id
        before, self._terms[keeper] = self._terms.get(keeper, 0), durable.term
        if durable.term < before:
            raise self.fail(f"the term of {keeper} decreases from {before} to {durable.term}")
        match reply:
            case VoteReply(term, granted=True, pre=False) if not before < term == durable.term:
                raise self.fail(f"{keeper} had term {before}, and votes for {to} in term {term}")
            case AppendReply(accepted=True) if reply.match_index > durable.last_index:
                raise self.fail(f"{keeper} sends {reply}, its log ends at {durable.last_index}")
        committed = self._committed.entries(generation_of(durable.term))
        index = max(min(commit_index, len(committed) - 1), self._held.get(keeper, 0))
        if not durable.holds(index, committed[index][0]):
            raise self.fail(
                f"{keeper} lacks the committed entry {index} of term {committed[index][0]}, "
                "which it had or takes for committed"
            )
        while index + 1 < len(committed) and durable.holds(index + 1, committed[index + 1][0]):
            index += 1
        self._held[keeper] = index

    def stepped(self, member: MemberView, output: Output) -> None:
        if not self._terms:
            return
        for peer, reason in output.incompatible:
            if is_keeper(peer) and generation_of(self._terms[peer]) == generation_of(member.term):
                raise self.fail(f"{member.node_id} says of {peer}: {reason}")
