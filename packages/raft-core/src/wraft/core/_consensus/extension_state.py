"""The state of each extension. `RaftState` contains it, and `extensions` has the rules."""

from collections import defaultdict, deque
from collections.abc import Callable
from math import inf
from random import Random
from typing import Final

from msgspec import Struct, field

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import IncomingSnapshot, Log, Snapshot
from wraft.core._types import RANDOM_BITS, Index, NodeId, Release, Term
from wraft.core._wire.messages import FetchLog, Header

SMOOTHING: Final = 1 / 8
"""The weight of the newest response time in the average (RFC 6298, section 2.3)."""


class Amnesia(Struct):
    """What a member knows about lost records: its own, and those of its peers."""

    recovering: bool = False
    """This member may lack entries that it acknowledged. It does not vote until it has them."""
    memory_epoch: int = 0
    """How often this member may have lost records."""
    start: int = 0
    """How often it was started; 0 if the transport does not count that."""
    nonces: tuple[str, ...] = ()
    """One random value for each of its latest starts, the current one last."""
    newest_configuration: Index = 0
    """The index of the newest configuration before this start. That entry may have been lost."""
    recovered_alone: bool = False
    """It recovered at its start, without a leader, because it is the cluster's only member."""
    recovering_members: set[NodeId] = set()
    """The peers that are recovering. Only a leader or a candidate learns of them."""
    memory_epochs: dict[NodeId, int] = {}
    """The highest memory epoch of each peer that ever recovered."""
    goals: dict[NodeId, Index] = {}
    """The index that each peer must reach before it votes, should it be recovering."""

    def forget_peers(self) -> None:
        """Forget which peers are recovering, because they now report to another leader."""
        self.recovering_members.clear()


class Idleness(Struct):
    """Whether the leader is idle, as far as this member knows. Only a leader uses the rest."""

    is_idle: bool = False
    last_active: float = -inf
    """When the log last grew or the set of peers last changed."""
    last_active_index: Index = 0
    busy_since: float = -inf
    """When this leader last stopped being idle."""


class Poll(Struct):
    """What the keepers have replied to a member without a leader (`fetching`)."""

    source: NodeId | None = None
    """The keeper whose log this member fetches."""
    request: FetchLog | None = None
    advanced_at: float = -inf
    """When the fetch began or last made progress."""
    leaderless: set[NodeId] = set()
    """The keepers that hear from no leader, and whose logs are not ahead."""
    lacking: set[NodeId] = set()
    """The keepers that lack a committed entry."""


class Download(Struct):
    """The signed log of a keeper that the configuration does not name (`fetching`)."""

    commit_index: Index
    """This member's commit index when the download began."""
    header: Header
    """The keeper's, which the signatures cover. All parts must come with the same one."""
    log: Log
    """The entries after that index, or after `snapshot`."""
    snapshot: Snapshot | None = None
    incoming: IncomingSnapshot | None = None
    voters: frozenset[NodeId] = frozenset()
    """The voters of the last configuration received."""


class Keepers(Struct):
    """What a member knows about keepers."""

    connected: tuple[NodeId, ...] = ()
    poll: Poll | None = None
    """Set while this member is polling the keepers because it has no leader."""
    downloads: dict[NodeId, Download] = {}
    exhausted: set[NodeId] = set()
    """The untrusted keepers whose latest reply left nothing to download. Only for the status."""
    rejected_at: tuple[Term, Index] = (0, 0)
    """The term and the commit index when a keeper last rejected this leader's entries."""
    random_part: int | None = None
    """Drawn once per start, so that a keeper cannot force elections until two terms are equal."""
    screen: Callable[[bytes], bytes] | None = None
    """Returns the data to append for a proposal, once a keeper has reported its size limit."""

    def next_term(self, term: Term, rng: Random) -> Term:
        """Return the term after `term` that ends in this member's random part."""
        if self.random_part is None:
            self.random_part = rng.getrandbits(RANDOM_BITS)
        return ((term >> RANDOM_BITS) + 1) << RANDOM_BITS | self.random_part

    def stop_fetching(self) -> None:
        self.poll = None
        self.downloads.clear()


class Heartbeat(Struct, frozen=True, gc=False):
    """When a leader sent a heartbeat, and what it had committed by then."""

    sent_at: float
    commit_index: Index


class Lagging(Struct):
    """What a member knows about voters that lag."""

    voters: tuple[NodeId, ...] = ()
    """The lagging voters, according to the latest leader."""
    heartbeats: deque[Heartbeat] = field(default_factory=deque)
    """A leader's latest heartbeats."""


class ReleaseState(Struct):
    """What this member's program can apply."""

    release: Release | None = None
    """Its own release, `DRAFT`, or None if its code has no source."""
    upgrade: tuple[Release, Release] | None = None
    """An earlier release whose state it has migrated, and its own."""
    can_apply: bool = True
    declaration: bytes = b""
    """See `Declared`."""
    has_waited: bool = False
    """It cannot apply the log, and has waited an election timeout for another member to win."""

    @property
    def release_number(self) -> int:
        return self.release.number if self.release else 0


class _Sent(Struct, frozen=True, gc=False):
    """A message with entries that is not acknowledged yet."""

    last_index: Index
    sent_at: float


class ResponseTime:
    """The round-trip time of messages with entries, smoothed as in TCP."""

    __slots__ = ("_average", "_unacknowledged")

    def __init__(self) -> None:
        self._unacknowledged: deque[_Sent] = deque()
        self._average = inf

    def on_sent(self, last_index: Index, now: float) -> None:
        """Record that entries up to `last_index` were sent. Retransmissions are ignored."""
        unacknowledged = self._unacknowledged
        if not unacknowledged or unacknowledged[-1].last_index < last_index:
            unacknowledged.append(_Sent(last_index, now))

    def on_acknowledged(self, match_index: Index, now: float) -> None:
        """Record that the member has all entries up to `match_index`."""
        unacknowledged = self._unacknowledged
        taken = None
        while unacknowledged and unacknowledged[0].last_index <= match_index:
            taken = now - unacknowledged.popleft().sent_at
        if taken is not None:
            average = self._average
            self._average = taken if average == inf else average + SMOOTHING * (taken - average)

    def expected(self, now: float) -> float:
        """Return the expected response time in seconds, or `inf` before the first reply.

        An overdue reply counts with the time elapsed so far, because the member may be down.
        """
        if not self._unacknowledged:
            return self._average
        return max(self._average, now - self._unacknowledged[0].sent_at)


class FastQuorum(Struct):
    """What a thrifty leader knows in one term."""

    members: frozenset[NodeId] | None = None
    """The quorum, which may include this leader. If None, nothing is held back."""
    peers: frozenset[NodeId] = frozenset()
    """The quorum without this leader."""
    others: frozenset[NodeId] = frozenset()
    """The peers from which new entries are held back."""
    proposers: set[NodeId] = set()
    """The peers that have forwarded proposals since the quorum was last chosen."""
    configuration: Configuration | None = None
    response_times: defaultdict[NodeId, ResponseTime] = field(
        default_factory=lambda: defaultdict(ResponseTime)
    )
    own_time: ResponseTime = field(default_factory=ResponseTime)
    """How long this leader takes from an append until the entry is durable."""
    committed_at: float = -inf
    """When the commit index last advanced, or the term began."""
    sent_to_all: Index = 0
    """No entry up to this index is being held back."""
    lacks_round: frozenset[NodeId] = frozenset()
    """The voters that have not been sent the latest read round."""
