"""The quorum to which a thrifty leader sends new entries at once, and how fast members reply.

``consensus.thrifty`` chooses the quorum.
"""

from collections import defaultdict, deque
from math import inf
from typing import Final

from wraft.core.configuration.configuration import Configuration
from wraft.core.log.progress import REPLICATE, PeerProgress
from wraft.core.types import Index, NodeId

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
        """Only the quorum has been sent the latest round of ``consensus.read_index``."""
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
