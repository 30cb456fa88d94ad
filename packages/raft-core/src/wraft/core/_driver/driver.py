"""A running member, which feeds messages, proposals and reads to the algorithm.

Each new input runs the *pump*, unless it is already running. That is the loop which etcd's
documentation describes for its `Ready`::

    while there are inputs:                   # _run_steps
        out = raft.step(now, inputs)          # _step
        send out.sends                        # _execute; a reply waits until its write is durable
        store out.write
        apply out.install and out.apply
        answer out.answers and out.reads

Where etcd calls `Advance`, a finished write is an input of a later step (`Persisted`). With a
synchronous storage, a single call therefore receives a message, persists it and replies.

Most steps are *routine*: they only replicate commands and confirm reads. Headers, membership
changes, repairs and status observers are handled only around the other steps.

The driver has no event loop. `Node` supplies real time, and the simulator virtual time.
"""

import logging
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from math import inf
from typing import Any, Final, get_args

from msgspec.structs import replace

from wraft.core._config import MAX_PENDING, MAX_PROPOSAL_BYTES, Advice
from wraft.core._consensus import busy
from wraft.core._consensus.configuration import MAX_CONFIGURATION_BYTES, encoded_size
from wraft.core._consensus.effects import (
    Applied,
    Checkpoint,
    Closing,
    Input,
    Output,
    PeersChanged,
    Persisted,
    Proposed,
    Received,
    StepDown,
    Write,
)
from wraft.core._consensus.extensions.amnesia import own_incarnation
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._consensus.log import Restored
from wraft.core._consensus.quorum import is_quorum
from wraft.core._consensus.raft import Raft
from wraft.core._driver.activity_log import ActivityLog
from wraft.core._driver.apply import Applier, known_outcomes, split_forwarded
from wraft.core._driver.audit import Audit
from wraft.core._driver.background import Background, BackgroundRunner
from wraft.core._driver.backup_encoding import take_backup
from wraft.core._driver.clock_check import ClockCheck
from wraft.core._driver.corruption import CorruptionCheck, CorruptState
from wraft.core._driver.datagrams import OnDatagram
from wraft.core._driver.durable_queue import DurableQueue
from wraft.core._driver.health import StateHealth, is_unconfirmed
from wraft.core._driver.keeper_limit import KeeperLimit
from wraft.core._driver.log_clock import LogClock
from wraft.core._driver.marks import Marks
from wraft.core._driver.operations import OperationDone
from wraft.core._driver.peers import NeededPeers, Peers
from wraft.core._driver.proposals import AllDone, Done, Proposals
from wraft.core._driver.quota import QuotaAlarm
from wraft.core._driver.reads import PendingRead, ReadDone
from wraft.core._driver.remote_clients import RemoteClient
from wraft.core._driver.replay import ReplayCheck
from wraft.core._driver.requests import Requests
from wraft.core._driver.results import Results
from wraft.core._driver.rollback_cost import RollbackCost
from wraft.core._driver.snapshots import Snapshots
from wraft.core._driver.timer_queue import TimerQueue
from wraft.core._journal.writer import JournalWriter, LoadedStorage
from wraft.core._state_machine import PROGRESS_COUNT, StateMachine, decode_session_commands
from wraft.core._types import (
    MAX_METADATA_BYTES,
    NOOP,
    Entry,
    Index,
    NodeId,
    RequestId,
    Role,
    name_of,
)
from wraft.core._values import export_json, to_json
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import (
    FAILED,
    OVERLOADED,
    Answer,
    Datagrams,
    DriverMessage,
    Forward,
    MembersChange,
    StateChunk,
    StateRequest,
)
from wraft.core.errors import (
    InvariantBroken,
    MalformedMessage,
    OperationRefused,
    OutcomeUnknown,
    Overloaded,
    RaftError,
    Removed,
    StateFailed,
    Stopped,
    StorageFailed,
    Superseded,
    TransportFailed,
    UnsupportedVersion,
    WrongApp,
)

_log = logging.getLogger("wraft.core")

_NOT_CONFIRMED: Final = "no leader has confirmed the effect of the latest commands yet: try again"

_DRIVER_MESSAGES: Final = frozenset(get_args(DriverMessage))

_MAX_STEPS: Final = 128
"""How many steps the pump runs before it yields until the next tick, which is due immediately.

In a single-member cluster, clients that propose again as soon as they get a result would otherwise
keep the pump running forever and starve the event loop.
"""

_CLOSING_TIMEOUTS: Final = 4

_RUNS_PER_COMMAND: Final = 3
"""A command runs on each copy of the State (`_state_machine.program`)."""

_MAX_SHARED_BATCHES: Final = 64
_MAX_SHARED_BYTES: Final = 4096
"""How many batches of clients may wait to share a step, and the size of each. Beyond that, the step
runs immediately, so a flood cannot fill the inbox, and counts towards its token's time limit.
"""


