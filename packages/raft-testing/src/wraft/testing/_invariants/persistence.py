"""Invariants of a member's own state: it is durable before it is reported, and it is monotonic."""

from wraft.core import NodeId
from wraft.core._consensus.effects import Output
from wraft.core._types import Index, Term
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    ForwardReply,
    InstallSnapshot,
    Message,
    RequestVote,
    SnapshotReply,
    VoteReply,
    WithoutTerm,
)
from wraft.testing._invariants.base import Durable, Invariant, MemberView


class DurableBeforeSend(Invariant):
    """A member sends no message before the state that it reports is durable.

    Source: paper, figure 2: persistent state is "updated on stable storage before responding to
    RPCs"; thesis, section 10.2.1: only a leader may send entries before it has stored them itself.

    Every message is compared with the sender's durable state at the moment of sending.
    `Send.after` is not trusted.

    A leader may send entries that are not durable yet, but its term must be; otherwise a crash
    allows a second leader of that term. A pre-vote request names a term that nobody has entered,
    and a granted pre-vote repeats it, so neither needs anything durable. A rejection needs only its
    term.
    """

    name = "durable before send"

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        if isinstance(message, AppendEntries | ForwardReply | InstallSnapshot | SnapshotReply):
            holds = message.term <= durable.term
        elif isinstance(message, AppendReply):
            # A paused member learns late that a write is durable. By then the write of a later
            # term may have removed the entries, as if the reply had been delayed in the network.
            last = durable.last_index_ever if message.term < durable.term else durable.last_index
            holds = message.term <= durable.term and (
                not message.accepted or message.match_index <= last
            )
        elif isinstance(message, VoteReply):
            holds = (
                message.granted
                if message.pre and message.granted
                else message.term <= durable.term
                and (not message.granted or message.term < durable.term or durable.voted_for == to)
            )
        elif isinstance(message, RequestVote):
            holds = (
                message.pre
                or message.term < durable.term
                or (message.term == durable.term and durable.voted_for == durable.node_id)
            )
        else:
            return
        if not holds:
            raise self.fail(
                f"{durable.node_id} sends {message} to {to}, but only term {durable.term}, vote "
                f"{durable.voted_for} and entries up to {durable.last_index} are durable"
            )


class Monotonic(Invariant):
    """The term and the commit index of a member never decrease.

    Source: paper, figure 2: currentTerm "increases monotonically", commitIndex "increases
    monotonically".

    A restarted member may be in a lower term only if it never sent the higher one, or if it
    runs from a clone. The commit index is not stored: after a start it is the index of the
    snapshot, or 0. Neither the commit index nor the last durable index is ever higher than the last
    index of the log.
    """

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
