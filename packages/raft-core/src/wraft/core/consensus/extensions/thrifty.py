"""Thrifty replication: new entries go to a fast quorum at once, and to the others in batches.

A commit needs a quorum. Sending at once to the other members does not make it faster, and costs a
message and a reply for each entry. A few milliseconds later one message carries all new entries.
This module only delays messages, so it cannot break the algorithm. ``Config.thrifty_delay`` turns
it on.

Which members are in the quorum:

- The voters that reply fastest and form a majority; in a joint configuration, of both halves. The
  leader counts with the time that its own writes take. If its storage is slow it is not included.
- Others replace them only if they take less than half of the time, so that chance does not change
  the quorum. The leader checks this with each batch.
- A member that takes as long as the heartbeat interval is never included.

When the others get the entries:

- ``thrifty_delay`` after the first entry that was held back, or earlier, with a heartbeat or a new
  commit index, or when one of them wants to read what it lacks. So a slow quorum delays a commit by
  ``thrifty_delay`` at most.
- Only entries after the last batch are held back. A member that is behind catches up normally.

Everything goes to all members at once if one of the quorum cannot take new entries (its window is
full, it probes, or it needs a snapshot), or if a commit is late. That ends with the next commit in
time. Late is twice the time that the slowest member of the quorum usually takes, but at least
``thrifty_delay`` and at most the heartbeat interval. Rounds of reads (``consensus.reads``) are
sent, and are late, in the same way.
"""

from collections import defaultdict, deque
from collections.abc import Collection, Sized
from math import inf
from typing import Final

from msgspec import Struct, field

from wraft.core.consensus import reads
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.progress import REPLICATE, PeerProgress
from wraft.core.consensus.state import Leadership, RaftState
from wraft.core.types import Index, NodeId

TOLERANCE: Final = 2
"""How many times its usual time a quorum may take before it is late, or is replaced."""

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


class FastQuorum(Struct):
    """What a thrifty leader knows in one term."""

    timeout: float
    """Seconds in which the quorum must reach a goal, or everything goes to all again."""
    deadline: float = inf
    """When it must have reached the current one; ``inf`` if there is none."""
    goal: Index = 0
    """The entry that must be committed by then."""
    round: int = 0
    """The read round that a quorum must have acknowledged by then; 0: none."""

    members: frozenset[NodeId] | None = None
    """The quorum, which may include this leader. None: everything goes to all immediately."""
    configuration: Configuration | None = None
    """The configuration that the quorum was chosen from."""
    response_times: defaultdict[NodeId, ResponseTime] = field(
        default_factory=lambda: defaultdict(ResponseTime)
    )
    own_time: ResponseTime = field(default_factory=ResponseTime)
    """How long this leader takes from an append until the entry is durable."""
    last_index: Index = 0
    """The end of the log in the last step."""

    sent_to_all: Index = 0
    """No peer waits for entries up to here."""
    round_is_partial: bool = False
    """Only the quorum has been sent the latest read round."""
    rest_deadline: float = inf
    """When the others must be sent what was held back."""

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

    def on_read(self, reader: PeerProgress, index: Index, now: float) -> None:
        """A peer wants to read at ``index``: send it now what was held back, if it needs that."""
        if self.rest_deadline < inf and reader.next_index <= index:
            self.rest_deadline = now


def on_term_start(raft: RaftState, leadership: Leadership) -> None:
    """Start without a quorum. The first commit of the term may take a heartbeat interval."""
    if raft.config.thrifty_delay:
        leadership.thrifty = FastQuorum(raft.config.heartbeat_interval)


def limit_compaction(raft: RaftState, index: Index) -> Index:
    """Return how far up to ``index`` the log may be compacted: held-back entries must stay."""
    fast = None if raft.leadership is None else raft.leadership.thrifty
    return index if fast is None else min(index, fast.sent_to_all)


