"""A simulated member: the real driver and algorithm, on virtual time. It can pause and crash."""

from collections.abc import Callable, Sequence
from functools import partial
from math import inf, nan
from random import Random
from typing import Any, Final, Protocol, cast

from msgspec.structs import replace

from wraft.core import Config, NodeId
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.effects import Input, Output, Proposed
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._driver import control, inbound
from wraft.core._driver.assembly import Member, Ports
from wraft.core._driver.driver import Driver
from wraft.core._driver.health import StateHealth
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.requests.reads import StateCopy
from wraft.core._driver.trust import Trust
from wraft.core._journal.records import restore
from wraft.core._state_machine.observers import Observers
from wraft.core._state_machine.sessions import MAX_CLIENTS
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.errors import RaftError, StateFailed
from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._offline_storage import OfflineStorage, count_start
from wraft.testing._simulation.background import SimulatedRunner
from wraft.testing._simulation.ledgers import Append, Ledger
from wraft.testing._simulation.libraries import ORIGINAL, LibraryLedger, LibraryMachine
from wraft.testing._simulation.profiles import Profile
from wraft.testing._simulation.schedule import EPOCH, RandomEvents, Schedule, random_delay
from wraft.testing._simulation.storage import Done, SimulatedQueueStorage, SimulatedStorage

_WALL_CLOCK_ERRORS: Final = (0.0, 0.0, 0.0, 0.3, -0.3, 5.0, -5.0, 1e8, -1e8, -inf, inf, nan)
"""In seconds."""


class ClusterHooks(Protocol):
    """The interface through which a member reaches its simulated cluster."""

    def send(self, sender: NodeId, to: NodeId, payload: bytes) -> bool:
        """See `Transport.send`."""
        ...

    def stepped(self, raft: Raft, inputs: Sequence[Input], output: Output) -> None:
        """A member has taken a step. Nothing in `output` has been executed yet."""
        ...

    def pumped(self, name: NodeId) -> None:
        """A member has handled all its inputs. Its deadline may have changed."""
        ...

    def applied(self, name: NodeId, command: Append, position: int) -> None:
        """A member has applied a command."""
        ...

    def record(self, event: str, *details: object) -> None:
        """Count an event, and write it to the trace."""
        ...


class ObservedRaft(Raft):
    """Reports every step."""

    hooks: ClusterHooks

    def step(self, now: float, inputs: Sequence[Input], time: int = 0) -> Output:
        output = super().step(now, inputs, time)
        self.hooks.stepped(self, inputs, output)
        return output


class ObservedProposals(Proposals):
    """Reports every retried proposal."""

    hooks: ClusterHooks

    def retry_all(self, now: float) -> list[Proposed]:
        return self._report(super().retry_all(now))

    def due(self, now: float) -> list[Proposed]:
        return self._report(super().due(now))

    def _report(self, repeated: list[Proposed]) -> list[Proposed]:
        for proposed in repeated:
            self.hooks.record("proposed again", self.client, proposed.request)
        return repeated


class PausableDriver(Driver):
    """Buffers its inputs while paused, and handles them in one step when it resumes."""

    paused = False
    _ticked = False

    def resume(self) -> None:
        self.paused = False
        self.pump(tick=self._ticked)

    def pump(self, *, tick: bool = False) -> None:
        if self.paused:
            self._ticked = self._ticked or tick
        else:
            self._ticked = False
            super().pump(tick=tick)


class MemberClock:
    """One member's monotonic clock."""

    __slots__ = ("_offset", "_schedule")

    def __init__(self, schedule: Schedule) -> None:
        self._schedule = schedule
        self._offset = 0.0

    def now(self) -> float:
        return self._schedule.now + self._offset

    def when(self, time: float) -> float:
        """Return the virtual time at which this clock shows `time`."""
        return time - self._offset

    def jump(self, seconds: float) -> None:
        self._offset += seconds


