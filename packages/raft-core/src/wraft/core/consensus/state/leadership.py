"""Operations that a leader has started and not finished. They end with its term."""

from msgspec import Struct

from wraft.core.types import Index, NodeId
from wraft.core.wire.operations import ForwardedChange, TransferRequest


class PendingChange(Struct):
    """A change of members that a client requested (``consensus.cluster.membership``)."""

    origin: NodeId
    """The member to reply to; "" is this member."""
    request: ForwardedChange
    deadline: float
    """When the new voters must have caught up."""


class CatchUpRound(Struct):
    """One round in which a learner replicates what the log had at its start (thesis, 4.2.1).

    A learner that finishes a round within an election timeout keeps up, so it can become a voter.
    It may never have the whole log while clients write.
    """

    goal: Index
    """The last entry of the log when the round started."""
    started: float
    keeps_up: bool
    """Whether the learner finished the round before this one in time."""


class LeadershipTransfer(Struct):
    """A transfer of leadership to ``target`` (``consensus.leadership_transfer``)."""

    target: NodeId
    deadline: float
    origin: NodeId
    """The member to reply to; "" is this member."""
    request: TransferRequest | None
    """None if the leader started the transfer by itself."""
    sent: bool = False
    """The target was told to start an election."""
