"""The invariants of our additions to Raft: amnesia and keepers."""

from wraft.core import NodeId, Role, is_keeper
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output
from wraft.core._types import Index, Term, generation_of
from wraft.core._wire.messages import AppendReply, Message, RequestVote, SnapshotReply, VoteReply
from wraft.testing._invariants.base import Durable, Invariant, MemberView
from wraft.testing._invariants.logs import LeaderCompleteness


class RecoveringMembers(Invariant):
    """A recovering member does not vote, and must first regain all it may have acknowledged.

    Source: `docs/explanation/durability.md`; `wraft.core._consensus.extensions.amnesia`.

    A member that may have lost records starts a new memory epoch. Any entry that was committed
    before then, by a leader of its term or an earlier one, may depend on its acknowledgement. These
    entries must therefore be durable in its log when it recovers. By log matching, it is enough to
    check the last one.

    Entries committed later are exempt, because a leader that knows of the new epoch did not count
    this member for them. So are the entries of later leaders that it has not heard from. A clean
    restart continues the epoch.

    A member may request pre-votes before its recovery is durable, since a pre-vote has no effect.
    If keepers vote and the member does not, it may campaign and lead. As a leader it recovers while
    its log is only in memory, because the write that records the recovery follows the entries.
    """

    name = "recovering members"

    def __init__(self, committed: LeaderCompleteness) -> None:
        self._committed = committed
        self._needed: dict[tuple[NodeId, int], Index] = {}
        """By member and memory epoch: the last entry that it needs to recover."""
        self._recovering: dict[NodeId, int] = {}
        """By recovering member: its memory epoch."""
        self._durable: dict[NodeId, Durable] = {}

    def started(self, member: MemberView, durable: Durable) -> None:
        node_id = member.node_id
        self._durable[node_id] = durable
        self._recovering.pop(node_id, None)
        if member.amnesia.recovering:
            self._recovering[node_id] = member.amnesia.memory_epoch
            self._needed.setdefault(
                (node_id, member.amnesia.memory_epoch), self._last_committed(member)
            )

    def stepped(self, member: MemberView, output: Output) -> None:
        node_id = member.node_id
        known = self._recovering.get(node_id)
        if not member.amnesia.recovering:
            if known is not None:
                del self._recovering[node_id]
                last = self._needed[node_id, known]
                if member.role is not Role.LEADER:  # Leader completeness covers leaders.
                    self._check_recovered(member, self._durable[node_id], last)
            return
        configuration = member.configuration
        may_lead = configuration.keepers and node_id not in configuration.all_voters
        if member.role is not Role.FOLLOWER and not may_lead:
            raise self.fail(f"{node_id} is recovering, and is {member.role}")

    def _last_committed(self, member: MemberView) -> Index:
        return self._committed.last_index(generation_of(member.term))

    def _check_recovered(self, member: MemberView, durable: Durable, last: Index) -> None:
        committed = self._committed.entries(generation_of(member.term))
        while last > 0 and committed[last][1] > member.term:
            last -= 1
        if not durable.holds(last, committed[last][0]):
            raise self.fail(
                f"{member.node_id} recovers in term {member.term} without entry {last} of term "
                f"{committed[last][0]}, committed before its crash: its log ends at "
                f"{durable.last_index}"
            )

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        incarnation = durable.incarnation
        if isinstance(message, AppendReply | SnapshotReply):
            sent = (message.memory_epoch, message.recovering)
            stored = (incarnation.memory_epoch, incarnation.recovering)
            if sent < stored or message.memory_epoch > incarnation.memory_epoch:
                raise self.fail(f"{durable.node_id} sends {message}, its journal has {incarnation}")
        elif incarnation.recovering and (
            (isinstance(message, RequestVote) and not message.pre and _has_vote(durable))
            or (isinstance(message, VoteReply) and message.granted)
        ):
            raise self.fail(f"{durable.node_id} is recovering, and sends {message} to {to}")


def _has_vote(durable: Durable) -> bool:
    """Whether its own vote counts in an election, or no keepers vote."""
    known = durable.configurations()
    configuration = known[-1][1] if known else Configuration()
    return durable.node_id in configuration.all_voters or not configuration.keepers


class KeeperSafety(Invariant):
    """Keepers vote once per term, retain committed entries, and are never wrongly accused.

    Source: `docs/explanation/keepers.md`.

    A keeper must not repeat a vote even for the same id, since a clone may ask. The other
    invariants see the storage of a keeper as they see that of a member, so quorums include keepers.

    Simulated keepers are never rolled back, so a member must not report a rollback unless a forced
    recovery has put it in a different generation from the keeper.
    """

    name = "keeper safety"

    def __init__(self, committed: LeaderCompleteness) -> None:
        self._committed = committed
        self._terms: dict[NodeId, Term] = {}
        """By keeper: its term after its last reply."""
        self._held: dict[NodeId, Index] = {}
        """By keeper: the last committed entry that it had at its last reply."""

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        keeper = durable.node_id
        before = self._terms.get(keeper, 0)
        self._terms[keeper] = durable.term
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
