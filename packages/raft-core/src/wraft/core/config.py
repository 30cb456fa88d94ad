"""The settings of a member."""

from typing import Final

from msgspec import Struct

from wraft.core.checks import check_number
from wraft.core.errors import InvalidConfig

PROCESS: Final = 2
"""The ``voter_priority`` of a process."""

TRAILING_BYTES: Final = 128 * 1024
"""The size of the ``trailing_entries`` at most."""

DEFAULT_QUOTA: Final = 64 * 1024 * 1024
"""The quota of a cluster until a leader with ``quota_bytes`` sets another one."""

MAX_QUOTA: Final = 1024 * 1024 * 1024
"""A snapshot can be several times as large as a state counts, and msgpack ends at 4 GiB."""

MAX_PROPOSAL_BYTES: Final = 256 * 1024
"""The size of the largest command, encoded and with its session data."""

MAX_UNCOMMITTED_BYTES: Final = 8 * 1024 * 1024
"""The total size of a leader's uncommitted entries, and of a member's pending proposals. Above it,
proposals are refused with ``Overloaded``."""

MAX_PENDING: Final = 16384
"""How many inputs may wait for a step; also how many proposals, reads, and messages that wait for
the storage may be pending. Above it, messages are dropped and requests are refused with
``Overloaded``."""

SNAPSHOT_BYTES: Final = 1024 * 1024
"""A member takes a snapshot when its journal has grown by this much, or by the size of its last
checkpoint if that is larger."""

_MAY_BE_ZERO: Final = frozenset(
    {
        "quota_bytes",
        "thrifty_delay",
        "commit_save_delay",
        "trailing_entries",
        "voter_priority",
    }
)


class Config(Struct, frozen=True, kw_only=True):
    """The settings of a member. Times are in seconds, sizes in bytes.

    The defaults are for three browser windows on one machine. All members of a cluster should have
    the same settings. Different ones do no harm to the data, but a member with an
    ``election_timeout`` near the leader's ``heartbeat_interval`` starts useless elections.

    :raises InvalidConfig: a value has the wrong type or is out of range
    """

    heartbeat_interval: float = 0.1
    """A leader sends each peer a message at least this often, unless it is idle."""
    election_timeout: float = 1.0
    """The shortest time without a leader after which a voter starts an election. Each time the
    member draws a random value between this and twice as much (paper, 9.3). It waits only
    a few heartbeat intervals if its connection to the leader ends. Also how long a leader waits for
    a majority before it steps down (thesis, 6.2)."""
    storage_timeout: float = 6.0
    """A storage that completes no write for so long counts as failed until it does: a leader steps
    down, and a follower stops answering heartbeats. A faster one only slows writes down. Also how
    far a voter may be behind and still count for the fault tolerance (``extensions.lagging``)."""
    idle_after: float = 5.0
    """A leader sends fewer heartbeats when nothing has happened for so long
    (``extensions.idle_heartbeats``). If it fails then, and its connections stay open, it is
    replaced two ``election_timeout`` later. ``math.inf``: never."""

    thrifty_delay: float = 0.0
    """Above 0, the leader is *thrifty*: it sends new entries immediately only to the fastest
    majority, and to the other members at most this much later, in one message
    (``extensions.thrifty``). This saves messages and writes where processors are busy, for example
    if several windows share a machine. It should be less than ``heartbeat_interval``, because a
    heartbeat contains the entries anyway.

    Safety and availability are unaffected. If the fastest members become slow, a commit is
    delayed by at most this much, and the leader soon chooses others."""

    commit_save_delay: float = 1.0
    """How long a new commit index waits for a write that can contain it, before the member writes
    it separately. A member that starts alone can then show everything that it knew to be
    committed. A member that stops cleanly writes it at once."""

    target_size: int = 3
    """Up to how many voters the cluster grows by itself. It must be odd."""
    voter_priority: int = PROCESS
    """How suitable this member is as a voter: the leader prefers higher values
    (``consensus.membership.automatic``). A process has 2, a browser window 1, and a phone on
    battery 0, as has a ``wraft.node.Member`` that stores nothing. If a member has 2 or more, only
    such members vote, unless a client chooses otherwise."""
    max_members: int = 128
    """How many voters and learners a leader accepts by itself. It sends messages to each of them:
    ``docs/explanation/performance.md`` has what that costs. At this limit, a new member takes the
    place of a disconnected learner, which can come back."""
    learner_timeout: float = 30.0
    """A leader removes a learner that it has not heard for so long. It can come back."""
    replacement_timeout: float = 10.0
    """How long a process must be disconnected and silent before a learner takes its place as a
    voter. It should be longer than a restart. A window loses its place at once. Also how long a
    learner must be connected before a voter with a lower ``voter_priority`` gives its place to
    it."""
    catch_up_timeout: float = 20.0
    """How long a new voter may take to receive the log, before the leader gives up the change."""
    compare_interval: float = 2.0
    """How long after a change the members compare digests of their states (``driver.corruption``).
    A large state is compared less often: a second for each 50 kB. ``math.inf``: never."""

    max_append_entries: int = 1024
    """How many entries one message can contain. Commands proposed at the same time share one."""
    max_append_bytes: int = 64 * 1024
    """The size of the entries in one message. A larger entry is sent alone."""
    max_inflight_messages: int = 8
    """How many AppendEntries, or parts of a snapshot, may be sent to a peer before it replies.
    Under load, fewer messages are larger and cheaper, and more messages arrive earlier."""
    snapshot_entries: int = 50_000
    """A member takes a snapshot after it has applied this many entries, or when its journal has
    grown by 1 MiB or the size of its last checkpoint, whichever is larger. Each member does so up
    to a quarter earlier, so that not all are busy at the same time (``journal.writer``). Slow
    commands cause one sooner: after 0.1 s for each MiB of the state, and at least 0.1 s."""
    trailing_entries: int = 1024
    """How many entries stay in the log after a snapshot, for peers that are a little behind.
    Together they have at most 128 KiB. None stay if slow commands have caused the snapshot."""
    quota_bytes: int = 0
    """The size of the state from which on commands that make it larger are refused
    (``docs/how_to/quota.md``). A cluster has one quota, 64 MiB at first. This member makes its own
    value that of the cluster whenever it leads. 0: it leaves the quota as it is."""
    snapshot_chunk_bytes: int = 32 * 1024
    """The size of the part of a snapshot in one message."""
    propose_timeout: float = 10.0
    """The default timeout of ``Node.propose``, ``read`` and ``Admin.transfer_leadership``. That of
    a change of members is ``catch_up_timeout`` longer."""
    retry_interval: float = 1.0
    """A request without an answer is repeated after this time. A command is still applied once."""

    def __post_init__(self) -> None:
        for name, kind in Config.__annotations__.items():
            value = getattr(self, name)
            check_number(name, value, whole=kind is int, may_be_zero=name in _MAY_BE_ZERO)
        if self.election_timeout < 2 * self.heartbeat_interval:
            least = f"at least twice heartbeat_interval ({self.heartbeat_interval})"
            raise self._error("election_timeout", f"{least}, better ten times")
        if self.quota_bytes > MAX_QUOTA:
            raise self._error("quota_bytes", f"at most {MAX_QUOTA}, which is 1 GiB")
        if self.target_size % 2 == 0:
            raise self._error("target_size", "odd: one more voter adds no fault tolerance")
        if self.max_members < self.target_size:
            raise self._error("max_members", f"at least target_size ({self.target_size})")

    def _error(self, name: str, allowed: str) -> InvalidConfig:
        return InvalidConfig(f"{name} is {getattr(self, name)!r}, but must be {allowed}")
