"""Election invariants: one leader and one vote per term, and valid leadership transfers."""

from wraft.core import NodeId, Role
from wraft.core._consensus.effects import Output
from wraft.core._types import RANDOM_BITS, Term
from wraft.core._wire.messages import Message, RequestVote, TimeoutNow, VoteReply
from wraft.testing._invariants.base import Durable, DurableStates, Invariant, Members, MemberView


class ElectionSafety(Invariant):
    """At most one leader can be elected in a given term.

    Source: paper, figure 3, "Election Safety"; section 5.2.

    Two leaders of one term need not be running at the same time, so the first leader of every term
    is remembered permanently. Concurrent leaders of different terms are allowed, since one of them
    may not yet know that it was deposed.
    """

    name = "election safety"

    def __init__(self) -> None:
        self._leaders: dict[Term, NodeId] = {}

    def stepped(self, member: MemberView, output: Output) -> None:
        if member.role is not Role.LEADER:
            return
        leader = self._leaders.setdefault(member.term, member.node_id)
        if leader != member.node_id:
            raise self.fail(f"{leader} and {member.node_id} are both leaders of term {member.term}")


class VoteStability(Invariant):
    """A member votes for at most one candidate per term, even across restarts.

    Source: paper, figure 2, votedFor "(or null if none)", persistent; section 5.2.

    Only votes that other members have received count. A vote that a crash deletes before it was
    sent has no effect. A candidate's own vote counts from the moment when it requests votes or
    leads. A member may send the same vote again. Pre-votes do not count.

    Where keepers vote, a clone may campaign before it is detected, so it is not bound by a vote of
    the original that elected nobody.
    """

    name = "vote stability"

    def __init__(self) -> None:
        self._votes: dict[tuple[NodeId, Term], NodeId] = {}
        """By voter and term: the candidate that got the vote."""
        self._leaders: dict[Term, NodeId] = {}
        self._memory: dict[NodeId, tuple[Term, NodeId | None]] = {}
        """By member: the term and vote in memory after its last step."""

    def started(self, member: MemberView, durable: Durable) -> None:
        self._memory[member.node_id] = (member.term, member.voted_for)

    def cloned(self, durable: Durable) -> None:
        node_id = durable.node_id
        for vote in [vote for vote in self._votes if vote[0] == node_id]:
            if self._leaders.get(vote[1]) != self._votes[vote]:
                del self._votes[vote]

    def stepped(self, member: MemberView, output: Output) -> None:
        node_id = member.node_id
        term, voted_for = self._memory[node_id]
        if (member.term, member.voted_for) != (term, voted_for):
            if member.term == term and voted_for is not None:
                raise self.fail(
                    f"{node_id} changes its vote in term {term} from {voted_for} to "
                    f"{member.voted_for}"
                )
            self._memory[node_id] = (member.term, member.voted_for)
        if member.role is Role.LEADER:
            self._leaders.setdefault(member.term, node_id)
            self._add_vote(node_id, member.term, node_id)

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        if isinstance(message, VoteReply):
            if message.granted and not message.pre:
                self._add_vote(durable.node_id, message.term, to)
        elif isinstance(message, RequestVote) and not message.pre:
            self._add_vote(durable.node_id, message.term, durable.node_id)

    def _add_vote(self, voter: NodeId, term: Term, candidate: NodeId) -> None:
        before = self._votes.setdefault((voter, term), candidate)
        if before != candidate:
            raise self.fail(f"{voter} votes for {before} and for {candidate} in term {term}")


class LeadershipTransfer(Invariant):
    """A candidate that claims a leadership transfer was asked by the leader, and can win.

    Source: thesis, section 3.10 (the leader brings its successor up to date before it sends
    TimeoutNow) and 4.2.3 (voters ignore vote requests while they hear a leader, except in a
    transfer).

    A leader that stops immediately cannot wait for its successor to receive the whole log. The
    successor must still have all committed entries, or it could not win. If it has since lost them
    in a crash, it does not campaign.
    """

    name = "leadership transfer"

    def __init__(self, members: Members, durable: DurableStates) -> None:
        self._members = members
        self._durable = durable
        self._successors: set[tuple[NodeId, Term]] = set()
        """The members that got TimeoutNow, with the leader's term."""

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        if isinstance(message, TimeoutNow):
            self._successors.add((to, message.term))
            committed = self._members[durable.node_id].commit_index
            if self._durable[to].last_index_ever < committed:
                raise self.fail(
                    f"{durable.node_id} transfers leadership to {to}, whose log ends at "
                    f"{self._durable[to].last_index}; entries up to {committed} are committed"
                )
        elif (
            isinstance(message, RequestVote)
            and message.transfer
            and not any(
                member == durable.node_id and _is_next(message.term, term)
                for member, term in self._successors
            )
        ):
            raise self.fail(
                f"{durable.node_id} claims a leadership transfer by the leader before term "
                f"{message.term}, which did not ask it"
            )


def _is_next(term: Term, before: Term) -> bool:
    return term == before + 1 or term >> RANDOM_BITS == (before >> RANDOM_BITS) + 1
