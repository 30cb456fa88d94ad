"""What a leader has and a follower has not. All of it ends with the term."""

from collections import defaultdict, deque
from math import inf
from typing import Final

from msgspec import Struct, field

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.progress import REPLICATE, PeerProgress
from wraft.core.types import Index, NodeId, RequestId
from wraft.core.wire.messages import ForwardedChange, TransferRequest


class Leadership(Struct, kw_only=True):
    """All that only a leader has. ``RaftState.leadership`` is None in every other role."""

    # Replication (paper, figure 2).
    term_start: Index
    """The first entry of this leader's term."""
    progress: dict[NodeId, PeerProgress] = {}
    """How much of the log each other member has."""
    fast_quorum: "FastQuorum | None"
    """None unless the leader is thrifty."""
    commits: deque[tuple[float, Index]] = field(default_factory=deque)
    """The time and the commit index of the latest heartbeats (``lagging``)."""
    refused_at: Index = 0
    """The commit index when a keeper has last refused entries (``snapshots.on_keeper_full``)."""

    # Proposals.
    pending: dict[Index, tuple[NodeId, RequestId]] = {}
    """Who proposed each entry that is not applied yet; "" is this member."""
    proposed: set[tuple[NodeId, RequestId]] = set()
    """The values of ``pending``."""
    uncommitted_bytes: int

    # When messages are due.
    heartbeat_deadline: float
    learner_deadline: float = -inf
    """The next heartbeat after this time also goes to the learners."""
    notice_deadline: float = inf
    """When followers must be notified of a new commit index."""
    rest_deadline: float = inf
    """When a thrifty leader must send what it held back."""
    last_active: float = -inf
    """When the log grew last, or other peers were connected (``idle_heartbeats``)."""
    last_active_index: Index = 0
    busy_since: float = -inf
    """When this leader was idle last."""

    # Reads (``reads``).
    read_round: int = 0
    """The latest round, which each message to a follower carries; 0 before the first."""
    round_starts: bool = False
    """The round starts in this step: every voter must get a message."""
    waiting_reads: deque[tuple[int, Index, NodeId, RequestId]] = field(default_factory=deque)
    """Reads with the round and the index that each waits for. The member "" is this one."""

    # Changes of the members and of the leader (``membership.changes``, ``transfer``).
    reconsider: bool = True
    """The members may have to change in this step."""
    change: "PendingChange | None" = None
    rounds: "dict[NodeId, CatchUpRound]" = {}
    transfer: "LeadershipTransfer | None" = None


class PendingChange(Struct):
    """A change of members that a client requested (``consensus.membership.changes``)."""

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
    """A transfer of leadership to ``target`` (``consensus.transfer``)."""

    target: NodeId
    deadline: float
    origin: NodeId
    """The member to reply to; "" is this member."""
    request: TransferRequest | None
    """None if the leader started the transfer by itself."""
    sent: bool = False
    """The target was told to start an election."""


SMOOTHING: Final = 1 / 8
"""The weight of the newest response time in the average (RFC 6298, section 2.3)."""


class ResponseTime:
    """The time from a message with entries to the reply, smoothed as TCP does it."""

    __slots__ = ("_average", "_unacknowledged")

    def __init__(self) -> None:
        self._unacknowledged: deque[tuple[Index, float]] = deque()
        """The last index of each message without a reply, and when it was sent."""
        self._average = inf

    def on_sent(self, last_index: Index, now: float) -> None:
        """A message with entries up to ``last_index`` leaves. A repetition does not count."""
        unacknowledged = self._unacknowledged
        if not unacknowledged or unacknowledged[-1][0] < last_index:
            unacknowledged.append((last_index, now))

    def on_acknowledged(self, match_index: Index, now: float) -> None:
        """The member has all entries up to ``match_index``."""
        unacknowledged = self._unacknowledged
        taken = None
        while unacknowledged and unacknowledged[0][0] <= match_index:
            taken = now - unacknowledged.popleft()[1]
        if taken is not None:
            average = self._average
            self._average = taken if average == inf else average + SMOOTHING * (taken - average)

    def expected(self, now: float) -> float:
        """Seconds that a reply takes; ``inf`` before the first reply.

        A reply that is overdue counts with the time it has taken so far: the member may be down.
        """
        if not self._unacknowledged:
            return self._average
        return max(self._average, now - self._unacknowledged[0][1])


class FastQuorum:
    """What a thrifty leader knows in one term. ``extensions.thrifty`` chooses the quorum.

    :param timeout: seconds that the first commit of the term may take
    """

    __slots__ = (
        "configuration",
        "deadline",
        "goal",
        "last_index",
        "members",
        "own_time",
        "response_times",
        "round",
        "round_is_partial",
        "sent_to_all",
        "timeout",
    )

    def __init__(self, timeout: float) -> None:
        self.members: frozenset[NodeId] | None = None
        """The quorum, which may include this leader. None: everything goes to all at once."""
        self.configuration: Configuration | None = None
        """The configuration that the quorum was chosen from."""
        self.sent_to_all: Index = 0
        """No peer waits for entries up to here. Later ones must not be compacted."""
        self.round_is_partial = False
        """Only the quorum has been sent the latest round of ``consensus.reads``."""
        self.response_times: defaultdict[NodeId, ResponseTime] = defaultdict(ResponseTime)
        self.own_time = ResponseTime()
        """How long this leader takes from an append until the entry is durable."""
        self.last_index: Index = 0
        """The end of the log in the last step."""
        # What the quorum must achieve in time, or everything goes to all again.
        self.timeout = timeout
        self.deadline = inf
        """``inf`` if nothing is to be achieved."""
        self.goal: Index = 0
        """The entry that must be committed by then."""
        self.round = 0
        """The round that a quorum must have acknowledged by then; 0: none."""

    def holds_back_from(self, peer: NodeId, progress: PeerProgress) -> bool:
        """Whether a peer gets its missing entries later: they are new, and it is not in the quorum.

        The peer must lack entries, and its window must be open.
        """
        return (
            progress.next_index > self.sent_to_all
            and progress.state is REPLICATE
            and self.members is not None
            and peer not in self.members
        )