class SimulatedMember:
    """A member across all its restarts. `driver` is None while it is stopped."""

    def __init__(
        self,
        node_id: NodeId,
        config: Config,
        *,
        storage: SimulatedStorage,
        clock: MemberClock,
        hooks: ClusterHooks,
        rng: Random,
    ) -> None:
        self.node_id = node_id
        self.config = config
        self.storage = storage
        self.clock = clock
        self.incarnation = 0
        """The number of times it has started."""
        self.driver: PausableDriver | None = None
        self.program: type[Ledger] = Ledger
        """The State class to use at the next start."""
        self.library = ORIGINAL
        """The library that a `LibraryLedger` calls after the next start."""
        self.last_served = 0, ORIGINAL
        """The latest term in which it has decided what commands do, and its library then."""
        self._running_library = ORIGINAL
        self.max_clients = MAX_CLIENTS
        """How many client sessions it stores: the same for all members of a cluster."""
        self.counts_starts = False
        """Its journal counts starts, as with a transport that detects clones."""
        self.background: SimulatedRunner | None = None
        self.undetected_clone = False
        """Whether it runs from a cloned journal without knowing it."""
        self.queue_storage = SimulatedQueueStorage()
        """Its queued commands, which survive restarts."""
        self.lost_commands: set[int] = set()
        """The names of pending commands that a lossy `queue_storage` has lost."""
        self.queue: DurableQueue | None = None
        self.on_queue_result: Callable[[int, Any], None] = lambda _name, _result: None
        """Called with the name of a queued command, and its result or error."""
        self._hooks = hooks
        self._rng = rng
        self._completed: list[Callable[[], None]] = []
        """Callbacks of the writes that completed while the member was paused."""
        self._machine = StateMachine(Ledger())

    @property
    def ledger(self) -> Ledger:
        """The state of the release that applies the commands."""
        return cast("Ledger", self._machine.programs.active.state)

    @property
    def own_ledger(self) -> Ledger:
        """The state of the program that it was started with, which may be a newer release."""
        return cast("Ledger", self._machine.state)

    @property
    def raft(self) -> Raft | None:
        """The member's consensus state; None while it is stopped."""
        return None if self.driver is None else self.driver.raft

    @property
    def running(self) -> bool:
        """Whether it has started, and has not stopped because of an error or its removal."""
        return self.driver is not None and self.driver.error is None

    @property
    def paused(self) -> bool:
        return self.driver is not None and self.driver.paused

    @property
    def deadline(self) -> float:
        return inf if self.driver is None else self.driver.deadline

    @property
    def expired_sessions(self) -> bool:
        """Whether it had more clients than it stores sessions."""
        return self._machine.sessions.horizon > 0

    def may_stop(self, error: str) -> bool:
        """Whether this error is an expected reason to stop: a full storage, or removal."""
        raft = self.raft
        return (self.storage.full and error.startswith("the storage refused a write")) or (
            raft is not None and raft.removed and "was removed from the cluster" in error
        )

    # --- start and stop ---------------------------------------------------------------------------

    def start(self) -> Raft:
        """Start from the journal. The member does nothing before the first `tick`.

        :raises InvariantViolated: the restored state is not the durable one
        """
        storage = self.storage
        restored = restore(storage.load(), self.node_id)
        if restored.torn:
            storage.drop_last()
        self._compare(restored)
        if self.counts_starts:
            offline = OfflineStorage(storage.load, storage.store, storage.drop_last)
            count_start(offline, restored, f"{self._rng.getrandbits(64):016x}")
        self.incarnation += 1
        self._running_library = self.library
        has_library = self.program is LibraryLedger
        new_machine = partial(LibraryMachine, self.library) if has_library else StateMachine
        self._machine = new_machine(
            self.program(),
            observers=Observers(on_applied=partial(self._hooks.applied, self.node_id)),
            is_lazy=not self.config.switch_immediately,
            max_clients=self.max_clients,
        )
        release = self._machine.programs.releases.pinned
        raft = ObservedRaft(
            self.config, restored, rng=self._rng, now=self.clock.now(), release=release
        )
        raft.hooks = self._hooks
        trust = Trust(raft, self._machine, StateHealth())
        self.queue = self._new_queue(trust)
        wrong_by = Random(f"{self.node_id} {self.clock.now()}").choice(_WALL_CLOCK_ERRORS)
        member = Member(
            restored=restored,
            raft=raft,
            machine=self._machine,
            trust=trust,
            proposals=self._new_proposals(),
            queue=self.queue,
        )
        ports = Ports(
            storage=_StorageOfIncarnation(self),
            send=partial(self._hooks.send, self.node_id),
            clock=self.clock.now,
            wall_clock=lambda: EPOCH + wrong_by + self.clock.now(),
            pumped=self._pumped,
            background=self.background,
        )
        self.driver = PausableDriver(member, ports)
        return raft

    def _pumped(self) -> None:
        if self.driver is not None and self.driver.health.vouches:
            self.last_served = self.driver.raft.term, self._running_library
        self._hooks.pumped(self.node_id)

    def stop(self, *, loses_records: bool = False) -> None:
        """Stop without warning, as a crash does.

        :param loses_records: the storage also loses durable records; see `SimulatedStorage.crash`
        """
        self.driver = None
        if self.background is not None:
            self.background.cancel()
        self._completed.clear()
        self.storage.crash(loses_records=loses_records)
        if self.queue_storage.lossy and self.queue is not None:
            lost = self.queue_storage.take_back(self.incarnation % 4)
            queued = self.queue.commands
            self.lost_commands.update(queued[key].command.name for key in lost if key in queued)

    def _compare(self, restored: Restored) -> None:
        durable = self.storage.durable
        incarnation = durable.incarnation
        if self.storage.unclean_shutdown:
            incarnation = replace(
                incarnation,
                memory_epoch=incarnation.memory_epoch + 1,
                recovering=True,
            )
        if (
            restored.incarnation != incarnation
            or (restored.term, restored.voted_for) != (durable.term, durable.voted_for)
            or (restored.base_index, restored.entries) != (durable.base_index, durable.entries)
            or restored.snapshot != durable.snapshot
        ):
            raise InvariantViolated(
                "restart", f"{self.node_id} restored something else than its durable state"
            )

    def _new_proposals(self) -> ObservedProposals:
        client = f"{self.node_id}.{self.incarnation}"
        proposals = ObservedProposals(
            self.config,
            client,
            first=self._rng.getrandbits(47),
            sender=self.node_id,
            converter=self._machine.programs.own.converter,
        )
        proposals.hooks = self._hooks
        return proposals

    def _new_queue(self, trust: Trust) -> DurableQueue:
        client = f"{self.node_id}.{self.incarnation}.queue"
        first = Random(client).getrandbits(47)
        queue = DurableQueue(
            self.queue_storage,
            self._machine,
            trust,
            self.config,
            client=client,
            first=first,
            sender=self.node_id,
        )
        for item in queue.commands.values():
            item.done = partial(self.on_queue_result, item.command.name)
        return queue

    def when_complete(self, incarnation: int, done: Done, error: Exception | None) -> None:
        """Report a completed write to the incarnation that issued it, unless that has stopped."""
        if self.incarnation != incarnation or self.driver is None:
            return
        if self.paused:
            self._completed.append(partial(done, error))
        else:
            done(error)

    # --- inputs -----------------------------------------------------------------------------------

    def deliver(self, sender: NodeId, payload: bytes) -> None:
        if self.driver is not None:
            inbound.deliver(self.driver, sender, payload)

    def put(self, item: Input) -> None:
        if self.driver is not None:
            self.driver.put(item)

    def tick(self) -> None:
        if self.driver is not None:
            self.driver.tick()

    def take_snapshot(self) -> None:
        if self.driver is not None and not control.start_snapshot(self.driver):
            control.request_snapshot(self.driver)

    def submit(self, name: int, done: Callable[[Outcome | RaftError], None]) -> None:
        """Propose to append `name` to the ledger. The member must be running."""
        assert self.driver is not None
        command = self.own_ledger.command(name)
        data = self._machine.codec.encode_command(command)
        try:
            self.driver.submit(data, self.config.propose_timeout, done)
        except StateFailed as error:
            done(error)

    def enqueue(self, name: int) -> None:
        """Append `name` to the ledger through the queue. The member must be running."""
        assert self.driver is not None
        assert self.queue is not None
        self.queue.add(self.own_ledger.command(name), partial(self.on_queue_result, name))
        self.driver.propose_queued()

    def read(self, done: Callable[[RaftError | None], None]) -> None:
        """Ask for a linearizable read. `done` finds the result in `ledger`.

        The member must be running.
        """

        def on_copy(copy: StateCopy) -> None:
            machine, self._machine = self._machine, copy.machine
            try:
                self._hooks.record("read from a copy", self.node_id)
                done(None)
            finally:
                self._machine = machine

        assert self.driver is not None
        try:
            self.driver.read(self.config.propose_timeout, done, on_copy)
        except StateFailed as error:
            done(error)

    def position(self, outcome: Outcome) -> int:
        """Decode the result of a command: its position in the ledger."""
        return int(self._machine.codec.decode_outcome(outcome))

    def pause(self) -> None:
        if self.driver is not None:
            self.driver.paused = True

    def resume(self) -> None:
        """Resume, and handle the inputs and completed writes that arrived during the pause."""
        if self.driver is not None and self.driver.paused:
            self.driver.resume()
            completed = self._completed.copy()
            self._completed.clear()
            for done in completed:
                done()


