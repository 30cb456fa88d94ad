"""The settings of a member."""

from typing import Final

from msgspec import Struct

from wraft.core._checks import check_flag, check_number, check_type
from wraft.core._types import MAX_ITEMS
from wraft.core.errors import InvalidConfig

STABLE: Final = 2
"""The lowest `voter_priority` of a member that is expected to keep running."""

TRANSIENT: Final = 1
"""The default `voter_priority` of a member that may leave at any time."""
LOWEST_PRIORITY: Final = 0
"""The lowest `voter_priority`."""

TRAILING_BYTES: Final = 128 * 1024
"""The maximum total size of the `trailing_entries`."""

DEFAULT_QUOTA: Final = 64 * 1024 * 1024
"""The quota of a cluster until a leader with `quota_bytes` sets another one."""

MAX_QUOTA: Final = 1024 * 1024 * 1024
"""A snapshot can be several times the state's reported size, and msgpack is limited to 4 GiB."""

MAX_PROPOSAL_BYTES: Final = 256 * 1024
"""The maximum size of an encoded command, including its session data."""

MAX_UNAPPLIED_BYTES: Final = 8 * 1024 * 1024
"""The maximum total size of a leader's unapplied entries, and of a member's pending proposals.
Beyond it, proposals are rejected with `Overloaded`.
"""

MAX_PENDING: Final = 16384
"""The maximum number of queued inputs, pending proposals, pending reads, and messages waiting for
the storage. Beyond it, messages are dropped and requests are rejected with `Overloaded`.
"""

SNAPSHOT_BYTES: Final = 1024 * 1024
"""A member takes a snapshot when its journal has grown by this much, or by the size of its last
checkpoint if that is larger."""

_MAY_BE_ZERO: Final = frozenset(
    {"quota_bytes", "thrifty_delay", "commit_save_delay", "trailing_entries"}
)