def start_sending(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, *, to_all: bool
) -> Collection[NodeId]:
    """Before the messages of a step: return the peers that must get one because of a read round.

    :param to_all: all peers get a message in this step, so nothing is held back
    """
    starts = leadership.round_starts
    _check_deadline(raft, leadership, fast, round_starts=starts)
    if to_all or fast.members is None or raft.now >= fast.rest_deadline:
        asked = raft.configuration.all_voters if starts or fast.round_is_partial else frozenset()
        if fast.members is not None:
            asked = asked if starts else asked - fast.members
            _choose(raft, leadership, fast)
        fast.round_is_partial = False
        _hold_back_nothing(raft, fast)
        return asked
    if not starts:
        return ()
    fast.round_is_partial = True
    return fast.members


def finish_sending(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, held_back: Sized
) -> bool:
    """After the messages of a step: return False if ``held_back`` must be sent now as well.

    That is so if a member of the quorum could not be sent all new entries.
    """
    served = not held_back or _is_served(raft, leadership, fast)
    if not served:
        fast.members = None
    if not (held_back and served):
        _hold_back_nothing(raft, fast)
        if not fast.round_is_partial:
            return served
    if fast.rest_deadline == inf:
        fast.rest_deadline = raft.now + raft.config.thrifty_delay
    return served


def _is_served(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> bool:
    """Whether each member of the quorum was sent the whole log."""
    last = raft.log.last_index
    for member in fast.members or ():
        progress = leadership.progress.get(member)
        if progress is not None and (
            progress.next_index <= last or progress.state is not REPLICATE
        ):
            return False
    return True


def _hold_back_nothing(raft: RaftState, fast: FastQuorum) -> None:
    """All entries so far are sent to all in this step."""
    fast.sent_to_all = raft.log.last_index
    if not fast.round_is_partial:
        fast.rest_deadline = inf


def _check_deadline(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, *, round_starts: bool
) -> None:
    """Stop using a quorum that is late, and use one again after a commit in time."""
    now = raft.now
    last = raft.log.last_index
    own = fast.own_time
    own.on_acknowledged(raft.pending_writes.durable_index, now)
    if last > fast.last_index:  # The end of this step writes the new entries.
        fast.last_index = last
        own.on_sent(last, now)
    late = now > fast.deadline
    if late or raft.configuration is not fast.configuration:
        fast.members = None
    if fast.deadline < inf and _is_goal_reached(raft, leadership, fast):
        fast.deadline = inf
        if fast.members is None:
            _choose(raft, leadership, fast)
            if late:
                fast.members = None
    if fast.deadline == inf and (round_starts or last > raft.commit_index):
        fast.goal = last
        fast.round = leadership.read_round if round_starts else 0
        fast.deadline = now + fast.timeout


def _is_goal_reached(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> bool:
    return raft.commit_index >= fast.goal and (
        not fast.round or reads.acknowledged_round(raft, leadership) >= fast.round
    )


def _choose(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> None:
    """Choose the fastest quorum, unless the present one is not much slower."""
    config = raft.config
    configuration = fast.configuration = raft.configuration

    def time(member: NodeId) -> float:
        return _expected_time(raft, leadership, fast, member)

    def order(member: NodeId) -> tuple[float, bool, NodeId]:
        return time(member), member != raft.node_id, member

    quorum: set[NodeId] = set()
    for half in (configuration.voters, configuration.outgoing):
        quorum.update(sorted(half, key=order)[: len(half) // 2 + 1])
    slowest = max(map(time, quorum))
    if fast.members is not None:
        present = max(map(time, fast.members))
        if present <= TOLERANCE * slowest:
            slowest = present
            quorum = set(fast.members)
    fast.members = frozenset(quorum) if slowest < config.heartbeat_interval else None
    longest = max(TOLERANCE * slowest, config.thrifty_delay)
    fast.timeout = min(longest, config.heartbeat_interval)


def _expected_time(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, member: NodeId
) -> float:
    if member == raft.node_id:
        return fast.own_time.expected(raft.now)
    progress = leadership.progress[member]
    follows = progress.state is REPLICATE and not progress.paused
    return fast.response_times[member].expected(raft.now) if follows else inf
