"""A member sends no message before the state that it reports is durable.

Source: paper, figure 2: persistent state is "updated on stable storage before responding to RPCs";
thesis, section 10.2.1: only a leader may send entries before it has stored them itself.

Every message is compared with the sender's durable state at the moment of sending. ``Send.after``
is not trusted.

A leader may send entries that are not durable yet, but its term must be; otherwise a crash allows a
second leader of that term. A pre-vote request names a term that nobody has entered, and a granted
pre-vote repeats it, so neither needs anything durable. A rejection needs only its term.
"""

from wraft.core.types import NodeId
from wraft.core.wire.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Message,
    RequestVote,
    SnapshotReply,
    VoteReply,
)
from wraft.core.wire.proposals import ForwardReply
from wraft.testing.invariants.base import Invariant
from wraft.testing.invariants.durable import Durable


class DurableBeforeSend(Invariant):
    """See the description of this module."""

    name = "durable before send"

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        if isinstance(message, AppendEntries | ForwardReply | InstallSnapshot | SnapshotReply):
            holds = message.term <= durable.term
        elif isinstance(message, AppendReply):
            holds = message.term <= durable.term and (
                not message.accepted or message.match_index <= durable.last_index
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