class Config(Struct, frozen=True, kw_only=True):
    """The settings of a member. Times are in seconds, sizes in bytes.

    The defaults suit a few members on a fast network. All members of a cluster should use the
    same settings. Differences cannot harm the data, but a member whose `election_timeout` is
    close to the leader's `heartbeat_interval` starts needless elections.

    :raises InvalidConfig: a value has the wrong type or is out of range
    """

    heartbeat_interval: float = 0.1
    """A leader sends each peer a message at least this often, unless it is idle."""
    election_timeout: float = 1.0
    """How long a voter goes without hearing from a leader before it starts an election. The actual
    timeout is randomized between this value and twice this value (paper, 9.3), and drops to a few
    heartbeat intervals if the connection to the leader closes. A leader steps down if it has not
    heard from a majority for this long (thesis, 6.2).
    """
    storage_timeout: float = 6.0
    """A storage that completes no write for this long is considered failed until it does: a leader
    steps down, and a follower stops answering heartbeats. Shorter stalls only delay writes. This is
    also how far a voter may lag and still count towards fault tolerance. A member that is starting
    logs a warning after this long, and continues to wait.
    """
    idle_after: float = 5.0
    """After this long without activity, a leader sends fewer heartbeats. If an idle leader fails
    with its connections still open, replacing it takes two more election timeouts. `math.inf`
    disables this.
    """

    thrifty_delay: float = 0.0
    """If positive, the leader is *thrifty*: it sends new entries immediately only to the fastest
    majority, and batches them for the other members for up to this long.
    This saves messages and writes when CPU is scarce, for example if several windows share a
    machine. Keep it below `heartbeat_interval`, because a heartbeat carries the entries anyway.

    Safety and availability are unaffected. If the fastest members become slow, a commit is
    delayed by at most this much, and the leader soon chooses others."""

    commit_save_delay: float = 1.0
    """How long a new commit index waits to be persisted along with another write, before it is
    written on its own. Persisting it lets a member that restarts alone show everything it knew to
    be committed. A clean shutdown writes it immediately.
    """

    target_size: int = 3
    """The number of voters to which the cluster grows automatically. It must be odd."""
    voter_priority: int | None = None
    """How suitable this member is as a voter; the leader prefers higher values.

    A member with 2 or more is *stable*, like a server. One with less is *transient*: it may leave
    at any time, like a browser window. Transient members vote only if there is no stable one,
    unless an operator chooses them, and lose their vote as soon as they disconnect.

    The default is 1 if the storage or the transport sets `is_transient`, as all those for
    browsers do, and otherwise 2.
    """
    is_volatile: bool | None = None
    """Whether the member's data ends with its process. By default, whether its storage sets
    `is_volatile`, as `MemoryStorage` does.

    A volatile member never returns after a restart. It becomes a voter only while most voters are
    volatile too, and no stable member that stores its data could vote instead.
    """
    switch_immediately: bool = False
    """Whether to switch the cluster to this member's newer release without waiting for the others,
    which then stop applying entries until they are updated.

    Set it where nobody can update the members in turn. Until the switch, this member holds back its
    queued commands, and keeps `Node.state` migrated.
    """
    max_members: int = 128
    """The maximum number of voters and learners that a leader adds automatically; see
    `docs/explanation/performance.md` for the cost of each. At the limit, a new member displaces a
    disconnected learner, which may rejoin later.
    """
    learner_timeout: float = 30.0
    """A leader removes a learner that has been silent for this long. The learner may rejoin."""
    replacement_timeout: float = 10.0
    """How long a stable voter must be disconnected and silent before a learner replaces it.
    Set it longer than a restart takes. This is also how long a
    learner must be connected before it replaces a voter with a lower `voter_priority`.
    """
    catch_up_timeout: float = 20.0
    """How long a new voter may take to catch up before the leader abandons the change."""
    compare_interval: float = 2.0
    """How long after a change the members compare digests of their states.
    Large states are compared less often, at one second per 50 kB. `math.inf` disables this.
    """

    max_append_entries: int = 1024
    """The most entries per message, up to 8192. Concurrent proposals share an entry."""
    max_append_bytes: int = 64 * 1024
    """The maximum total size of the entries in a message. A larger entry is sent alone."""
    max_inflight_messages: int = 8
    """The maximum number of unacknowledged AppendEntries or snapshot chunks per peer. Under load, a
    lower value makes for larger, cheaper batches, and a higher one for lower latency.
    """
    snapshot_entries: int = 50_000
    """A member takes a snapshot after applying this many entries, or when its journal has grown by
    1 MiB or by the size of its last checkpoint, whichever is larger. Members do so up to 25% early,
    so that they do not all pause together. Slow commands trigger a snapshot
    sooner: after running for 0.1 s per MiB of state, and at least 0.1 s.
    """
    trailing_entries: int = 1024
    """How many entries, up to 128 KiB in total, stay in the log after a snapshot for peers that are
    slightly behind. None are kept if slow commands triggered the snapshot.
    """
    quota_bytes: int = 0
    """The state size at which commands that would grow it are rejected (`docs/how_to/quota.md`).
    The quota is cluster-wide, and initially 64 MiB. Whenever this member leads, it sets the quota
    to this value; 0 leaves it unchanged.
    """
    snapshot_chunk_bytes: int = 32 * 1024
    """The size of the chunks in which a snapshot is sent."""
    propose_timeout: float = 10.0
    """The default timeout of `Node.propose`, `read` and `Admin.transfer_leadership`.
    Membership changes add `catch_up_timeout` to it.
    """
    retry_interval: float = 1.0
    """How long to wait before retrying a request. A retried command is still applied only once."""

    def __post_init__(self) -> None:
        for name, kind in Config.__annotations__.items():
            value = getattr(self, name)
            if kind in (int, float):
                check_number(name, value, whole=kind is int, may_be_zero=name in _MAY_BE_ZERO)
            elif kind is bool:
                check_flag(name, value)
        if self.voter_priority is not None:
            check_number("voter_priority", self.voter_priority, whole=True, may_be_zero=True)
        check_type("is_volatile", self.is_volatile, bool | None, "True, False or None")
        if self.election_timeout < 2 * self.heartbeat_interval:
            least = f"at least twice heartbeat_interval ({self.heartbeat_interval})"
            raise self._error("election_timeout", f"{least}, ideally ten times")
        if self.quota_bytes > MAX_QUOTA:
            raise self._error("quota_bytes", f"at most {MAX_QUOTA}, which is 1 GiB")
        if self.max_append_entries > MAX_ITEMS:
            raise self._error("max_append_entries", f"at most {MAX_ITEMS}")
        if self.target_size % 2 == 0:
            raise self._error("target_size", "odd: one more voter adds no fault tolerance")
        if self.max_members < self.target_size:
            raise self._error("max_members", f"at least target_size ({self.target_size})")

    def _error(self, name: str, allowed: str) -> InvalidConfig:
        return InvalidConfig(f"{name} is {getattr(self, name)!r}, but must be {allowed}")


class Advice(Struct, frozen=True, kw_only=True):
    """The remedies that error messages name. A host replaces them with what its users can do."""

    bootstrap: str = "`Admin.bootstrap`"
    """How to start a new cluster."""
    accept_replay: str = "`Admin.take_snapshot(accept_replay=True)`"
    """How to continue with a state that a replay has changed."""
    replace_copies: str = "`KeeperTransport.keep(replace=True)`"
    """How to replace the keepers' copies after a forced recovery."""
    data_directory: str = ""
    """Where the host keeps a copy of the code that the member has run, for `wraft release`."""
    closed: str = "it no longer accepts commands"
    """What a caller is told if the cluster is closed (`wraft.core.host.CLOSED`)."""
