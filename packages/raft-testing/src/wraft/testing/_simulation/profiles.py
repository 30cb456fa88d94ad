"""Profiles describe a simulated history: its cluster, its faults, and how often each occurs.

Each of the predefined `PROFILES` focuses on certain faults. `python -m wraft.testing campaign`
cycles through those without keepers, and can run any profile by name.
"""

from math import inf
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from wraft.core import Config
from wraft.core._checks import check_number, check_type
from wraft.core.errors import InvalidConfig

CONFIG: Final = Config(
    election_timeout=0.3,
    storage_timeout=0.5,
    idle_after=0.2,
    learner_timeout=4.0,
    replacement_timeout=0.8,
    catch_up_timeout=1.5,
    propose_timeout=1.5,
    retry_interval=0.4,
    snapshot_entries=60,
    trailing_entries=20,
    compare_interval=inf,
)
"""Shorter timeouts than in a real cluster, so that more happens in each history."""

CHANGE_TIMEOUT: Final = 2.5
"""How long an operator waits for a membership change."""

COMPARE_INTERVAL: Final = 0.15
"""The `Config.compare_interval` of a profile in which members compare their states."""

THRIFTY_DELAY: Final = 0.005
"""The `Config.thrifty_delay` of a thrifty cluster."""

NARROW_LIMITS: Final[dict[str, int]] = {
    "max_append_entries": 2,
    "max_append_bytes": 200,
    "max_inflight_messages": 2,
    "trailing_entries": 3,
    "snapshot_chunk_bytes": 60,
}
"""Limits so low that members reach them all the time; see `Profile.narrow_limits`."""

SLOW_CLOCK: Final[dict[str, float]] = {"election_timeout": 3.0}
"""The election timeouts of a member with a slow clock."""


_TIMES: Final = ("_every", "_length", "_time", "_late", "delay")
"""The name suffixes of settings that are durations."""


_CHECKED_ELSEWHERE: Final = frozenset(
    {"name", "config", "members", "spare_members", "lossy_queues", "state_timers", "state_context"}
)


