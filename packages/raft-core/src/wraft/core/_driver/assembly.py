"""Builds the parts of a driver. Each part gets only those that were built before it."""

from collections.abc import Callable
from functools import partial
from typing import Protocol

from msgspec import Struct

from wraft.core._config import Advice
from wraft.core._consensus.effects import Checkpoint, Input, Write
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._driver.agreement.digests import Digests
from wraft.core._driver.agreement.findings import CorruptState, Findings
from wraft.core._driver.agreement.marks import Marks
from wraft.core._driver.agreement.recorded import RecordedDigest
from wraft.core._driver.agreement.repair import Repair
from wraft.core._driver.agreement.replay import ReplayCheck
from wraft.core._driver.agreement.rounds import Rounds
from wraft.core._driver.clock.clock_check import ClockCheck
from wraft.core._driver.clock.log_clock import LogClock
from wraft.core._driver.clock.set_back import TimeSetBack
from wraft.core._driver.logs.activity_log import ActivityLog
from wraft.core._driver.logs.audit import Audit
from wraft.core._driver.peers.datagrams import OnDatagram
from wraft.core._driver.peers.peers import NeededPeers, Peers
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.requests.requests import Requests
from wraft.core._driver.requests.results import Results
from wraft.core._driver.requests.unconfirmed_reads import UnconfirmedReads
from wraft.core._driver.state.apply import Applier
from wraft.core._driver.state.background import Background, BackgroundRunner
from wraft.core._driver.state.keeper_limit import KeeperLimit
from wraft.core._driver.state.local_checks import LocalChecks
from wraft.core._driver.state.quota import QuotaAlarm
from wraft.core._driver.state.rollback_cost import RollbackCost
from wraft.core._driver.state.snapshots import Snapshots
from wraft.core._driver.timer_queue import TimerQueue
from wraft.core._driver.trust import Trust
from wraft.core._journal.writer import JournalWriter, LoadedStorage
from wraft.core._state_machine import StateMachine
from wraft.core._types import NodeId


class Member(Struct, frozen=True, kw_only=True):
    """What the caller of a driver creates, because it chooses their names and random numbers."""

    restored: Restored
    """The contents of the journal, from which `raft` was created."""
    raft: Raft
    machine: StateMachine
    trust: Trust
    proposals: Proposals
    queue: DurableQueue


class Ports(Struct, frozen=True, kw_only=True):
    """How a driver reaches the world."""

    storage: LoadedStorage
    send: Callable[[NodeId, bytes], bool]
    """`Transport.send`."""
    clock: Callable[[], float]
    """A monotonic clock, in seconds."""
    pumped: Callable[[], None]
    """Called after each run of the pump, when `deadline`, `error` and `raft` may have changed."""
    wall_clock: Callable[[], float] = lambda: 0.0
    """Returns seconds since 1970."""
    ask_reference: Callable[[], None] | None = None
    """See `ClockCheck`."""
    on_datagram: OnDatagram = lambda _sender, _data: None
    on_needed_peers: Callable[[NeededPeers], None] | None = None
    """See `Peers`."""
    keep_corrupt: Callable[[CorruptState], None] = lambda _state: None
    """See `Node`."""
    current_thread: Callable[[], int] = lambda: 0
    """Identifies the calling thread."""
    on_other_thread: Callable[[str], None] = lambda _callback: None
    """Gets the name of a callback that the storage or the transport has called from another thread,
    and that the driver has therefore ignored."""
    advice: Advice = Advice()
    background: BackgroundRunner | None = None


class Pump(Protocol):
    """What the parts need from the `Driver` that builds them."""

    error: str | None

    def enqueue(self, item: Input) -> None:
        """Add an input for the next step."""

    def tick(self) -> None:
        """Run the timers that are due, and a step."""

    def leave_routine(self) -> None:
        """Record that more than indexes and counters may have changed."""

    def on_written(self, write: Write | Checkpoint | None, error: Exception | None) -> None:
        """Handle the storage's answer."""

    def keep_alive(self) -> bool:
        """Send a heartbeat if one is due."""
        ...


