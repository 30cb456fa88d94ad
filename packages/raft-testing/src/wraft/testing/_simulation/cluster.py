"""The members of a simulated cluster with their network, storages, clocks and invariants."""

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from functools import partial
from math import inf
from random import Random
from string import ascii_lowercase
from typing import Final

from msgspec.structs import replace

from wraft.core import Config, NodeId, Role, is_keeper, name_of
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import (
    ApplyFailed,
    Input,
    Output,
    PeersChanged,
    Persisted,
    Received,
)
from wraft.core._consensus.raft import Raft
from wraft.core._driver.view import view_of
from wraft.core._journal.records import BOOTSTRAP_TERM, bootstrap_record, first_record
from wraft.core._keeper import KeeperReply
from wraft.core._release.catalog import releases_of
from wraft.core._types import CONFIGURATION, KEEPER_PREFIX, Entry, generation_of
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import (
    AppendEntries,
    DigestVerdict,
    DriverMessage,
    FetchReply,
    Header,
)
from wraft.core._wire.records import Step, encode_record
from wraft.core.errors import InvariantBroken, JournalDamaged, Superseded
from wraft.testing._invariants import Invariants
from wraft.testing._invariants.base import Durable, InvariantViolated, MemberView
from wraft.testing._invariants.clients import ClientHistory
from wraft.testing._simulation.background import SimulatedRunner
from wraft.testing._simulation.keeper import SimulatedKeeper
from wraft.testing._simulation.ledgers import (
    Append,
    ContextLedger,
    StainedLedger,
    TimedLedger,
    TimerInvariant,
)
from wraft.testing._simulation.libraries import FIRST_KEY, LibraryLedger
from wraft.testing._simulation.losses import CloneDetection, IntactQuorum
from wraft.testing._simulation.member import MemberClock, MemberTimer, SimulatedMember
from wraft.testing._simulation.network import Network
from wraft.testing._simulation.profiles import NARROW_LIMITS, SLOW_CLOCK, THRIFTY_DELAY, Profile
from wraft.testing._simulation.programs import FirstProgram, check_payments, save_releases
from wraft.testing._simulation.schedule import RandomEvents, Schedule, random_delay
from wraft.testing._simulation.storage import SimulatedStorage

_CLUSTER: Final = "c"
"""The id of a cluster that starts with a configuration in its journals."""