class Profile(Struct, frozen=True, kw_only=True):
    """The settings of a simulated history.

    All times are in virtual seconds. `..._every` is the mean time between two faults or requests
    of a kind; 0 means never. All other numbers are probabilities.

    :raises InvalidConfig: a value has the wrong type or is out of range
    """

    name: str
    members: int = 3
    spare_members: int = 0
    """The maximum number of extra members, which stay learners or replace other members."""
    config: Config = CONFIG
    narrow_limits: float = 0.5
    """The cluster has `NARROW_LIMITS`: few entries per message, and few messages in flight."""
    thrifty: float = 0.3
    """Leaders are thrifty; see `Config.thrifty_delay`."""
    established: float = 0.75
    """The cluster starts with all its voters instead of just its first member."""

    low_priority: float = 0.0
    """A member has a lower `Config.voter_priority`, as browser windows and phones do."""

    # Network
    delay: float = 0.004
    """Mean delay of a message in seconds."""
    slow: float = 0.0
    """A message takes up to `slow_delay` seconds longer."""
    slow_delay: float = 1.5
    reorder: float = 0.0
    """A message may overtake earlier ones."""
    loss: float = 0.0
    duplicate: float = 0.0
    full: float = 0.0
    """The transport rejects a message: `send` returns False."""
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
    """A crash stops all members simultaneously."""
    reload_every: float = 0.0
    """A member crashes during a write, and writes again right after its restart."""
    pause_every: float = 0.0
    """A member takes no steps for a while, as a suspended process does."""
    pause_length: float = 0.8
    busy: float = 0.1
    """A member buffers its inputs briefly, and then handles them in one step."""
    shutdown_every: float = 0.0
    """A member stops cleanly. A leader first transfers leadership or names a successor."""
    update_every: float = 0.0
    """A member restarts with a newer program, or by mistake with an older one."""

    corrupt_every: float = 0.0
    """A member's state is corrupted. Use it with a `Config.compare_interval`. If this is 0,
    no member may ever be reported as corrupt."""
    edit_every: float = 0.0
    """Some or all members restart with an unreleased edit, a new release, or an earlier one."""
    upgrade_every: float = 0.0
    """Members restart with another version of a library that their commands call. Use it with a
    `Config.compare_interval`. Without `crash_every`, they stop cleanly and it is harmless."""

    # Clocks and timers
    state_timers: bool = False
    """The state has timers (`Context.call_later`). Unless clocks jump, none expires early."""
    state_context: bool = False
    """The state uses its `Context`, sets timers and refuses commands. Each time a member starts,
    it gets a new wall clock, which may be wrong by years."""
    timer_late: float = 0.002
    """Mean delay of timers in seconds."""
    timer_throttled: float = 0.0
    """A timer fires only at the next full second, as in a hidden browser window."""
    timer_early: float = 0.05
    """A timer that fires before the deadline makes the member take a step."""
    clock_jump_every: float = 0.0
    """A member's clock jumps forwards."""
    slow_clock_every: float = 0.0
    """A member's clock becomes slow: it stays leader or follower for too long."""
    slow_clock_length: float = 1.5

    # Storage
    lossy_storage: float = 0.0
    """A storage can lose its newest records in a crash, except synced ones. Use it with
    `torn_writes=0`."""
    asynchronous_storage: float = 0.7
    """Writes take time. Otherwise they complete immediately, as in localStorage."""
    write_delay: float = 0.003
    slow_storage_every: float = 0.0
    slow_storage_length: float = 1.0
    slow_write_delay: float = 0.25
    stalled_storage_every: float = 0.0
    """Writes hang for about `slow_storage_length`, which is longer than an election timeout."""
    full_storage_every: float = 0.0
    """A storage rejects writes. Its member stops, and restarts when there is space again."""
    bit_flip_every: float = 0.0
    """A stored bit flips: the member must refuse to start until the bit is repaired."""
    torn_writes: float = 0.5
    """A crash can leave the last record of a storage incomplete."""
    lose_storage_every: float = 0.0
    """A member loses its storage, and returns as a new member with the same name.

    If enabled, ids include names, and a quorum of the voters always keeps its storage.
    """
    image_every: float = 0.0
    """An image of a member's storage is taken."""
    clone_every: float = 0.0
    """A member stops and restarts from such an image.

    If enabled, ids include names, and members count their starts.
    """

    # Keepers
    kept: float = 0.0
    """The cluster starts with one keeper or three as its voters."""
    set_keepers_every: float = 0.0
    """A member is asked to move the votes to keepers, or to other keepers."""
    keeper_fault_every: float = 0.0
    """A keeper crashes, writes slowly, or loses its disk while the others are a quorum."""
    duel_every: float = 0.0
    """Members reach only keepers, which forget the leader, so all members compete to lead."""
    keeper_limit_every: float = 0.0
    """A keeper reports a size limit near the state's size, so that leaders refuse some writes."""
    strand_keeper_every: float = 0.0
    """A leader can reach only one keeper, which stores many entries that never commit. A later
    leader's snapshot can then conflict with that keeper's log."""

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
    background_work: float = 0.0
    """The mean seconds that snapshots and digests take in the background, as in `wraft run`."""
    change_members_every: float = 0.0
    """A member is asked to change the voters or learners."""
    transfer_every: float = 0.0
    """A member is asked for a leadership transfer."""
    recover_every: float = 0.0
    """All members but one are lost, and an operator runs a forced recovery on the survivor."""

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
    def changes_programs(self) -> bool:
        """Whether members restart with other code."""
        return bool(self.update_every or self.edit_every)

    @property
    def has_keepers(self) -> bool:
        """Whether keepers may vote at any point."""
        return bool(self.kept or self.set_keepers_every)

    @property
    def message_fault(self) -> float:
        """The probability that a message does not simply arrive in order."""
        return self.loss + self.full + self.slow + self.duplicate + self.reorder


