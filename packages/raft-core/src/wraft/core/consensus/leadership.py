"""What a leader has and a follower has not. All of it ends with the term.

A leader's read lease: while it holds, reads need no round of heartbeats (thesis, 6.4.1).

Off by default. ``Config.read_lease`` sets its length, and says what it requires of the clocks.

With leases every heartbeat starts a round (``consensus.reads``), and the leader notes when. A
voter that replies to the round has heard the leader after that time. It then votes for nobody,
itself included, for an election timeout on its own clock. So once a quorum has replied, no other
leader can be elected until ``read_lease`` after the START of the round. When the replies arrived
does not matter.

A voter could break this promise in five cases:

- Leadership transfer: voters vote for the successor although they hear the leader (thesis, 3.10).
  So the first ``TimeoutNow`` ends the lease for the rest of the term: it may arrive late.
- Restart: a voter forgets when it last heard a leader. So it acts as if that was at its start. A
  cluster's only voter need not wait, because no other member can have a lease.
- A newer term without a leader: a voter keeps its promise to the leader of the earlier term. So the
  time counts, and not whether a leader is known (``RaftState.hears_leader``).
- A closed connection to the leader: without leases, voters then wait for a shorter time
  (``consensus.election``).
- A change of voters: the replies count by the configuration in force at the time of the read. An
  entry of this term is committed, so the next leader is elected by this configuration or by the one
  before or after it, and the majorities of both share a voter. That voter can be the candidate
  itself, which has promised nothing if it is the only voter and has just started. Only a leader
  that removes itself can cause this, and a leader that is no voter has no lease.
"""

from collections import defaultdict, deque
from collections.abc import Sequence
from math import inf
from typing import Final

from msgspec import Struct

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.progress import REPLICATE, PeerProgress
from wraft.core.types import Index, NodeId, RequestId
from wraft.core.wire.messages import ForwardedChange, TransferRequest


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


class ReadLease:
    """The rounds that can extend the lease of a leader, in one term."""

    __slots__ = ("_ended", "_rounds")

    def __init__(self) -> None:
        self._rounds: deque[tuple[int, float]] = deque()
        """The number and the start of each round that can still count, the oldest first."""
        self._ended = False

    def start_term(self) -> None:
        """This member is leader of a new term."""
        self._rounds.clear()
        self._ended = False

    def start_round(self, number: int, now: float, length: float) -> None:
        """A round starts. Remove those that are older than ``length``, the length of the lease."""
        rounds = self._rounds
        while rounds and now - rounds[0][1] >= length:
            rounds.popleft()
        rounds.append((number, now))

    def end(self) -> None:
        """Another member may win an election from now on, although voters hear this leader."""
        self._ended = True

    def holds(self, now: float, length: float, acknowledged: int) -> bool:
        """Whether the lease holds, if a quorum has replied to the round ``acknowledged``."""
        if self._ended:
            return False
        rounds = self._rounds
        while len(rounds) > 1 and rounds[1][0] <= acknowledged:
            rounds.popleft()
        number, started = rounds[0]
        return number <= acknowledged and now - started < length


class ReadRounds:
    """A leader's rounds, and the reads that this member's own clients wait for."""

    __slots__ = ("acknowledged", "confirmed", "lease", "round", "starts", "waiting")

    def __init__(self) -> None:
        self.confirmed: list[tuple[Index, RequestId]] = []
        """Reads of this member that wait until the entry at their index is applied."""
        # The rest belongs to a leader.
        self.round = 0
        """The latest round, which each message to a follower carries; 0 before the first."""
        self.starts = False
        """The round starts in this step: every voter must get a message."""
        self.waiting: deque[tuple[int, Index, NodeId, RequestId]] = deque()
        """Reads with the round and the index that each waits for. The member "" is this one."""
        self.acknowledged: dict[NodeId, int] = {}
        """The latest round that each peer acknowledged."""
        self.lease = ReadLease()

    def start_term(self) -> None:
        """This member is leader of a new term, and numbers its rounds from 1."""
        self.round = 0
        self.acknowledged = {}
        self.lease.start_term()

    def end_term(self) -> None:
        """This member is no longer leader. Clients repeat the reads that were waiting."""
        self.starts = False
        self.waiting.clear()

    def acknowledge(self, peer: NodeId, number: int) -> None:
        """``peer`` replied to a message of this round, and knew no newer term."""
        if self.acknowledged.get(peer, 0) < number <= self.round:
            self.acknowledged[peer] = number

    def take_ready(self, applied_index: Index) -> Sequence[RequestId]:
        """Remove and return the reads that the state at ``applied_index`` can serve."""
        ready = [request for index, request in self.confirmed if index <= applied_index]
        self.confirmed = [item for item in self.confirmed if item[0] > applied_index]
        return ready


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
    """What a thrifty leader knows in one term.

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