class Driver:
    """Runs the algorithm for one member.

    Only the algorithm changes `raft`: in `Raft.step`, and in `busy.keep_alive`.
    Any method may run the pump, and so may invoke callbacks before it returns.

    :param health: a new one, which `queue` also reads
    :param restored: the contents of the journal, from which `raft` was created
    :param storage: the member's storage, after `load`
    :param send: `Transport.send`
    :param clock: a monotonic clock, in seconds
    :param wall_clock: returns seconds since 1970
    :param pumped: called after each run of the pump, when `deadline`, `error` and anything in
        `raft` may have changed
    :param on_datagram, on_needed_peers: see `Peers`
    :param keep_corrupt: see `Node`
    :param current_thread: identifies the calling thread
    :param on_other_thread: gets the name of a callback that the storage or the transport has called
        from another thread, and that the driver has therefore ignored
    """

    # For speed, as in `RaftState`.
    __slots__ = (
        "_activity",
        "_applier",
        "_background",
        "_current_thread",
        "_has_other_author",
        "_inbox",
        "_log_clock",
        "_marks",
        "_now",
        "_on_other_thread",
        "_pumped",
        "_pumping",
        "_replay",
        "_results",
        "_snapshots",
        "_thread",
        "_timers",
        "audit",
        "clock",
        "corruption",
        "deadline",
        "error",
        "error_type",
        "health",
        "is_routine",
        "journal",
        "keeper_limit",
        "machine",
        "peers",
        "quota",
        "raft",
        "requests",
        "wall_clocks",
    )  # fmt: skip

    def __init__(
        self,
        raft: Raft,
        machine: StateMachine,
        proposals: Proposals,
        queue: DurableQueue,
        *,
        health: StateHealth,
        restored: Restored,
        storage: LoadedStorage,
        send: Callable[[NodeId, bytes], bool],
        clock: Callable[[], float],
        pumped: Callable[[], None],
        wall_clock: Callable[[], float] = lambda: 0.0,
        on_datagram: OnDatagram = lambda _sender, _data: None,
        on_needed_peers: Callable[[NeededPeers], None] | None = None,
        keep_corrupt: Callable[[CorruptState], None] = lambda _state: None,
        current_thread: Callable[[], int] = lambda: 0,
        on_other_thread: Callable[[str], None] = lambda _callback: None,
        advice: Advice = Advice(),  # noqa: B008 - it is frozen
        background: BackgroundRunner | None = None,
    ) -> None:
        self.deadline = inf
        """Call `tick` no later than this."""
        self.error: str | None = None
        """Why this member has stopped, or None while it is running."""
        self.error_type = ""
        """The class name of that error."""
        self.is_routine = False
        """During `pumped`: whether only indexes and counters changed since the last call."""
        self.clock = clock
        self._inbox: list[Input] = []
        self._has_other_author = False
        """Whether commands may have another effect here than at their leader."""
        self._pumping = False
        self._pumped = pumped
        self._current_thread = current_thread
        self._thread = current_thread()
        self._on_other_thread = on_other_thread
        self._now = 0.0
        """The time of the current step. Reading the clock costs as much as adding a proposal."""

        # The algorithm, and the four parts that execute its output.
        self.raft = raft
        self.peers = Peers(
            raft,
            machine,
            health,
            send=send,
            clock=clock,
            wall_clock=wall_clock,
            put=self._enqueue,
            on_datagram=on_datagram,
            on_needed=on_needed_peers,
        )
        self.journal = JournalWriter(raft.config, restored, storage)
        self.requests = Requests(raft, proposals, queue, advice, self.peers.full)
        self._results = Results(raft, machine, health, self.requests, self._enqueue)
        compaction = self.journal.compaction
        self._applier = Applier(
            machine,
            health,
            self.requests,
            self._results,
            compaction,
            clock,
            put=self._enqueue,
            on_runtime_change=lambda index: self._snapshots.on_runtime_change(index),  # noqa: PLW0108 - it is made below
        )

        # The state, and what watches it.
        self.machine = machine
        self.health = health
        self._background = Background(raft, machine, background, self.tick)
        self._snapshots = Snapshots(
            raft,
            machine,
            self.journal,
            self._background,
            clock=clock,
            why_unconfirmed=self.why_unconfirmed,
            ask_for_round=lambda: self.corruption.ask_for_round(),  # noqa: PLW0108 - it is made below
            put=self._enqueue,
        )
        self.audit = Audit(raft)
        self._activity = ActivityLog(raft)
        self.keeper_limit = KeeperLimit(raft, machine, health, compaction, clock)
        self.quota = QuotaAlarm(raft, machine.quota, self.keeper_limit)
        self.wall_clocks = ClockCheck(raft, machine, self.peers, clock, wall_clock)
        self._log_clock = LogClock(raft.config, raft, machine, health, self.wall_clocks)
        self._marks = Marks(raft, machine, health, clock, self._enqueue)
        self.corruption = CorruptionCheck(
            raft,
            machine,
            health,
            self.peers.transfers,
            self._marks,
            background=self._background,
            transmit=self.peers.outbox.transmit_direct,
            recorded=restored.digest,
            record=partial(self.journal.write_digest, done=partial(self._on_written, None)),
            clock=clock,
            on_corrupt=lambda reason: self.requests.reads.fail_all(lambda: StateFailed(reason)),
            on_evidence=self._review,
            on_round=self._snapshots.on_round,
            keep=keep_corrupt,
            advice=advice,
        )
        self._replay = ReplayCheck(
            raft, machine, health, self.corruption, on_error=self._on_replay_error, advice=advice
        )
        machine.observers.on_progress = self._keep_alive
        machine.observers.run_rollback = RollbackCost(machine, clock).measure

        self._timers = TimerQueue(
            {
                **self.requests.timers(),
                **self.peers.timers(),
                self.wall_clocks: self.wall_clocks.due,
                self._log_clock: self._log_clock.due,
                **self.corruption.timers(),
                self._marks: self._marks.due,
                self._replay: self._replay.due,
                self.keeper_limit: self.keeper_limit.due,
                # Last, so that no digest is recorded between a snapshot and its checkpoint.
                self._background: self._background.due,
            }
        )

    def log_time(self) -> float:
        """Return the time that this member would assign to a command as leader (Unix seconds)."""
        return self._log_clock.stamp(self.clock()) / 1e6

    @property
    def compaction_error(self) -> str | None:
        """Why this member takes no snapshots, or None."""
        return self.machine.unstorable or self.journal.compaction.error

    # --- clients -------------------------------------------------------------------------------

    def submit(self, command: bytes, timeout: float, done: Done) -> RequestId:
        """Propose an encoded command. `done` is called once, possibly before this returns.

        :raises Overloaded, TooLarge, Stopped, StateFailed: nothing was proposed, and `done` is
            not called
        """
        if self.error is not None or self.health.replay_error or self.health.blocked:
            self._require_serving()
        if len(self._inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self.requests.proposals
        if self._pumping:  # The running pump will take it in another step.
            return proposals.add(command, self._now, timeout, done)
        now = self.clock()
        request = proposals.add(command, now, timeout, done)
        if len(proposals.pending) == 1:
            self._pump()
        elif proposals.is_ready():
            self._schedule_step(now)
        return request

    def submit_many(
        self,
        commands: Sequence[bytes],
        timeout: float,
        done: AllDone,
        sender: str = "",
    ) -> range:
        """Propose encoded commands in one entry. Otherwise like `submit`."""
        self._require_serving()
        if len(self._inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self.requests.proposals
        now = self.clock()
        requests = proposals.add_many(commands, now, timeout, done, sender=sender)
        if proposals.is_ready():
            self._pump()
        return requests

    def propose_for(self, client: RemoteClient, batch: Proposed) -> None:
        """Propose a batch for a client that is not a member, unless it was already applied.

        The client must be in `clients`. It gets the outcomes, possibly before this returns.

        :raises Stopped: this member has stopped
        :raises MalformedMessage: the batch names a sender, or has no commands
        :raises StateFailed: this member's replay differed
        """
        self._require_serving()
        _check_client_batch(batch)
        if len(self._inbox) >= MAX_PENDING or len(batch.data) > MAX_PROPOSAL_BYTES:
            client.on_answers([Answer(batch.request, OVERLOADED)])
            return
        try:
            outcomes = known_outcomes(batch.data, self.machine, self.health)
        except UnsupportedVersion as error:
            client.on_answers([_refuse_unreadable(batch.request, error)])
            return
        if outcomes is None:
            self.requests.clients.on_proposed(client, batch)
            self._inbox.append(batch)
            fits = len(self._inbox) < _MAX_SHARED_BATCHES and len(batch.data) <= _MAX_SHARED_BYTES
            if fits and self.requests.clients.is_busy:
                self._schedule_step(self.clock())
            else:
                self._pump()
        else:
            count = self.machine.sessions.command_count
            client.on_applied(batch.request, outcomes, batch.data, count)

    def propose_queued(self) -> None:
        """Propose what was added to the queue, unless an earlier batch is in flight."""
        self._inbox.extend(self.requests.queue.take(self.clock(), self.raft))
        self._pump()

    def forget(self, *requests: RequestId) -> None:
        """Do not call `done` of these proposals. They may still be applied."""
        self.requests.proposals.forget(*requests)

    def read(self, timeout: float, done: ReadDone) -> PendingRead:
        """Call `done(None)` once the state reflects everything acknowledged before this call.

        `done` is called once, possibly before this returns.

        :raises Overloaded: too many reads are pending; `done` is not called
        :raises StateFailed: the state cannot apply an entry, or is corrupt; `done` is not called
        :raises Stopped: the member has stopped; `done` is not called
        """
        if self.error is not None:
            raise Stopped(f"cannot read: {self.error}")
        if reason := self.health.error or self.corruption.refusal:
            raise StateFailed(reason)
        now = self.clock()
        read = self.requests.reads.add(done, now, timeout)
        if len(self.requests.reads) == 1:
            self._pump()
        else:
            self._schedule_step(now)
        return read

    def forget_read(self, read: PendingRead) -> None:
        """Do not call `done` of this read."""
        self.requests.reads.forget(read)

    def request_snapshot(self, *, accept_replay: bool = False) -> None:
        """Compact the journal as soon as possible. See `Admin.take_snapshot`."""
        if accept_replay:
            self.health.heal()
            self.machine.evidence.accept()
        self.journal.compaction.is_requested = True
        self._leave_routine()
        self.tick()

    def start_snapshot(self) -> bool:
        """See `Host.start_snapshot`."""
        if self.error or self.compaction_error or not self._snapshots.start(is_requested=True):
            return False
        self.tick()
        return True

    def why_unconfirmed(self) -> str | None:
        """Return why the state may be wrong, so that it must not replace the log; or None."""
        if reason := self.health.error or self.corruption.refusal:
            return reason
        if is_unconfirmed(self.raft, self.machine):
            return _NOT_CONFIRMED
        return None

    def why_no_snapshot(self) -> str | None:
        """Return why `request_snapshot` has not taken one, or None."""
        is_postponed = self._snapshots.is_postponed
        return self.why_unconfirmed() or (_NOT_CONFIRMED if is_postponed else self.compaction_error)

    def snapshot_of_state(self) -> bytes:
        """Return the state with its sessions and timers. Call it between steps.

        :raises StateFailed: the state lacks entries, or cannot be saved
        """
        if self.health.error is not None:
            raise StateFailed(self.health.error)
        try:
            return self.machine.snapshot()
        except Exception as error:  # `State.snapshot` is the user's code.
            raise StateFailed(self.machine.unstorable or str(error)) from error

    def backup(self) -> bytes:
        """See `Admin.backup`. Call it between steps.

        :raises StateFailed: the state lacks entries, or its replay differed
        """
        if self.health.error is not None:
            raise StateFailed(self.health.error)
        return take_backup(self.raft, self.machine)

    def export_json(self) -> bytes:
        """See `Admin.export_json`."""
        state = self.machine.programs.readable.state
        try:
            return export_json(state, to_json)
        except Exception as error:  # The user's values.
            name = type(state).__name__
            raise StateFailed(f"a state of {name} cannot be converted to JSON: {error}") from error

    def require_running(self) -> None:
        """Check that this member can still accept requests.

        :raises Stopped: the member has stopped (`Removed` if it was removed)
        """
        if self.error is not None:
            kind = Removed if self.raft.removed else Stopped
            raise kind(f"cannot propose: {self.error}")

    def _require_serving(self) -> None:
        self.require_running()
        if self.health.replay_error:  # The results would come from a state that may be wrong.
            raise StateFailed(self.health.replay_error)
        if self.health.blocked and self.raft.configuration.members == {self.raft.node_id}:
            raise StateFailed(self.health.blocked.message)  # Nobody else could apply the command.

    def _schedule_step(self, now: float) -> None:
        """Handle all requests from this iteration of the event loop in a single step."""
        if self.deadline > now and not self._pumping:
            self.deadline = now
            self._pumped()

    # --- operators -----------------------------------------------------------------------------

    def change_members(
        self, change: MembersChange, expected_index: Index, timeout: float, done: OperationDone
    ) -> str:
        """Ask the leader to change the members. Return the name for `Operations.forget`.

        `done` is called once, possibly before this returns.

        :raises OperationRefused: the change is too large for a message; `done` is not called
        :raises Stopped: the member has stopped; likewise
        """
        self.require_running()
        if encoded_size(change.metadata) > MAX_METADATA_BYTES:
            raise OperationRefused(f"metadata is limited to {MAX_METADATA_BYTES} bytes in total")
        if encoded_size(replace(change, metadata=())) > MAX_CONFIGURATION_BYTES:
            raise OperationRefused("the change names too many members: make several smaller ones")
        name, asked = self.requests.operations.change(
            change,
            known=self.raft.configuration.change,
            expected_index=expected_index,
            now=self.clock(),
            timeout=timeout,
            done=done,
        )
        self.put(asked)
        return name

    def transfer_leadership(self, to: NodeId | None, timeout: float, done: OperationDone) -> str:
        """Ask the leader to transfer leadership to `to`, or to any voter if that is None.

        `done`, the result and the errors are as for `change_members`.
        """
        self.require_running()
        leader = self.raft.leader
        name, asked = self.requests.operations.transfer(
            to, leader=leader, now=self.clock(), timeout=timeout, done=done
        )
        if to is not None and to == leader:
            self.requests.operations.forget(name)
            done(to)
        else:
            self.put(asked)
        return name

    def close_term(self) -> None:
        """Whenever this member leads, accept no more commands, and mark the last ones."""
        self._marks.is_closing = True
        if self.raft.leadership is not None:
            self.put(Closing())

    @property
    def is_term_closed(self) -> bool:
        """Whether waiting after `close_term` would confirm nothing more.

        A leader keeps waiting without a majority, which may be about to reconnect.
        """
        raft = self.raft
        if self.health.error:
            return True
        if raft.leadership is None:
            may_elect = is_quorum(raft.configuration, raft.connected | {raft.node_id})
            return not (may_elect and self._marks.awaits_successor)
        return self._marks.is_complete and raft.applied_index == raft.log.last_index

    @property
    def closing_timeout(self) -> float:
        """The seconds to wait for `is_term_closed`. They allow for an election."""
        return _CLOSING_TIMEOUTS * self.raft.config.election_timeout

    def step_down(self) -> bool:
        """If this member is the leader, ask another voter to start an election.

        Returns whether a voter was asked. This is meant for a member that is about to stop, so it
        also persists the commit index and a digest. In other cases, use `transfer_leadership`.
        """
        was_leader = self.raft.role is Role.LEADER
        if self.error is None and not (self._pumping or self._marks.is_complete):
            self._marks.mark_all()
            self._pump()  # Send the mark before the successor is asked to campaign.
        self.put(StepDown())
        if self.error is None and not self._pumping:
            self.corruption.record_before_stop()
        return was_leader and self.raft.role is not Role.LEADER

    # --- peers ---------------------------------------------------------------------------------

    def deliver(self, peer: NodeId, payload: bytes) -> None:
        """Handle a message from `peer`.

        It is dropped if it is unreadable, if its header is rejected, or if the inbox is full.
        """
        if self.error is not None:
            return
        if self._current_thread() != self._thread:
            self._on_other_thread("deliver")
            return
        try:
            header = self.peers.headers.accepted.get(peer)
            if header is None or not payload.startswith(header):
                self._leave_routine()
                self._check_delivery(peer, payload)
                if (header := self.peers.headers.check(peer, payload)) is None:
                    self._pump()
                    return
            message: Any = decode_any_message(payload, len(header))
            if (term := getattr(message, "term", 0)) > self.raft.term:
                self.peers.headers.check_term(peer, term)
        except (MalformedMessage, UnsupportedVersion) as error:
            self._drop(peer, error)
            return
        except (WrongApp, TransportFailed) as error:
            _log.error("member %s stops: %s", self.raft.node_id, error)
            self.halt(error)
            return
        if type(message) in _DRIVER_MESSAGES:
            self._on_driver_message(peer, message)
        elif len(self._inbox) >= MAX_PENDING:
            self.peers.dropped.count += 1
        else:
            if type(message) is Forward:
                message = self._answer_duplicates(peer, message)
            self._inbox.append(Received(peer, message))
            self._pump()

    def _check_delivery(self, peer: object, payload: object) -> None:
        """Diagnose a faulty transport. Only a peer's first message and odd ones get here."""
        if not (isinstance(peer, str) and isinstance(payload, bytes | bytearray)):
            types = f"{type(peer).__name__}, {type(payload).__name__}"
            raise TransportFailed(f"the transport called deliver({types}), not deliver(str, bytes)")
        if peer == self.raft.node_id:
            raise MalformedMessage("the transport names this member itself as the sender")

    def peers_changed(self, peers: Iterable[NodeId]) -> None:
        """Handle a new set of connected peers."""
        if self._current_thread() != self._thread:
            self._on_other_thread("peers_changed")
            return
        connected: frozenset[object] = frozenset(peers)
        if all(isinstance(peer, str) for peer in connected):
            self.put(PeersChanged(frozenset(map(str, connected)) - {self.raft.node_id}))
        else:
            error = TransportFailed(
                "the transport called peers_changed with an id that is not a str"
            )
            _log.error("member %s stops: %s", self.raft.node_id, error)
            self.halt(error)

    def _on_driver_message(self, peer: NodeId, message: DriverMessage) -> None:
        """Handle a message that the algorithm never sees."""
        if isinstance(message, Datagrams):
            self.peers.datagrams.on_datagrams(peer, message, self.clock())
        else:
            self._leave_routine()
            if isinstance(message, StateRequest | StateChunk):
                self.peers.transfers.on_message(peer, message)
            else:
                self.corruption.on_message(peer, message)
        self._pump(tick=self.corruption.copy is not None)

    def send_datagram(self, data: bytes, to: NodeId) -> None:
        """Send data to another member, or to `ALL_MEMBERS` (`_driver.datagrams`)."""
        self.peers.datagrams.send(data, to, self.clock())
        self._pump()

    def _answer_duplicates(self, peer: NodeId, message: Forward) -> Forward:
        """Return the proposals that have not been applied yet, and answer the others."""
        new, answers, errors = split_forwarded(message, self.machine, self.health)
        for request, error in errors.items():
            self._drop(peer, error)
            if self.raft.role is Role.LEADER:
                answers.append(_refuse_unreadable(request, error))
        if answers:
            self._inbox.append(Applied(tuple((peer, answer) for answer in answers)))
        return new

    def _drop(self, peer: NodeId, error: RaftError) -> None:
        self._leave_routine()
        if self.peers.dropped.drop(peer, error) and not self._pumping:
            self._pumped()

    def on_superseded(self) -> None:
        """Halt, and never start from this journal again: another copy of it has been used."""
        if self.error is not None:
            return
        raft = self.raft
        # If this write fails, only a peer can stop the next start.
        incarnation = replace(own_incarnation(raft), superseded=True)
        self.journal.write_incarnation(raft.term, raft.voted_for, incarnation)
        self.requests.queue.on_superseded()
        error = Superseded()
        _log.error("member %s: %s", raft.node_id, error)
        self.halt(error)

    # --- inputs --------------------------------------------------------------------------------

    def put(self, item: Input) -> None:
        """Add an input and run the pump."""
        if self.error is None:
            if isinstance(item, PeersChanged):
                self.peers.on_connected(item.connected)
                self.corruption.on_change(self.clock())
            self._inbox.append(item)
            self._pump()

    def tick(self) -> None:
        """Run the pump. Call this at `deadline`; earlier calls are harmless."""
        self._pump(tick=True)

    def _enqueue(self, item: Input) -> None:
        self._inbox.append(item)

    def on_keeper_limit(self, keeper: NodeId, limit: int, available: int) -> None:
        """See `KeepingTransport.observe_limits`."""
        self.keeper_limit.on_limit(keeper, limit, available)
        self._pump()

    def halt(self, error: RaftError) -> None:
        """Stop this member with `error`. It remains readable.

        Pending reads fail with this error. Pending commands and operations may still take effect,
        so they fail with `OutcomeUnknown`.
        """
        if self.error is not None:
            return
        self.error = str(error)
        self._leave_routine()
        self.error_type = type(error).__name__
        self.deadline = inf
        self._inbox.clear()
        self._background.stop()
        self.peers.outbox.waiting_for_disk.clear()
        self.requests.fail_all(error)
        self.peers.transfers.give_up()
        if not self._pumping:
            self._pumped()

    def _halt_removed(self) -> None:
        raft = self.raft
        _log.warning("member %s was removed from the cluster and stops", raft.node_id)
        name = name_of(raft.node_id)
        successors = [peer for peer in sorted(raft.connected) if name and name_of(peer) == name]
        replaced = f", and {successors[0]} has taken its place" if successors else ""
        self.halt(
            Removed(
                f"this member was removed from the cluster{replaced}; "
                "to rejoin, start it with an empty storage and a new id"
            )
        )

    # --- steps ---------------------------------------------------------------------------------

    def _pump(self, *, tick: bool = False) -> None:
        if self._pumping or self.error is not None:
            return
        self._pumping = True
        try:
            self._run_steps(tick=tick)
        except Superseded:
            self.on_superseded()
        except RaftError as error:
            _log.exception("member %s stops", self.raft.node_id)
            self.halt(error)
        except Exception as error:  # noqa: BLE001 - a bug in this program
            # Continuing in an unknown state could harm the other members.
            _log.exception("member %s stops", self.raft.node_id)
            self.halt(InvariantBroken(f"a bug in this program: {type(error).__name__}: {error}"))
        except BaseException as error:  # Such as Ctrl-C. An entry may be partly applied.
            self._pumping = False  # So that `halt` tells the observers.
            self.halt(Stopped(f"{type(error).__name__} interrupted this member: start it again"))
            raise
        finally:
            self._pumping = False
        if self._timers.deadline < self.deadline and self.error is None:
            self.deadline = self._timers.deadline
        self._pumped()
        if not self.is_routine:
            self.is_routine = not self._needs_attention()

    def _leave_routine(self) -> None:
        """Record that more than indexes and counters may have changed.

        A routine step checks for no other change, and status observers are not called after it.
        """
        self.is_routine = False

    def _needs_attention(self) -> bool:
        """Whether an unusual condition persists that every step must check."""
        return bool(
            self.requests.asked_leader is None
            or self.health.blocked is not None
            or self.journal.compaction.is_requested
            or self.raft.configuration_index != self.audit.index
            or self.corruption.copy is not None
            or self.peers.headers.other_clusters
        )

    def _run_steps(self, *, tick: bool) -> None:
        now = self._now = self.clock()
        if now >= self._timers.deadline:
            self._leave_routine()
            self._timers.run(now, self._enqueue)
            now = self._now = max(now, self.raft.now)  # A digest may have kept this member busy.
        proposals = self.requests.proposals
        steps = 0
        while self.error is None:  # A callback may halt the member.
            inputs = self._inbox
            if self.requests.reads.is_ready:
                inputs.append(self.requests.reads.take(now))
            if proposals.waiting and proposals.is_ready():
                inputs.append(proposals.take(now, self.machine.sessions.command_count))
            if not inputs and (steps or not tick):
                return
            if steps:
                now = self._now = self.clock()
                if steps == _MAX_STEPS:
                    self.deadline = now
                    return
            steps += 1
            self._inbox = []
            self._step(inputs, now)

    def _step(self, inputs: list[Input], now: float) -> None:
        throttle = self.requests.throttle
        # A member that applies nothing would never open the window again.
        if throttle.window and self.raft.leader and self.health.blocked is None:
            inputs = throttle.admit(inputs, now)
            if self.error is not None:
                return  # Rejections run callbacks too.
        if write := self.journal.unreported_write:
            inputs.insert(0, Persisted(write))
            self.journal.unreported_write = 0
        time = self._log_clock.stamp(now)
        if self.wall_clocks.is_holding:
            inputs = self.wall_clocks.admit(inputs)
        out = self.raft.step(now, inputs, time)
        self.deadline = out.deadline
        if self.raft.is_routine and self.is_routine:
            self._execute(out)
        else:
            self._activity.log_step(inputs, out)
            self.wall_clocks.on_step(inputs, now)
            self.peers.full.on_step(inputs)
            self._execute_with_changes(out)

    def _execute(self, out: Output) -> None:
        """Send, store, apply and answer."""
        if out.sends:
            self.peers.outbox.send_when_durable(out.sends)
        if (write := out.write) is not None:
            self.journal.write(write, partial(self._on_written, write))
            if self.error is not None:
                if write.id == 1:  # The first step replays the journal, to make the state readable.
                    self._apply(out)
                return
        if out.answers:
            self._results.on_answers(out.answers)
        if out.apply or out.install is not None:
            self._apply(out)
            if self.keeper_limit.limits:
                self.keeper_limit.on_applied(out, self._now)
        if out.answers:
            self.requests.on_answers(out.answers)
        if out.reads:
            self._results.on_reads(out.reads)
        if self.requests.queue.commands:
            self._inbox += self.requests.queue.take(self._now, self.raft)

    def _execute_with_changes(self, out: Output) -> None:
        """Execute the output of a step in which anything may have changed."""
        raft = self.raft
        self._leave_routine()
        has_new_leader = self.requests.note_leader()
        self.peers.announce_changes(self._now)
        if raft.configuration_index != self.audit.index:
            self.audit.update()
        self.journal.compaction.is_requested |= out.wants_snapshot
        if raft.leadership is None:
            self.health.vouches = False

        self._execute(out)

        if self.error is None and self.corruption.repair():
            self._log_clock.on_applied(self._now)
            self._results.on_state_replaced()
            self.requests.asked_leader = None
            self.health.awaits_storage = True
            self._snapshots.take(is_repaired=True)
        if self.error is None:
            self._review()
        if self.error is None and self.journal.compaction.is_requested:
            self._snapshots.take()
        self.quota.check()
        if out.replies:
            self._inbox += self.requests.operations.on_replies(out.replies, self.clock())
        for peer, message in out.incompatible:
            self.peers.dropped.add_incompatible(peer, message)
        if has_new_leader and self.error is None and raft.leader is not None:
            retries = self.requests.retry_all(raft.leader, self.clock())
            self._inbox += retries
        if self.health.blocked is not None:
            self._fail_stuck_proposals(self.health.blocked.message)
        if raft.removed:
            self._halt_removed()
        if type(out.write) is Checkpoint:  # Encoding it can take as long as the snapshot.
            self._keep_alive()

    # --- applying and storing ------------------------------------------------------------------

    def _apply(self, out: Output) -> None:
        programs = self.machine.programs
        corruption = self.corruption
        entries = out.apply
        needs_review = False
        if out.install is not None:
            needs_review = True
            self._applier.install(out.install)
            corruption.on_installed()
            self._keep_alive()
        if 0 < corruption.stop_at <= self.raft.applied_index:
            needs_review = True
            entries = self._apply_until_digest(out)
        if self.health.blocked is None and self._applier.apply(entries, out.proposers):
            needs_review = True
        if programs.active is not programs.own:
            self._applier.prepare_switch(self.raft)
        if self.health.blocked is not None:
            self._on_state_failed(self.health.blocked.message)
        self._log_clock.on_applied(self._now)
        if needs_review or self._has_other_author:
            self._review()
        if (leadership := self.raft.leadership) is not None:
            if (
                self._marks.deadline == inf
                or self.machine.evidence.failures
                or leadership.is_closing
            ):
                self._marks.on_applied(self._now)
            if not (needs_review and _are_later_noops(out.apply, leadership.term_start)):
                corruption.on_change(self._now)
        compaction, snapshots = self.journal.compaction, self._snapshots
        is_wanted = compaction.is_requested or snapshots.is_postponed
        if (is_wanted or compaction.is_due(self.raft.applied_index)) and self.error is None:
            snapshots.on_due()
        if programs.active.sized is not None:
            self.quota.check()

    def _review(self) -> None:
        """Act on what the marks say about the state. Call this once the state is up to date."""
        had_error = self.health.replay_error
        if self.compaction_error:  # It could wait forever.
            self.health.awaits_storage = False
        self._replay.review(self._now)
        if had_error and not self.health.replay_error:  # Another start would replay the same.
            self.journal.compaction.is_requested = True
            self._leave_routine()
        self._results.review()
        self._marks.review(self._now)
        evidence = self.machine.evidence
        self._has_other_author = not evidence.are_successes_final(self.machine.programs.runtime)
        awaits_mark = self._has_other_author and evidence.changed > evidence.marked
        if awaits_mark != self.health.awaits_mark:
            self.health.awaits_mark = awaits_mark
            self._leave_routine()

    def _on_replay_error(self, error: str) -> None:
        self._leave_routine()
        self.requests.reads.fail_all(lambda: StateFailed(error))
        if self.raft.leadership is not None:  # Nobody else will report their results.
            reason = f"this command may be applied later: {error}"
            self.requests.proposals.fail_all(lambda: OutcomeUnknown(reason))

    def _keep_alive(self) -> bool:
        """Send a heartbeat if one is due. See `Observers.on_progress`."""
        if self.error is not None:  # The state of a stopped member can still be checked or copied.
            return False
        self.machine.observers.applying[PROGRESS_COUNT] += 1
        now = self.clock()
        busy_for, interval = now - self.raft.now, self.raft.config.heartbeat_interval
        if busy_for >= interval:
            self.peers.outbox.send_when_durable(busy.keep_alive(self.raft, now))
        return busy_for * _RUNS_PER_COMMAND >= interval

    def _apply_until_digest(self, out: Output) -> Sequence[Entry]:
        """Apply up to the entry whose digest is needed, and return the rest."""
        index = self.corruption.stop_at
        count = len(out.apply) - (self.raft.applied_index - index)
        self.corruption.stop_at = 0
        self._leave_routine()
        if count < (1 if out.install is None else 0):
            return out.apply
        if self.health.blocked is None:
            self._applier.apply(out.apply[:count], out.proposers)
        self.corruption.on_reached(index)
        return out.apply[count:]

    def _on_state_failed(self, error: str) -> None:
        """Freeze the state until the next start. This member still stores entries and votes."""
        _log.error(
            "member %s applies no more entries, but still stores them and votes: %s",
            self.raft.node_id,
            error,
        )
        self.requests.reads.fail_all(lambda: StateFailed(error))
        # The leader must now send the results of pending proposals.
        self.requests.asked_leader = None
        self._leave_routine()

    def _fail_stuck_proposals(self, error: str) -> None:
        """If no voter can apply the log, there will be no leader until an operator intervenes."""
        raft = self.raft
        if len(self.requests.proposals) and outdated_members(raft) >= raft.configuration.all_voters:
            reason = f"no member can apply the log, so this command may be applied later: {error}"
            self.requests.proposals.fail_all(lambda: OutcomeUnknown(reason))

    def _on_written(self, write: Write | Checkpoint | None, error: Exception | None) -> None:
        if self.error is not None:
            return
        if self._current_thread() != self._thread:
            self._on_other_thread("done")
            return
        if error is not None:
            _log.error("member %s stops: a write was refused: %s", self.raft.node_id, error)
            self.halt(StorageFailed(f"the storage refused a write: {error}"))
            return
        if write is None:  # A digest, which nothing waits for.
            return
        needs_review = False
        if type(write) is Checkpoint:
            self.journal.durable_snapshot_index = write.snapshot.index
            needs_review, self.health.awaits_storage = self.health.awaits_storage, False
            if needs_review:
                self._leave_routine()
        self.peers.outbox.durable_write = write.id
        if self.peers.outbox.waiting_for_disk:
            self.peers.outbox.send_waiting()
        if needs_review or self.raft.awaits_write():
            self.journal.unreported_write = 0
            self._inbox.append(Persisted(write.id))
            self._pump()
        else:
            self.journal.unreported_write = write.id


def _are_later_noops(entries: Sequence[Entry], term_start: Index) -> bool:
    """Whether these are only this leader's marks, which give no reason to compare again."""
    return all(entry.kind == NOOP and entry.index > term_start for entry in entries)


def _refuse_unreadable(request: RequestId, error: UnsupportedVersion) -> Answer:
    return Answer(request, FAILED, f"not applied: {error!s:.1000}".encode())


def _check_client_batch(proposed: Proposed) -> None:
    try:
        batch = decode_session_commands(proposed.data)
    except UnsupportedVersion:
        return  # The caller rejects it for that reason.
    if batch.sender or batch.is_owner:
        raise MalformedMessage("a client that is not a member cannot name a sender")
    if not batch.commands:  # It could fire timers early.
        raise MalformedMessage("a client's batch must have a command")