class _StorageOfIncarnation:
    """One incarnation's view of the storage. Later incarnations do not get its callbacks."""

    def __init__(self, member: SimulatedMember) -> None:
        self._member = member
        self._incarnation = member.incarnation

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:
        self._member.storage.append(record, self._completion(done), sync=sync)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self._member.storage.checkpoint(record, self._completion(done))

    def _completion(self, done: Done) -> Done:
        return partial(self._member.when_complete, self._incarnation, done)


class MemberTimer:
    """Calls `tick` of one member at its deadline."""

    __slots__ = ("_events", "_member", "_profile", "_schedule", "rng", "time")

    def __init__(
        self, member: SimulatedMember, schedule: Schedule, profile: Profile, events: RandomEvents
    ) -> None:
        self.time = inf
        """When the timer fires, in virtual time, or `inf` if it is not set."""
        self.rng = events.rng(f"timers.{member.node_id}")
        self._member = member
        self._schedule = schedule
        self._profile = profile
        self._events = events

    def update(self) -> None:
        """Reschedule the timer if the member's deadline has moved earlier."""
        due = self._member.clock.when(self._member.deadline)
        if due < self.time:
            self._set(due)

    def _set(self, due: float) -> None:
        time = due + random_delay(self.rng, self._profile.timer_late)
        throttled = self.rng.random() < self._profile.timer_throttled
        if throttled and self._events.active and self._events.occurs("throttled"):
            time = float(int(time) + 1)
        self.time = max(time, self._schedule.now)
        self._schedule.at(self.time, self._fire, self._member.incarnation, self.time)

    def _fire(self, incarnation: int, time: float) -> None:
        member = self._member
        if member.incarnation != incarnation or member.raft is None or self.time != time:
            return
        if member.paused:
            self.time = -inf  # The member takes a step when it resumes, and sets the timer then.
            member.tick()
            return
        self.time = inf
        early = self.rng.random() < self._profile.timer_early
        if early or member.clock.now() >= member.deadline:
            member.tick()
        self.update()