_EVERYTHING: Final = Profile(
    name="everything",
    slow_clock_every=2.0,
    spare_members=2,
    established=0.5,
    loss=0.05,
    duplicate=0.04,
    slow=0.04,
    reorder=0.1,
    full=0.02,
    partition_every=1.0,
    crash_every=0.8,
    crash_all=0.1,
    reload_every=2.0,
    pause_every=1.2,
    clock_jump_every=2.0,
    timer_throttled=0.02,
    timer_late=0.01,
    slow_storage_every=1.2,
    stalled_storage_every=4.0,
    bit_flip_every=4.0,
    full_storage_every=4.0,
    change_members_every=0.6,
    transfer_every=1.0,
    shutdown_every=2.0,
)

_PROFILES: Final = (
    # A single member grows to a full cluster, without faults.
    Profile(name="calm", established=0.0, spare_members=1, write_every=0.05),
    Profile(
        name="lossy-network",
        few_sessions=1.0,
        loss=0.12,
        duplicate=0.06,
        slow=0.04,
        reorder=0.1,
        full=0.02,
        timer_throttled=0.01,
    ),
    # Replies get lost, and clients whose sessions are about to expire repeat their requests.
    Profile(
        name="retries",
        spare_members=2,
        loss=0.2,
        duplicate=0.15,
        slow=0.15,
        reorder=0.1,
        full=0.02,
        timer_throttled=0.01,
        few_sessions=1.0,
        write_every=0.05,
    ),
    # Members stop cleanly all the time, and leaders hand over leadership before they stop.
    Profile(
        name="shutdowns",
        loss=0.12,
        duplicate=0.06,
        slow=0.04,
        reorder=0.1,
        full=0.02,
        timer_throttled=0.01,
        shutdown_every=0.2,
    ),
    Profile(
        name="crashes",
        crash_every=0.4,
        down_time=0.5,
        crash_all=0.1,
        reload_every=0.4,
        loss=0.02,
        slow=0.02,
        reorder=0.05,
    ),
    Profile(
        name="partitions",
        slow_clock_every=1.0,
        partition_every=0.3,
        partition_length=0.7,
        crash_every=2.0,
        slow=0.04,
        reorder=0.05,
        duplicate=0.02,
    ),
    Profile(
        name="snapshots",
        spare_members=1,
        narrow_limits=0.9,
        snapshot_every=0.08,
        write_every=0.1,
        partition_every=0.7,
        partition_length=0.9,
        crash_every=0.8,
        down_time=0.9,
        slow_storage_every=1.0,
        loss=0.02,
        duplicate=0.02,
        slow=0.02,
        reorder=0.05,
        full=0.02,
    ),
    Profile(
        name="churn",
        established=0.5,
        spare_members=3,
        change_members_every=0.12,
        transfer_every=0.4,
        shutdown_every=1.0,
        crash_every=1.0,
        partition_every=1.5,
        loss=0.02,
        slow=0.02,
        reorder=0.05,
    ),
    Profile(
        name="slow-storage",
        asynchronous_storage=1.0,
        write_delay=0.02,
        slow_storage_every=0.5,
        stalled_storage_every=2.0,
        bit_flip_every=2.0,
        crash_every=0.6,
        full_storage_every=3.0,
        loss=0.02,
        slow=0.02,
        reorder=0.05,
    ),
    Profile(
        name="pauses",
        slow_clock_every=1.0,
        pause_every=0.4,
        clock_jump_every=1.0,
        timer_throttled=0.05,
        timer_late=0.02,
        busy=0.3,
        slow=0.02,
        reorder=0.05,
    ),
    _EVERYTHING,
    replace(
        _EVERYTHING,
        name="five-voters",
        members=5,
        config=replace(CONFIG, target_size=5),
    ),
    # Deposed leaders learn late of their successors, and replies to reads arrive late.
    Profile(
        name="stale-leaders",
        slow_clock_every=0.25,
        partition_every=0.4,
        partition_length=1.0,
        crash_every=1.5,
        slow=0.15,
        reorder=0.05,
        read_every=0.4,
        config=replace(CONFIG, heartbeat_interval=0.15),
    ),
    # Clusters lose all members but one, a new cluster is forced, and old members return.
    Profile(
        name="recovery",
        spare_members=1,
        recover_every=1.2,
        partition_every=1.0,
        partition_length=1.0,
        crash_every=1.0,
        down_time=0.4,
        snapshot_every=0.4,
        slow_storage_every=2.0,
        pause_every=3.0,
        change_members_every=2.0,
        transfer_every=3.0,
        loss=0.04,
        duplicate=0.02,
        slow=0.04,
        reorder=0.05,
        write_every=0.1,
        read_every=0.15,
    ),
    # Leaders send new entries to a quorum first, and that quorum often does not reply in time.
    Profile(
        name="thrifty",
        thrifty=1.0,
        spare_members=2,
        narrow_limits=0.3,
        delay=0.0005,
        slow=0.01,
        slow_delay=0.1,
        reorder=0.01,
        full=0.01,
        notice_delay=0.3,
        partition_every=0.6,
        partition_length=0.4,
        crash_every=1.0,
        down_time=0.5,
        pause_every=0.6,
        pause_length=0.3,
        write_delay=0.001,
        slow_storage_every=0.8,
        slow_storage_length=0.5,
        slow_write_delay=0.05,
        change_members_every=0.8,
        transfer_every=3.0,
        write_every=0.03,
        read_every=0.1,
    ),
    # Members lose the end of their journals in crashes, but never a majority at the same time.
    Profile(
        name="amnesia",
        spare_members=2,
        established=0.8,
        lossy_storage=0.9,
        torn_writes=0.0,
        crash_every=0.25,
        down_time=0.2,
        reload_every=1.5,
        isolate_leader_every=1.0,
        partition_every=0.6,
        partition_length=0.6,
        slow_clock_every=2.0,
        pause_every=3.0,
        snapshot_every=0.3,
        slow_storage_every=2.0,
        change_members_every=1.0,
        transfer_every=1.0,
        shutdown_every=1.5,
        loss=0.03,
        duplicate=0.04,
        slow=0.06,
        reorder=0.08,
        write_every=0.08,
        read_every=0.2,
    ),
    # Members lose their storage and return under new ids, which replace the old ones.
    Profile(
        name="lost-storages",
        spare_members=2,
        established=0.9,
        lose_storage_every=0.4,
        notice_delay=0.05,
        crash_every=2.0,
        down_time=0.1,
        partition_every=2.0,
        partition_length=0.4,
        shutdown_every=4.0,
        pause_every=4.0,
        snapshot_every=0.5,
        change_members_every=3.0,
        transfer_every=4.0,
        loss=0.01,
        duplicate=0.02,
        slow=0.02,
        reorder=0.05,
        write_every=0.2,
        read_every=0.5,
        config=replace(CONFIG, replacement_timeout=0.1),
    ),
    # Members restart from older images of their storage, under the conditions that
    # `docs/reference/limits.md` requires: the original has stopped, nobody counts its
    # vote any more, the clone is detected before it could vote or follow a leader older than the
    # original's, and enough other members have lost nothing.
    Profile(
        name="clones",
        spare_members=2,
        established=0.9,
        lossy_storage=0.3,
        torn_writes=0.0,
        image_every=0.1,
        clone_every=0.6,
        notice_delay=0.1,
        crash_every=3.0,
        down_time=0.2,
        reload_every=4.0,
        isolate_leader_every=2.0,
        partition_every=4.0,
        partition_length=0.8,
        slow_clock_every=4.0,
        slow_clock_length=3.0,
        pause_every=4.0,
        snapshot_every=0.5,
        slow_storage_every=3.0,
        change_members_every=2.0,
        transfer_every=2.0,
        shutdown_every=3.0,
        loss=0.02,
        duplicate=0.02,
        slow=0.03,
        reorder=0.03,
        write_every=0.08,
        read_every=0.2,
        config=replace(CONFIG, target_size=5),
    ),
    # Many members of different kinds come and go, and the cluster chooses its voters among them.
    Profile(
        name="crowds",
        members=5,
        spare_members=4,
        low_priority=0.7,
        notice_delay=0.02,
        crash_every=0.4,
        down_time=1.2,
        shutdown_every=1.5,
        partition_every=3.0,
        partition_length=0.8,
        change_members_every=6.0,
        transfer_every=4.0,
        loss=0.01,
        duplicate=0.02,
        slow=0.01,
        reorder=0.05,
        write_every=0.4,
        read_every=0.8,
        config=replace(CONFIG, replacement_timeout=0.3, learner_timeout=1.5),
    ),
    # Clients add commands to their members' queues, even without a majority.
    Profile(
        name="queues",
        enqueue_every=0.08,
        lossy_queues=True,
        crash_every=0.4,
        down_time=0.3,
        crash_all=0.1,
        partition_every=0.6,
        snapshot_every=0.2,
        loss=0.1,
        duplicate=0.1,
        slow=0.05,
        reorder=0.1,
        full=0.05,
        write_every=0.1,
    ),
    # Leaders are deposed, stopped or paused before their timers expire.
    Profile(
        name="timers",
        state_timers=True,
        crash_every=0.8,
        down_time=0.3,
        isolate_leader_every=1.0,
        partition_every=1.0,
        partition_length=0.5,
        pause_every=1.0,
        transfer_every=2.0,
        snapshot_every=0.4,
        loss=0.05,
        duplicate=0.05,
        slow=0.03,
        reorder=0.05,
        write_every=0.1,
    ),
    # Members are updated one after the other, and some by mistake to older programs.
    Profile(
        name="rolling-updates",
        spare_members=1,
        update_every=0.7,
        crash_every=1.5,
        down_time=0.4,
        partition_every=2.0,
        isolate_leader_every=2.0,
        transfer_every=2.0,
        snapshot_every=0.4,
        loss=0.01,
        slow=0.01,
        write_every=0.08,
        read_every=0.2,
    ),
)