class Parts:
    """All parts of one driver."""

    def __init__(self, member: Member, ports: Ports, pump: Pump) -> None:
        raft, machine, trust = member.raft, member.machine, member.trust
        clock, put, health = ports.clock, pump.enqueue, trust.health
        self.audit = Audit(raft)
        self.activity = ActivityLog(raft)
        self.journal = JournalWriter(raft.config, member.restored, ports.storage)
        self.peers = Peers(
            raft,
            machine,
            trust,
            send=ports.send,
            clock=clock,
            wall_clock=ports.wall_clock,
            put=put,
            on_datagram=ports.on_datagram,
            on_needed=ports.on_needed_peers,
        )
        self.wall_clocks = ClockCheck(
            raft, machine, self.peers, clock, ports.wall_clock, ask_reference=ports.ask_reference
        )
        self.log_clock = LogClock(raft.config, raft, machine, health, self.wall_clocks)
        self.time_set_back = TimeSetBack(
            raft, self.peers, self.wall_clocks, self.log_clock, clock=clock, put=put
        )
        self.requests = Requests(
            raft, member.proposals, member.queue, ports.advice, self.peers.full
        )
        self.unconfirmed_reads = UnconfirmedReads(raft, machine, trust, self.requests.reads)
        self.results = Results(machine, trust, self.requests, self.unconfirmed_reads, put)
        self._build_state(member, ports, pump)
        self._build_agreement(member, ports, pump)
        self.timers = self._timers()

    def _build_state(self, member: Member, ports: Ports, pump: Pump) -> None:
        raft, machine, trust = member.raft, member.machine, member.trust
        clock, put, compaction = ports.clock, pump.enqueue, self.journal.compaction
        self.background = Background(raft, machine, ports.background, pump.tick)
        self.local_checks = LocalChecks(raft, machine, trust.health, self.background)
        self.snapshots = Snapshots(
            raft,
            machine,
            trust,
            journal=self.journal,
            background=self.background,
            clock=clock,
            put=put,
        )
        self.applier = Applier(
            machine, trust, self.requests, self.results, self.snapshots, compaction, clock, put
        )
        self.keeper_limit = KeeperLimit(raft, machine, trust.health, compaction, clock)
        self.quota = QuotaAlarm(raft, machine.quota, self.keeper_limit)
        machine.observers.on_progress = pump.keep_alive
        machine.observers.run_rollback = RollbackCost(machine, clock).measure

    def _build_agreement(self, member: Member, ports: Ports, pump: Pump) -> None:
        raft, machine, trust, clock = member.raft, member.machine, member.trust, ports.clock
        self.findings = Findings(raft, machine.state)
        self.marks = Marks(raft, machine, trust, clock, pump.enqueue)
        self.digests = Digests(
            raft,
            machine,
            trust,
            findings=self.findings,
            background=self.background,
            local_checks=self.local_checks,
            clock=clock,
        )
        self.recorded = RecordedDigest(
            raft,
            machine,
            trust,
            self.digests,
            restored=member.restored.digest,
            write=partial(self.journal.write_digest, done=partial(pump.on_written, None)),
            advice=ports.advice,
        )
        self.repair = Repair(
            raft,
            machine,
            trust,
            findings=self.findings,
            transfers=self.peers.transfers,
            clock=clock,
            keep=ports.keep_corrupt,
        )
        self.replay = ReplayCheck(raft, trust, self.repair, self.requests, ports.advice)
        self.rounds = Rounds(
            raft,
            machine,
            trust,
            findings=self.findings,
            digests=self.digests,
            recorded=self.recorded,
            repair=self.repair,
            marks=self.marks,
            reads=self.requests.reads,
            transmit=self.peers.outbox.transmit_direct,
            clock=clock,
            on_round=(self.snapshots.on_round, self.unconfirmed_reads.on_round),
        )

    def _timers(self) -> TimerQueue:
        timed = (
            *(self.wall_clocks, self.log_clock, self.rounds, self.local_checks, self.marks),
            *(self.replay, self.keeper_limit, self.unconfirmed_reads),
            # Last, so that no digest is recorded between a snapshot and its checkpoint.
            self.background,
        )
        others = {**self.requests.timers(), **self.peers.timers()}
        return TimerQueue(others | {part: part.due for part in timed})