class SimulatedCluster:
    """A cluster on virtual time. All randomness derives from the seed and the profile's name.

    :param trace: called with a line for every event
    :param only: names of the random events that may occur; None: all
    """

    def __init__(
        self,
        seed: int,
        profile: Profile,
        *,
        trace: Callable[[str], None] | None = None,
        only: Collection[str] | None = None,
    ) -> None:
        rng = Random(f"{seed} {profile.name}")
        self.profile = profile
        self.schedule = Schedule()
        self.events = RandomEvents(
            seed, self.schedule, only=only, on_event=lambda name: self.trace("event", name)
        )
        self.counts: Counter[str] = Counter()
        """How often each event has occurred."""
        self.corrupted: set[NodeId] = set()
        """The members whose states a fault has modified, or an upgrade may have."""
        self.steps = 0
        """The total number of steps that the members have taken."""
        self.members: dict[NodeId, SimulatedMember] = {}
        self.keepers: dict[NodeId, SimulatedKeeper] = {}
        self.retired: set[NodeId] = set()
        """Members and keepers that never start again."""
        self.violation: InvariantViolated | None = None
        """The first violation. It is raised later, because the driver would otherwise catch it."""
        self.histories = [ClientHistory()]
        """What clients have seen, by generation."""
        self._trace = trace
        self._running: dict[NodeId, MemberView] = {}
        self._durable: dict[NodeId, Durable] = {}
        self._timers: dict[NodeId, MemberTimer] = {}
        self.invariants = Invariants(self._running, self._durable)
        may_differ = profile.corrupt_every or profile.upgrade_every
        self.invariants.state_machine_safety.compares_snapshots = not may_differ
        self.intact_quorum = IntactQuorum(self.members, self.retired, self.keepers)
        self.clone_detection = CloneDetection(self.members, self.record)
        self.timer_invariant = TimerInvariant()
        self.network = Network(
            self.schedule,
            profile,
            self.events,
            deliver=self._deliver,
            peers_changed=self._peers_changed,
            is_paused=lambda name: name in self.members and self.members[name].paused,
            ask=lambda name, *request: self.keepers[name].deliver(*request),
        )
        self.config = profile.config
        if rng.random() < profile.narrow_limits:
            self.config = replace(self.config, **NARROW_LIMITS)
        if self.events.rng("thrifty").random() < profile.thrifty:
            self.config = replace(self.config, thrifty_delay=THRIFTY_DELAY)
        self._few_sessions = rng.random() < profile.few_sessions
        self._create_members(rng)

    def _create_members(self, rng: Random) -> None:
        """Create the members, bootstrap the cluster, and schedule each member's first start."""
        profile = self.profile
        for _ in range(profile.members + rng.randint(0, profile.spare_members)):
            self._add_member()
        names = list(self.members)
        established = rng.random() < profile.established
        voters = names[: profile.config.target_size if established else 1]
        count = rng.choice([1, 3, 3]) if profile.kept and rng.random() < profile.kept else 0
        self._bootstrap(voters, [self.add_keeper() for _ in range(count)])
        for name in names:
            delay = rng.random() * (0.1 if name in voters else 1.5)
            self.schedule.at(delay, self.start, name)

    def _bootstrap(self, voters: Sequence[NodeId], keepers: Sequence[NodeId]) -> None:
        """Store the initial configuration. Keepers, if any, vote instead of `voters`."""
        release = releases_of(self.members[voters[0]].program).own
        empty = Configuration(cluster=_CLUSTER, release=release)
        configuration = empty.with_members(keepers or voters, voters)
        data = encode_configuration(configuration)
        entry = Entry(1, BOOTSTRAP_TERM, CONFIGURATION, data)
        record = encode_record(Step(2, BOOTSTRAP_TERM, None, 0, (entry,)))
        is_alone = len(configuration.members) == 1
        for name in voters:
            self.members[name].storage.store(
                bootstrap_record(name, _CLUSTER, release=release) if is_alone else record
            )
        request = AppendEntries(BOOTSTRAP_TERM, 0, 0, 0, (entry,))
        for name in keepers:
            self.keepers[name].answer(voters[0], Header(_CLUSTER), request)

    # --- keepers ----------------------------------------------------------------------------------

    def add_keeper(self) -> NodeId:
        """Start a keeper with empty storage, and return its id."""
        name = f"{KEEPER_PREFIX}{len(self.keepers)}"
        rng = self.events.rng(name)
        self.keepers[name] = SimulatedKeeper(
            name,
            self.schedule,
            self.profile,
            rng,
            answered=self._answered,
            removed=self._delete_copy,
        )
        self._durable[name] = self.keepers[name].durable
        self.start_keeper(name)
        return name

    def start_keeper(self, name: NodeId) -> None:
        """Start a keeper, unless it is running or retired."""
        keeper = self.keepers[name]
        if not keeper.running and name not in self.retired:
            self.trace("start", name)
            keeper.start()
            self.network.start(name, keeper.incarnation)

    def crash_keeper(self, name: NodeId) -> None:
        if self.keepers[name].running:
            self.network.stop(name)
            self.keepers[name].stop()

    def _delete_copy(self, name: NodeId) -> None:
        self.record("keeper deleted its copy", name)
        self.crash_keeper(name)
        self.retired.add(name)

    def _answered(self, keeper: SimulatedKeeper, to: NodeId, reply: KeeperReply) -> None:
        self.trace("send", keeper.node_id, to, reply)
        if isinstance(reply, FetchReply):
            self.counts["fetched entries"] += len(reply.entries)
            if reply.chunk is not None:
                self.counts["fetched chunks"] += 1
        commit_index = keeper.storage.state.commit_index
        self.check(self.invariants.answered, keeper.durable, commit_index, to, reply)

    # --- members ----------------------------------------------------------------------------------

    def _add_member(self, returning: NodeId | None = None) -> SimulatedMember:
        """Add a stopped member whose journal contains only its id."""
        profile = self.profile
        number = len(self.members)
        name = ascii_lowercase[number] if returning is None else name_of(returning)
        if profile.lose_storage_every or profile.clone_every:
            name = f"{name}-{number:08x}"
        rng = self.events.rng(name)
        member = SimulatedMember(
            name,
            self._config_of(name),
            storage=self._new_storage(name, rng),
            clock=MemberClock(self.schedule),
            hooks=self,
            rng=rng,
        )
        if profile.background_work:
            delays = self.events.rng(f"background.{name}")
            member.background = SimulatedRunner(
                self.schedule, delays, self.counts, profile.background_work
            )
        member.counts_starts = bool(profile.clone_every)
        if profile.changes_programs:
            save_releases()
            member.program = FirstProgram
        elif profile.upgrade_every:
            member.program = LibraryLedger
        elif profile.state_timers:
            member.program = TimedLedger
        elif profile.corrupt_every:
            member.program = StainedLedger
        elif profile.state_context:
            member.program = ContextLedger
        if self._few_sessions:
            member.max_clients = 1
        else:
            # If a session also expired, a command could be applied twice: see `QueueStorage`.
            member.queue_storage.lossy = self.profile.lossy_queues
        self.members[name] = member
        self._durable[name] = member.storage.durable
        self._timers[name] = MemberTimer(member, self.schedule, self.profile, self.events)
        return member

    def _new_storage(self, name: NodeId, rng: Random) -> SimulatedStorage:
        profile = self.profile
        crash_rng = Random(rng.random())
        may_tear = rng.random() < profile.torn_writes
        storage = SimulatedStorage(name, self.schedule, crash_rng, may_tear=may_tear)
        if rng.random() < profile.asynchronous_storage:
            storage.delay = partial(_write_delay, storage, profile, Random(rng.random()))
        storage.lossy = bool(profile.lossy_storage) and rng.random() < profile.lossy_storage
        storage.store(first_record(name))
        return storage

    def _config_of(self, name: NodeId) -> Config:
        rng = self.events.rng(f"{name} priority")
        if rng.random() < self.profile.low_priority:
            return replace(self.config, voter_priority=rng.choice([0, 1]))
        return self.config

    def add_new_member(self, delay: float, *, returning: NodeId | None = None) -> None:
        """Start a brand-new member in `delay` seconds.

        :param returning: a member that lost its storage, whose name the new member reuses
        """
        self.schedule.after(delay, self.start, self._add_member(returning).node_id)

    def start(self, name: NodeId) -> None:
        """Start a member, unless it is running or retired.

        :raises InvariantViolated: its journal changed, or damage went undetected
        """
        member = self.members[name]
        if member.raft is not None or name in self.retired:
            return
        self.trace("start", name)
        self._timers[name].time = inf
        try:
            raft = member.start()
        except JournalDamaged as error:
            if member.storage.flipped is None or member.storage.flipped_name not in str(error):
                raise InvariantViolated("damage", f"{name} does not start: {error}") from error
            self.record("damage found", name)
            return
        if member.storage.flipped is not None:
            raise InvariantViolated("damage", f"{name} starts with a flipped bit")
        assert member.driver is not None
        member.driver.parts.repair.keep = lambda _: self.record("repaired", name)
        self._running[name] = raft
        self.invariants.started(raft, member.storage.durable)
        self.network.start(name, member.incarnation)
        if self.profile.clone_every:
            self.clone_detection.started(raft)
        member.tick()
        self._check_replay(name)

    def crash(self, name: NodeId, *, clean: bool = False) -> None:
        """Stop a member, if it is running.

        :param clean: keep all durable records, even on a lossy storage
        """
        member = self.members[name]
        if member.raft is None:
            return
        self.trace("crash", name)
        self.network.stop(name)
        loses_records = (
            not clean
            and member.storage.lossy
            and self.events.active
            and self.intact_quorum.remains_without(name)
            and self.events.occurs(f"lose-records.{name}.{member.incarnation}")
        )
        self.counts["lost records"] += loses_records
        member.stop(loses_records=loses_records)
        del self._running[name]

    def restart_later(self, name: NodeId, delay: float) -> None:
        """Start a stopped member in `delay` seconds, unless fault injection has ended by then."""
        self.schedule.after(delay, self._restart, name)

    def _restart(self, name: NodeId) -> None:
        if self.events.active:
            self.start(name)

    def pause(self, name: NodeId, seconds: float) -> None:
        """Suspend a member for a while. Its inputs are buffered."""
        member = self.members[name]
        if member.running and not member.paused:
            member.pause()
            self.schedule.after(seconds, self.resume, name, member.incarnation)

    def resume(self, name: NodeId, incarnation: int) -> None:
        """End a pause, unless the member has restarted since."""
        member = self.members[name]
        if member.incarnation == incarnation and member.paused:
            self._timers[name].time = inf
            member.resume()

    def jump_clock(self, name: NodeId, seconds: float) -> None:
        """Move a member's clock forwards."""
        member = self.members[name]
        timer = self._timers[name]
        member.clock.jump(seconds)
        timer.time = inf
        if member.running and not member.paused:
            timer.update()

    def slow_clock(self, name: NodeId, seconds: float) -> None:
        """Simulate a slow clock for a while, by lengthening a started member's election timeout."""
        member = self.members[name]
        assert member.raft is not None
        member.raft.config = replace(member.raft.config, **SLOW_CLOCK)
        self.schedule.after(seconds, setattr, member.raft, "config", member.config)

    # --- inspection -------------------------------------------------------------------------------

    @property
    def now(self) -> float:
        return self.schedule.now

    @property
    def names(self) -> list[NodeId]:
        """All members and keepers."""
        return [*self.members, *self.keepers]

    @property
    def started(self) -> list[NodeId]:
        """The members that are not stopped."""
        return [member.node_id for member in self.members.values() if member.raft is not None]

    @property
    def running(self) -> list[NodeId]:
        """The started members that have neither failed nor been removed."""
        return [member.node_id for member in self.members.values() if member.running]

    @property
    def leaders(self) -> list[NodeId]:
        """The members that believe they are the leader."""
        return [name for name, view in self._running.items() if view.role is Role.LEADER]

    def pick(self, rng: Random) -> NodeId | None:
        """Pick a started member, favouring leaders because faults there expose the most bugs."""
        leaders = self.leaders
        names = leaders if leaders and rng.random() < 0.4 else self.started
        return rng.choice(names) if names else None

    def history_of(self, name: NodeId) -> ClientHistory:
        """Return the client history of a member's generation, or the newest for a new member."""
        raft = self.members[name].raft
        return self.histories[generation_of(raft.term) if raft is not None and raft.term else -1]

    # --- events and violations --------------------------------------------------------------------

    def run_next(self) -> None:
        """Run the next event.

        :raises InvariantViolated: the history broke an invariant
        """
        self.schedule.run_next()
        if self.violation is not None:
            raise self.violation

    def check(self, function: Callable[..., None], *arguments: object) -> None:
        """Call a function, and save any `InvariantViolated` for `run_next` to raise."""
        try:
            function(*arguments)
        except InvariantViolated as violation:
            self.violation = self.violation or violation

    def record(self, event: str, *details: object) -> None:
        """Count an event, and write it to the trace."""
        self.counts[event] += 1
        self.trace(event, *details)

    def trace(self, event: str, *details: object) -> None:
        if self._trace is not None:
            self._trace(f"{self.now:.6f} {event} " + " ".join(map(str, details)))

    # --- what members report (see `ClusterHooks`) ------------------------------------------------

    def send(self, sender: NodeId, to: NodeId, payload: bytes) -> bool:
        sent = self.network.send(sender, to, payload)
        if sent:
            message = decode_any_message(payload)
            if not isinstance(message, DriverMessage):
                self.check(self.invariants.transmitted, self._durable[sender], to, message)
            elif isinstance(message, DigestVerdict):
                self._check_verdict(message)
            if self._trace is not None:
                self.trace("send", sender, to, message)
        return sent

    def _check_verdict(self, verdict: DigestVerdict) -> None:
        if len(verdict.right) > 1:
            self.counts["states agreed"] += 1
        if verdict.corrupt or verdict.tied:
            self.counts["states differed"] += 1
        if verdict.tied:
            self.counts["nobody was right"] += 1
        if (verdict.corrupt or verdict.tied) and not self.corrupted:
            violation = InvariantViolated("no false alarm", f"nobody is corrupt, but {verdict}")
            self.violation = self.violation or violation

    def stepped(self, raft: Raft, inputs: Sequence[Input], output: Output) -> None:
        self.steps += 1
        profile = self.profile
        loses_data = profile.lossy_storage or profile.clone_every or profile.lose_storage_every
        if loses_data or profile.has_keepers:
            self.intact_quorum.observe(raft)
        if self._trace is not None:
            self.trace("step", raft.node_id, _describe_member(raft), *map(_describe_input, inputs))
        self._count(raft, inputs, output)
        self.check(self.invariants.stepped, raft, output)
        self._check_evidence(raft.node_id)  # As the previous step has left it.

    def _check_evidence(self, name: NodeId) -> None:
        try:
            if (driver := self.members[name].driver) is not None:
                driver.machine.evidence.validate()
        except InvariantBroken as error:
            self.violation = self.violation or InvariantViolated("evidence", f"{name}: {error}")

    def _check_replay(self, name: NodeId) -> None:
        driver = self.members[name].driver
        if driver is not None and view_of(driver).comparison.replay_differs:
            self.counts["replay differed"] += 1
            if name not in self.corrupted:
                violation = InvariantViolated("no false alarm", f"{name}: {driver.health.error}")
                self.violation = self.violation or violation

    def _count(self, raft: Raft, inputs: Sequence[Input], output: Output) -> None:
        if self.profile.changes_programs:
            if any(isinstance(item, ApplyFailed) for item in inputs):
                self.counts["outdated member"] += 1
            if raft.role is Role.LEADER and not raft.releases.can_apply:
                self.counts["steps of outdated leaders"] += 1
        if output.role is Role.LEADER:
            self.counts["leaders"] += 1
            if raft.configuration.keepers:
                self._count_kept_leader(raft)
        if raft.idleness.is_idle and raft.role is Role.LEADER:
            self.counts["steps of idle leaders"] += 1
        if output.configuration is not None and raft.role is Role.LEADER:
            # Clients remove members, or choose their roles.
            exchanged = set(output.configuration.demoted) - set(output.configuration.chosen)
            self.counts["exchanged voters"] += len(exchanged)
        if output.install is not None:
            # A member also installs its own snapshot when it starts.
            from_leader = any(isinstance(item, Received | Persisted) for item in inputs)
            if from_leader:
                self.counts["snapshots installed"] += 1

    def _count_kept_leader(self, raft: Raft) -> None:
        if raft.configuration.is_joint:
            self.counts["joint leaders"] += 1
        if raft.node_id not in raft.configuration.members:
            self.counts["non-members that lead"] += 1
        if raft.amnesia.recovering:
            self.counts["recovering leaders"] += 1
        if self.members[raft.node_id].undetected_clone:
            self.counts["clones that lead"] += 1

    def applied(self, name: NodeId, command: Append, position: int) -> None:
        if command.name >= FIRST_KEY:
            return
        self.check(self.history_of(name).applied, name, command.name, position)
        ledger = self.members[name].ledger
        if isinstance(ledger, FirstProgram):
            self.counts[f"applied by release {ledger.number}"] += 1
            self.check(check_payments, name, ledger)
        if command.name < 0:
            self.counts["state timers"] += 1
        if self.profile.state_timers:
            self.check(self.timer_invariant.applied, command.name, self.now)

    def pumped(self, name: NodeId) -> None:
        member = self.members[name]
        driver = member.driver
        assert driver is not None
        if member.undetected_clone and driver.error_type == Superseded.__name__:
            self._replace_clone(name)
        elif driver.error is not None and not member.may_stop(driver.error):
            violation = InvariantViolated("running", f"{name}: {driver.error}")
            self.violation = self.violation or violation
        if driver.health.replay_error and not self.corrupted:
            violation = InvariantViolated("no false alarm", f"{name}: {driver.health.error}")
            self.violation = self.violation or violation
        if driver.raft.removed and self.history_of(name) is not self.histories[-1]:
            self._retire(name, "old member learned of its removal")
        self._timers[name].update()

    def _replace_clone(self, name: NodeId) -> None:
        """Replace a clone that has stopped with a new member of the same name."""
        if name not in self.retired:
            self._retire(name, "clone stopped")
            delay = random_delay(self.events.rng(f"{name} returns"), self.profile.down_time)
            self.add_new_member(delay, returning=name)

    def _retire(self, name: NodeId, event: str) -> None:
        if name not in self.retired:
            self.retired.add(name)
            self.record(event, name)
            self.schedule.after(0.0, self.crash, name)

    # --- what the network reports -----------------------------------------------------------------

    def _deliver(self, receiver: NodeId, sender: NodeId, payload: bytes) -> None:
        member = self.members[receiver]
        rng = self._timers[receiver].rng
        busy = rng.random() < self.profile.busy
        seconds = rng.random() * 0.01
        if busy and self.events.active and self.events.occurs("busy"):
            self.pause(receiver, seconds)
        if member.undetected_clone:
            self.clone_detection.receiving(receiver, payload)
        member.deliver(sender, payload)

    def _peers_changed(self, name: NodeId, peers: frozenset[NodeId]) -> None:
        self.trace("peers", name, sorted(peers))
        if is_keeper(name):
            self.keepers[name].peers_changed(peers)
            return
        self.clone_detection.connected(name, peers.difference(self.keepers))
        self.members[name].put(PeersChanged(peers))


def _write_delay(storage: SimulatedStorage, profile: Profile, rng: Random) -> float:
    if storage.stalled:
        return rng.uniform(1.0, 3.0) * profile.slow_storage_length
    return random_delay(rng, profile.slow_write_delay if storage.slow else profile.write_delay)


def _describe_member(raft: Raft) -> str:
    return (
        f"{raft.role} term {raft.term} vote {raft.voted_for} leader {raft.leader} "
        f"log {raft.log.last_index}/{raft.log.last_term} durable {raft.durable_index} "
        f"commit {raft.commit_index}"
    )


def _describe_input(item: Input) -> str:
    """Describe an input. Sets are sorted, so that the text does not depend on hashes."""
    if isinstance(item, PeersChanged):
        return f"PeersChanged({sorted(item.connected)})"
    return str(item)