_BY_NAME: Final = (
    # A succession of leaders with wrong wall clocks, while the state's context has timers running.
    Profile(
        name="context",
        state_context=True,
        crash_every=0.8,
        down_time=0.3,
        isolate_leader_every=1.0,
        pause_every=1.0,
        transfer_every=2.0,
        snapshot_every=0.4,
        clock_jump_every=3.0,
        recover_every=8.0,
        loss=0.05,
        duplicate=0.05,
        reorder=0.05,
        write_every=0.1,
    ),
    # Members are rarely up at the same time, or cannot see each other and compete to lead.
    Profile(
        name="keepers",
        spare_members=1,
        kept=0.85,
        set_keepers_every=3.0,
        delay=0.01,
        keeper_fault_every=0.7,
        duel_every=0.6,
        notice_delay=0.05,
        crash_every=0.8,
        down_time=1.0,
        shutdown_every=2.0,
        reload_every=2.0,
        partition_every=1.0,
        partition_length=0.8,
        isolate_leader_every=1.5,
        slow_clock_every=3.0,
        pause_every=2.0,
        snapshot_every=0.5,
        slow_storage_every=3.0,
        lossy_storage=0.5,
        torn_writes=0.0,
        image_every=0.3,
        clone_every=1.5,
        change_members_every=4.0,
        transfer_every=2.0,
        loss=0.04,
        duplicate=0.04,
        slow=0.04,
        slow_delay=0.8,
        reorder=0.05,
        full=0.01,
        write_every=0.12,
        read_every=0.4,
    ),
    # The votes move from members to keepers, and then constantly to other keepers.
    Profile(
        name="keeper-changes",
        spare_members=1,
        set_keepers_every=0.15,
        keeper_fault_every=1.5,
        duel_every=1.5,
        notice_delay=0.03,
        crash_every=1.0,
        down_time=0.4,
        partition_every=0.8,
        partition_length=0.6,
        isolate_leader_every=0.6,
        slow_clock_every=3.0,
        snapshot_every=0.6,
        slow_storage_every=4.0,
        lossy_storage=0.3,
        torn_writes=0.0,
        change_members_every=2.0,
        transfer_every=2.0,
        loss=0.02,
        duplicate=0.03,
        slow=0.03,
        slow_delay=0.8,
        reorder=0.05,
        write_every=0.2,
        read_every=0.4,
    ),
    # A keeper gets a snapshot while it has a deposed leader's entries. More faults would prevent
    # that: the next leader needs time to commit and to compact its log.
    Profile(
        name="stranded-keepers",
        kept=1.0,
        strand_keeper_every=0.5,
        notice_delay=0.05,
        snapshot_every=0.1,
        write_every=0.1,
        config=replace(CONFIG, trailing_entries=0),
    ),
    # Leaders with different ideas of the keepers' limit refuse and accept the same retried writes.
    Profile(
        name="full-keepers",
        kept=1.0,
        keeper_limit_every=0.15,
        keeper_fault_every=1.5,
        duel_every=1.0,
        notice_delay=0.05,
        crash_every=1.5,
        isolate_leader_every=1.0,
        snapshot_every=0.5,
        transfer_every=1.0,
        loss=0.04,
        duplicate=0.04,
        reorder=0.05,
        write_every=0.05,
        read_every=0.4,
    ),
)
"""These run only by name, because adding one to `_PROFILES` would change each seed's history."""

