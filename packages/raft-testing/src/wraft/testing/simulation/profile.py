"""What a simulated history is like: its cluster, its faults, and how often each occurs."""

from typing import Final

from msgspec import Struct

from wraft.core.checks import check_number, check_type
from wraft.core.config import Config
from wraft.core.errors import InvalidConfig

CONFIG: Final = Config(
    election_timeout=0.3,
    election_timeout_max=0.6,
    idle_after=0.2,
    learner_timeout=4.0,
    replacement_timeout=0.8,
    catch_up_timeout=1.5,
    change_timeout=2.5,
    propose_timeout=1.5,
    retry_interval=0.4,
    snapshot_entries=60,
    trailing_entries=20,
)
"""Shorter times than in a real cluster, so that more happens in a history."""

NARROW_LIMITS: Final[dict[str, int]] = {
    "max_append_entries": 2,
    "max_append_bytes": 200,
    "max_inflight_messages": 2,
    "max_inflight_bytes": 300,
    "trailing_entries": 3,
    "snapshot_chunk_bytes": 60,
    "max_inflight_snapshot_bytes": 150,
}
"""Limits so low that members reach them all the time; see ``Profile.narrow_limits``."""

SLOW_CLOCK: Final[dict[str, float]] = {"election_timeout": 3.0, "election_timeout_max": 4.0}
"""The election time-outs of a member with a slow clock."""


_TIMES: Final = ("_every", "_length", "_time", "_late", "delay")
"""The ends of the names of settings that are times."""


_CHECKED_ELSEWHERE: Final = frozenset(
    {"name", "config", "members", "spare_members", "lossy_queues", "state_timers"}
)


class Profile(Struct, frozen=True, kw_only=True):
    """The settings of a simulated history.

    All times are in virtual seconds. ``..._every`` is the mean time between two faults or requests
    of a kind; 0 means never. All other numbers are probabilities.

    :raises InvalidConfig: a value has the wrong type or is out of range
    """

    name: str
    members: int = 3
    spare_members: int = 0
    """At most this many more members. They stay learners or replace other members."""
    config: Config = CONFIG
    narrow_limits: float = 0.5
    """The cluster has ``NARROW_LIMITS``: few entries in a message, few messages in flight."""
    thrifty: float = 0.3
    """Leaders are thrifty; see ``Config.thrifty``."""
    established: float = 0.75
    """The cluster starts with all its voters, and not with its first member alone."""
    bootstraps: float = 0.0
    """No member has a configuration at first: they bootstrap the cluster together."""

    low_priority: float = 0.0
    """A member has a lower ``Config.voter_priority`` than others, as windows and phones have."""

    # Network
    delay: float = 0.004
    """Mean delay of a message in seconds."""
    slow: float = 0.0
    """A message takes up to ``slow_delay`` seconds longer."""
    slow_delay: float = 1.5
    reorder: float = 0.0
    """A message does not wait for earlier ones."""
    loss: float = 0.0
    duplicate: float = 0.0
    full: float = 0.0
    """The transport refuses a message: ``send`` returns False."""
    partition_every: float = 0.0
    partition_length: float = 1.2
    isolate_leader_every: float = 0.0
    """A leader loses its peers one by one, and notices it late."""
    notice_delay: float = 0.5
    """Mean time until a transport notices that a peer is connected or disconnected."""

    # Members
    crash_every: float = 0.0
    down_time: float = 0.8
    crash_all: float = 0.0
    """A crash stops all members at once."""
    reload_every: float = 0.0
    """A member crashes during a write, and writes again right after its restart."""
    pause_every: float = 0.0
    """A member takes no steps for a while, as a suspended process does."""
    pause_length: float = 0.8
    busy: float = 0.1
    """A member collects its inputs for a moment, and then handles them in one step."""
    shutdown_every: float = 0.0
    """A member stops cleanly. A leader first transfers leadership, or at least names a successor.
    """
    update_every: float = 0.0
    """A member restarts with a newer program, or by mistake with an older one."""

    # Clocks and timers
    state_timers: bool = False
    """The state has timers (``interfaces.TimedState``). Without clocks that jump, none ends early.
    """
    timer_late: float = 0.002
    """Mean delay of timers in seconds."""
    timer_throttled: float = 0.0
    """A timer fires only at the next full second, as in a hidden browser window."""
    timer_early: float = 0.05
    """A timer that fires before the deadline makes the member take a step."""
    clock_jump_every: float = 0.0
    """A member's clock jumps forwards."""
    clock_jump_length: float = 0.5
    clock_drift: float = 0.0
    """Every clock runs too fast or too slow by this fraction."""
    slow_clock_every: float = 0.0
    """A member's clock becomes slow: it stays leader or follower for too long."""
    slow_clock_length: float = 1.5

    # Storage
    lossy_storage: float = 0.0
    """A storage can lose its newest records in a crash, but no synced record. Use it with
    ``torn_writes=0``."""
    asynchronous_storage: float = 0.7
    """Writes to a storage take time. Without it they are durable at once, as in localStorage."""
    write_delay: float = 0.003
    slow_storage_every: float = 0.0
    slow_storage_length: float = 1.0
    slow_write_delay: float = 0.25
    stalled_storage_every: float = 0.0
    """Writes hang for about ``slow_storage_length``, which is longer than an election time-out."""
    full_storage_every: float = 0.0
    """A storage refuses writes: its member stops, and restarts when there is space again."""
    bit_flip_every: float = 0.0
    """A stored bit flips: the member must refuse to start until the bit is repaired."""
    torn_writes: float = 0.5
    """A crash can leave the last record of a storage incomplete."""
    lose_storage_every: float = 0.0
    """A member loses its storage, and returns as a new one with the same name. With it, ids have
    names, and a quorum of the voters always keeps its storages."""
    image_every: float = 0.0
    """An image of a member's storage is taken."""
    clone_every: float = 0.0
    """A member stops and restarts from such an image. With it, members count their starts."""
    clone_beside_old_leader_every: float = 0.0
    """A leader is isolated and notices it late. A member that already follows its successor
    restarts from an older image, and reaches only the old leader."""

    # Clients and operators
    few_sessions: float = 0.4
    """Members store the session of one client only."""
    write_every: float = 0.25
    read_every: float = 0.25
    enqueue_every: float = 0.0
    """A member's client adds commands to its durable queue."""
    lossy_queues: bool = False
    """A crash also loses the newest changes of the queue's storage."""
    snapshot_every: float = 1.0
    """A member is asked for a snapshot."""
    change_members_every: float = 0.0
    """A member is asked for other voters or learners."""
    transfer_every: float = 0.0
    """A member is asked for a leadership transfer."""
    recover_every: float = 0.0
    """All members but one are lost, and the cluster is recovered from that one."""

    def __post_init__(self) -> None:
        check_type("name", self.name, str, "a string")
        check_type("config", self.config, Config, "a Config")
        check_number("members", self.members, whole=True)
        check_number("spare_members", self.spare_members, whole=True, may_be_zero=True)
        for name in self.__struct_fields__:
            if name in _CHECKED_ELSEWHERE:
                continue
            value = getattr(self, name)
            check_number(name, value, may_be_zero=True)
            if value > 1 and not name.endswith(_TIMES):
                raise InvalidConfig(f"{name} is {value!r}, but must be a probability, at most 1")

    @property
    def message_fault(self) -> float:
        """How often a message does not simply arrive in order."""
        return self.loss + self.full + self.slow + self.duplicate + self.reorder
