"""The term and the commit index of a member never decrease.

Source: paper, figure 2: currentTerm "increases monotonically", commitIndex "increases
monotonically".

A restarted member may be in a lower term only if it had sent the higher one to nobody, or if it
runs from a clone. The commit index is not stored: after a start it is the index of the snapshot, or
0. Neither the commit index nor the last durable index is ever higher than the last index of the
log.
"""

from wraft.core.consensus.effects import Output
from wraft.core.types import Index, NodeId, Term
from wraft.core.wire.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Message,
    RequestVote,
    SnapshotReply,
    WithoutTerm,
)
from wraft.core.wire.proposals import ForwardReply
from wraft.testing.invariants.base import Invariant, MemberView
from wraft.testing.invariants.durable import Durable


class Monotonic(Invariant):
    """See the description of this module."""

    name = "monotonic term and commit"

    def __init__(self) -> None:
        self._before: dict[NodeId, tuple[Term, Index]] = {}
        """By member: term and commit index after its last step."""
        self._sent: dict[NodeId, Term] = {}
        """By member: the highest term that it has sent."""

    def started(self, member: MemberView, durable: Durable) -> None:
        sent = self._sent.get(member.node_id, 0)
        if member.term < sent:
            raise self.fail(
                f"{member.node_id} restarts in term {member.term}, and has already sent term {sent}"
            )
        self._before[member.node_id] = (member.term, member.commit_index)

    def cloned(self, durable: Durable) -> None:
        self._sent.pop(durable.node_id, None)

    def stepped(self, member: MemberView, output: Output) -> None:
        node_id = member.node_id
        term, commit_index = self._before[node_id]
        last_index = member.log.last_index
        if member.term < term:
            raise self.fail(f"the term of {node_id} decreases from {term} to {member.term}")
        if member.commit_index < commit_index:
            raise self.fail(
                f"the commit index of {node_id} decreases from {commit_index} to "
                f"{member.commit_index}"
            )
        if max(member.commit_index, member.durable_index) > last_index:
            raise self.fail(
                f"{node_id} has commit index {member.commit_index} and durable index "
                f"{member.durable_index}, but its log ends at {last_index}"
            )
        self._before[node_id] = (member.term, member.commit_index)

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        kind = type(message)
        if (
            kind is AppendEntries
            or kind is AppendReply
            or kind is ForwardReply
            or kind is InstallSnapshot
            or kind is SnapshotReply
            or (isinstance(message, RequestVote) and not message.pre)
        ):
            assert not isinstance(message, WithoutTerm)
            if message.term > self._sent.get(durable.node_id, 0):
                self._sent[durable.node_id] = message.term