_CORRUPTION: Final = Profile(
    name="corruption",
    spare_members=2,
    kept=0.25,
    corrupt_every=0.5,
    crash_every=1.5,
    down_time=0.3,
    partition_every=3.0,
    partition_length=0.5,
    pause_every=3.0,
    transfer_every=2.0,
    change_members_every=4.0,
    snapshot_every=0.4,
    notice_delay=0.05,
    loss=0.03,
    duplicate=0.03,
    slow=0.02,
    slow_delay=0.5,
    reorder=0.05,
    write_every=0.15,
    read_every=0.5,
    config=replace(CONFIG, compare_interval=COMPARE_INTERVAL),
)
"""This also runs only by name."""

_EDITS: Final = replace(
    _CORRUPTION,
    name="edits",
    established=1.0,
    kept=0.0,
    corrupt_every=0.0,
    edit_every=0.8,
    enqueue_every=0.7,
    down_time=0.6,
    transfer_every=0.0,
    change_members_every=0.0,
    snapshot_every=2.0,
    write_every=0.25,
    read_every=2.0,
    config=replace(_CORRUPTION.config, target_size=5),
)
"""Three to five processes have a careless author. This also runs only by name."""

_UPGRADES: Final = replace(
    _CORRUPTION,
    name="upgrades",
    spare_members=1,
    corrupt_every=0.0,
    upgrade_every=0.25,
    partition_every=1.5,
    isolate_leader_every=3.0,
    snapshot_every=1.0,
    write_every=0.3,
)
"""An upgraded library changes what commands do. This also runs only by name."""

_CLEAN_UPGRADES: Final = Profile(
    name="clean-upgrades",
    kept=0.25,
    established=1.0,
    upgrade_every=0.15,
    down_time=0.1,
    notice_delay=0.02,
    write_every=0.1,
    config=_CORRUPTION.config,
)
"""A rolling upgrade of a library under load, without faults. This also runs only by name."""

PROFILES: Final[dict[str, Profile]] = {
    profile.name: profile
    for profile in (*_PROFILES, *_BY_NAME, _CORRUPTION, _EDITS, _UPGRADES, _CLEAN_UPGRADES)
}
"""All predefined profiles by name."""


def profile_of(seed: int) -> Profile:
    """Return a seed's default profile, cycling through those without keepers or a context.

    :raises InvalidConfig: `seed` is not a whole number
    """
    check_type("seed", seed, int, "a whole number")
    return _PROFILES[seed % len(_PROFILES)]
