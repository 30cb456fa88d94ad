"""A running member, which feeds messages, proposals and reads to the algorithm.

Each new input runs the *pump*, unless it is already running. The pump takes all queued inputs, runs
one step of the algorithm and executes its output. Inputs that arrive meanwhile go into the next
step. With a synchronous storage, a single call receives a message, persists it and replies.

Most steps are *routine*: they only replicate commands and confirm reads. Headers, membership
changes, repairs and status observers are handled only after the other steps.

The driver has no event loop. ``Node`` supplies real time, and the simulator virtual time.
"""

import logging
from collections.abc import Callable, Sequence
from functools import partial
from math import inf
from typing import Any, Final, NamedTuple, get_args

from msgspec.structs import replace

from wraft.core._config import MAX_PENDING, MAX_PROPOSAL_BYTES, Config
from wraft.core._consensus import busy
from wraft.core._consensus.configuration import MAX_CONFIGURATION_BYTES, encoded_size
from wraft.core._consensus.effects import (
    Applied,
    Checkpoint,
    Input,
    Output,
    PeersChanged,
    Persisted,
    Proposed,
    Received,
    SnapshotTaken,
    StepDown,
    Write,
)
from wraft.core._consensus.extensions.amnesia import own_incarnation
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._consensus.log import Restored
from wraft.core._consensus.membership.bootstrap import awaits_voters
from wraft.core._consensus.raft import Raft
from wraft.core._consensus.state import RaftState
from wraft.core._driver.apply import Applier, known_outcomes, split_forwarded
from wraft.core._driver.audit import Audit
from wraft.core._driver.corruption import CorruptionCheck
from wraft.core._driver.datagrams import DatagramRouter
from wraft.core._driver.dropped_messages import DroppedMessages
from wraft.core._driver.durable_queue import DurableQueue
from wraft.core._driver.health import StateHealth
from wraft.core._driver.log_clock import LogClock
from wraft.core._driver.operations import OperationDone, Operations
from wraft.core._driver.outbox import Outbox
from wraft.core._driver.peer_headers import PeerHeaders
from wraft.core._driver.proposals import AllDone, Done, Proposals
from wraft.core._driver.quota import QuotaAlarm
from wraft.core._driver.reads import PendingRead, PendingReads, ReadDone
from wraft.core._driver.remote_clients import RemoteClient, RemoteClients
from wraft.core._driver.rollback_cost import RollbackCost
from wraft.core._driver.state_copies import StateCopies
from wraft.core._driver.throttle import Throttle
from wraft.core._driver.timer_queue import TimerQueue
from wraft.core._journal.writer import JournalWriter, LoadedStorage
from wraft.core._state_machine.sessions import decode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._state_machine.unstorable import export_json
from wraft.core._types import (
    MAX_METADATA_BYTES,
    Entry,
    Index,
    NodeId,
    RequestId,
    Role,
    Term,
    WriteId,
    name_of,
)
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
    NoLeader,
    NondeterminismError,
    OperationRefused,
    OutcomeUnknown,
    Overloaded,
    RaftError,
    Removed,
    StateFailed,
    Stopped,
    StorageFailed,
    Superseded,
    UnsupportedVersion,
    WrongApp,
)

_log = logging.getLogger("wraft.core")

_DRIVER_MESSAGES: Final = frozenset(get_args(DriverMessage))

_MAX_STEPS: Final = 128
"""How many steps the pump runs before it yields until the next tick, which is due immediately.

In a single-member cluster, clients that propose again as soon as they get a result would otherwise
keep the pump running forever and starve the event loop.
"""

_MAX_SHARED_BATCHES: Final = 64
_MAX_SHARED_BYTES: Final = 4096
"""How many batches of clients may wait to share a step, and the size of each. Beyond that, the step
runs immediately, so a flood cannot fill the inbox, and counts towards its token's time limit.
"""


class Driver:
    """Runs the algorithm for one member. Treat ``raft`` and ``machine`` as read-only.

    Any method may run the pump, and so may invoke callbacks before it returns.

    :param health: a new one, which ``queue`` also reads
    :param restored: the contents of the journal, from which ``raft`` was created
    :param storage: the member's storage, after ``load``
    :param send: ``Transport.send``
    :param clock: a monotonic clock, in seconds
    :param wall_clock: returns seconds since 1970
    :param pumped: called after each run of the pump, when ``deadline``, ``error`` and anything in
        ``raft`` may have changed
    """

    # For speed, as in ``RaftState``.
    __slots__ = (
        "_applier",
        "_asked_leader",
        "_compaction",
        "_config",
        "_inbox",
        "_journal",
        "_log_clock",
        "_needed_peers",
        "_now",
        "_on_needed_peers",
        "_outbox",
        "_proposals",
        "_pumped",
        "_pumping",
        "_reads",
        "_timers",
        "_unreported_write",
        "audit",
        "clients",
        "clock",
        "corruption",
        "datagrams",
        "deadline",
        "dropped",
        "durable_snapshot_index",
        "error",
        "error_type",
        "health",
        "is_routine",
        "machine",
        "operations",
        "peer_headers",
        "queue",
        "quota",
        "raft",
        "state_copies",
        "throttle",
    )  # fmt: skip

    def __init__(
        self,
        config: Config,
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
    ) -> None:
        self.raft = raft
        self.deadline = inf
        """Call ``tick`` no later than this."""
        self.error: str | None = None
        """Why this member has stopped, or None while it is running."""
        self.error_type = ""
        """The class name of that error."""
        self.is_routine = False
        """During ``pumped``: whether only indexes and counters changed since the last call."""
        self._pumping = False
        self.audit = Audit(raft)
        self.dropped = DroppedMessages()
        self.operations = Operations(proposals.client, retry_interval=config.retry_interval)
        self.clock = clock
        self._config = config
        self.machine = machine
        self.health = health
        raft.code.release = machine.programs.releases.pinned
        self._proposals = proposals
        self.queue = queue
        self.clients = RemoteClients()
        self._log_clock = LogClock(config, raft, machine, health, wall_clock)
        self.quota = QuotaAlarm(raft, machine.quota)
        self._journal = JournalWriter(config, restored, storage)
        self._compaction = self._journal.compaction
        self._reads = PendingReads(
            first=raft.rng.getrandbits(47),
            retry_interval=config.retry_interval,
            limit=MAX_PENDING,
        )
        self._inbox: list[Input] = []
        self.throttle = Throttle(self._on_rejected)
        self._applier = Applier(
            machine,
            health,
            proposals,
            queue,
            self.clients,
            self._compaction,
            self.throttle,
            clock,
            self._enqueue,
        )
        machine.hooks.on_progress = self._keep_alive
        machine.hooks.run_rollback = RollbackCost(machine, clock).measure
        self._outbox = Outbox(send, self._enqueue, self.dropped, MAX_PENDING)
        self.peer_headers = PeerHeaders(raft, self.dropped, self._enqueue, self._outbox.transmit)
        self._outbox.header = self.peer_headers.encoded
        self.datagrams = DatagramRouter(raft, self.dropped, self._outbox.transmit_direct)
        self.state_copies = StateCopies(raft, machine, health, self._outbox.transmit_direct, clock)
        self.corruption = CorruptionCheck(
            raft,
            machine,
            health,
            self.state_copies,
            transmit=self._outbox.transmit_direct,
            recorded=restored.digest,
            record=partial(self._journal.write_digest, done=partial(self._on_written, None)),
            clock=clock,
            on_corrupt=lambda reason: self._reads.fail_all(lambda: StateFailed(reason)),
        )
        self._timers = TimerQueue(
            {
                proposals: proposals.due,
                self.throttle: self.throttle.due,
                self.operations: self.operations.due,
                self._reads: self._reads.due,
                self.datagrams: self.datagrams.due,
                self._log_clock: self._log_clock.due,
                self.state_copies: self.state_copies.due,
                self.corruption: self.corruption.due,
                self.corruption.local_checks: self.corruption.local_checks.due,
                queue: lambda now: queue.retry(now, raft),
            }
        )
        self._pumped = pumped
        self._now = 0.0
        """The time of the current step. Reading the clock costs as much as adding a proposal."""
        self._unreported_write: WriteId = 0
        """A durable write that nothing is waiting for, which the next step will report."""
        self.durable_snapshot_index = self._compaction.snapshot_index
        """The last entry in the latest snapshot that the storage has confirmed."""
        self._asked_leader: tuple[NodeId | None, Term] | None = None
        """The leader that has been sent all pending requests."""
        self._needed_peers: NeededPeers | None = None
        self._on_needed_peers: Callable[[NeededPeers], None] | None = None

    def log_time(self) -> float:
        """Return the time that this member would assign to a command as leader (Unix seconds)."""
        return self._log_clock.stamp(self.clock()) / 1e6

    @property
    def compaction_error(self) -> str | None:
        """Why this member takes no snapshots, or None."""
        return self.machine.unstorable or self._compaction.error

    # --- clients -------------------------------------------------------------------------------

    def submit(self, command: bytes, timeout: float, done: Done) -> RequestId:
        """Propose an encoded command. ``done`` is called once, possibly before this returns.

        :raises Overloaded, TooLarge, Stopped, StateFailed: nothing was proposed, and ``done`` is
            not called
        """
        if self.error is not None or self.health.replay_error or self.health.blocked:
            self._require_serving()
        if len(self._inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self._proposals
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
        """Propose encoded commands in one entry. Otherwise like ``submit``."""
        self._require_serving()
        if len(self._inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self._proposals
        now = self.clock()
        requests = proposals.add_many(commands, now, timeout, done, sender=sender)
        if proposals.is_ready():
            self._pump()
        return requests

    def propose_for(self, client: RemoteClient, batch: Proposed) -> None:
        """Propose a batch for a client that is not a member, unless it was already applied.

        The client must be in ``clients``. It gets the outcomes, possibly before this returns.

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
            self.clients.on_proposed(client, batch)
            self._inbox.append(batch)
            fits = len(self._inbox) < _MAX_SHARED_BATCHES and len(batch.data) <= _MAX_SHARED_BYTES
            if fits and self.clients.is_busy:
                self._schedule_step(self.clock())
            else:
                self._pump()
        else:
            count = self.machine.sessions.command_count
            client.on_applied(batch.request, outcomes, batch.data, count)

    def propose_queued(self) -> None:
        """Propose what was added to the queue, unless an earlier batch is in flight."""
        self._inbox.extend(self.queue.take(self.clock(), self.raft))
        self._pump()

    def forget(self, *requests: RequestId) -> None:
        """Do not call ``done`` of these proposals. They may still be applied."""
        self._proposals.forget(*requests)

    def read(self, timeout: float, done: ReadDone) -> PendingRead:
        """Call ``done(None)`` once the state reflects everything acknowledged before this call.

        ``done`` is called once, possibly before this returns.

        :raises Overloaded: too many reads are pending; ``done`` is not called
        :raises StateFailed: the state cannot apply an entry, or is corrupt; ``done`` is not called
        :raises Stopped: the member has stopped; ``done`` is not called
        """
        if self.error is not None:
            raise Stopped(f"this member takes no reads: {self.error}")
        if reason := self.health.error or self.corruption.refusal:
            raise StateFailed(reason)
        now = self.clock()
        read = self._reads.add(done, now, timeout)
        if len(self._reads) == 1:
            self._pump()
        else:
            self._schedule_step(now)
        return read

    def forget_read(self, read: PendingRead) -> None:
        """Do not call ``done`` of this read."""
        self._reads.forget(read)

    def request_snapshot(self, *, accept_replay: bool = False) -> None:
        """Compact the journal as soon as possible. See ``Admin.take_snapshot``."""
        if accept_replay:
            self.health.replay_error = None
        self.raft.wants_snapshot = True
        self.is_routine = False
        self.tick()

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

    def export_json(self) -> bytes:
        """See ``Admin.export_json``."""
        state = self.machine.programs.readable.state
        try:
            return export_json(state)
        except Exception as error:  # The user's values.
            name = type(state).__name__
            raise StateFailed(f"a state of {name} cannot be converted to JSON: {error}") from error

    def require_running(self) -> None:
        """:raises Stopped: the member has stopped (``Removed`` if it was removed)"""
        if self.error is not None:
            kind = Removed if self.raft.removed else Stopped
            raise kind(f"this member takes no proposals: {self.error}")

    def _require_serving(self) -> None:
        self.require_running()
        if self.health.replay_error:  # The results would come from a state that may be wrong.
            raise StateFailed(self.health.replay_error)
        if self.health.blocked and self.raft.configuration.members == {self.raft.node_id}:
            raise StateFailed(self.health.blocked.message)  # Nobody else could apply the command.

    def add_advice(self, error: RaftError) -> RaftError:
        """Return this error, with advice if the cluster is closed or has not started yet."""
        if isinstance(error, NoLeader) and self.raft.configuration.is_closed:
            return NoLeader(f"{error}; this cluster is closed: it continues under a new link")
        if isinstance(error, NoLeader) and awaits_voters(self.raft):
            return NoLeader(f"{error}; this cluster takes no commands until more members vote")
        if not isinstance(error, NoLeader) or self.raft.configuration.members:
            return error
        return NoLeader(
            f"{error}; this member is in no cluster yet: it waits until a leader adds it. If there "
            "is no cluster, start it once, with `wraft init` or `Admin.bootstrap`"
        )

    def _schedule_step(self, now: float) -> None:
        """Handle all requests from this iteration of the event loop in a single step."""
        if self.deadline > now and not self._pumping:
            self.deadline = now
            self._pumped()

    # --- operators -----------------------------------------------------------------------------

    def change_members(
        self, change: MembersChange, expected_index: Index, timeout: float, done: OperationDone
    ) -> str:
        """Ask the leader to change the members. Return the name for ``Operations.forget``.

        ``done`` is called once, possibly before this returns.

        :raises OperationRefused: the change is too large for a message; ``done`` is not called
        :raises Stopped: the member has stopped; likewise
        """
        self.require_running()
        if encoded_size(change.metadata) > MAX_METADATA_BYTES:
            raise OperationRefused(f"the metadata may take {MAX_METADATA_BYTES} bytes in total")
        if encoded_size(replace(change, metadata=())) > MAX_CONFIGURATION_BYTES:
            raise OperationRefused("the change names too many members: make several smaller ones")
        name, asked = self.operations.change(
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
        """Ask the leader to transfer leadership to ``to``, or to any voter if that is None.

        ``done``, the result and the errors are as for ``change_members``.
        """
        self.require_running()
        leader = self.raft.leader
        name, asked = self.operations.transfer(
            to, leader=leader, now=self.clock(), timeout=timeout, done=done
        )
        if to is not None and to == leader:
            self.operations.forget(name)
            done(to)
        else:
            self.put(asked)
        return name

    def step_down(self) -> bool:
        """If this member is the leader, ask another voter to start an election.

        Returns whether a voter was asked. This is meant for a member that is about to stop, so it
        also persists the commit index and a digest. In other cases, use ``transfer_leadership``.
        """
        was_leader = self.raft.role is Role.LEADER
        self.put(StepDown())
        if self.error is None and not self._pumping:
            self.corruption.record_before_stop()
        return was_leader and self.raft.role is not Role.LEADER

    # --- peers ---------------------------------------------------------------------------------

    def deliver(self, peer: NodeId, payload: bytes) -> None:
        """Handle a message from ``peer``.

        It is dropped if it is unreadable, if its header is rejected, or if the inbox is full.
        """
        if self.error is not None:
            return
        try:
            header = self.peer_headers.accepted.get(peer)
            if header is None or not payload.startswith(header):
                self.is_routine = False
                if (header := self.peer_headers.check(peer, payload)) is None:
                    self._pump()
                    return
            message: Any = decode_any_message(payload, len(header))
            if (term := getattr(message, "term", 0)) > self.raft.term:
                self.peer_headers.check_term(peer, term)
        except (MalformedMessage, UnsupportedVersion) as error:
            self._drop(peer, error)
            return
        except WrongApp as error:
            _log.error("member %s stops: %s", self.raft.node_id, error)
            self.halt(error)
            return
        if type(message) in _DRIVER_MESSAGES:
            self._on_driver_message(peer, message)
        elif len(self._inbox) >= MAX_PENDING:
            self.dropped.count += 1
        else:
            if type(message) is Forward:
                message = self._answer_duplicates(peer, message)
            self._inbox.append(Received(peer, message))
            self._pump()

    def _on_driver_message(self, peer: NodeId, message: DriverMessage) -> None:
        """Handle a message that the algorithm never sees."""
        if isinstance(message, Datagrams):
            self.datagrams.on_datagrams(peer, message, self.clock())
        else:
            self.is_routine = False
            if isinstance(message, StateRequest | StateChunk):
                self.state_copies.on_message(peer, message)
            else:
                self.corruption.on_message(peer, message)
        self._pump(tick=self.corruption.copy is not None)

    def send_datagram(self, data: bytes, to: NodeId) -> None:
        """Send data to another member, or to all others if ``to`` is "" (``_driver.datagrams``)."""
        self.datagrams.send(data, to, self.clock())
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
        self.is_routine = False
        if self.dropped.drop(peer, error) and not self._pumping:
            self._pumped()

    def on_superseded(self) -> None:
        """Halt, and never start from this journal again: another copy of it has been used."""
        if self.error is not None:
            return
        raft = self.raft
        # If this write fails, only a peer can stop the next start.
        incarnation = replace(own_incarnation(raft), superseded=True)
        self._journal.write_incarnation(raft.term, raft.voted_for, incarnation)
        self.queue.on_superseded()
        error = Superseded()
        _log.error("member %s: %s", raft.node_id, error)
        self.halt(error)

    # --- inputs --------------------------------------------------------------------------------

    def put(self, item: Input) -> None:
        """Add an input and run the pump."""
        if self.error is None:
            if isinstance(item, PeersChanged):
                self.dropped.peers_changed(item.connected)
                self.peer_headers.peers_changed(item.connected)
                self.datagrams.peers_changed(item.connected)
                self.state_copies.peers_changed(item.connected)
                self.corruption.on_change(self.clock())
            self._inbox.append(item)
            self._pump()

    def observe_needed_peers(self, callback: Callable[["NeededPeers"], None]) -> None:
        """Call ``callback`` now, and whenever the set of peers that this member needs changes."""
        self._on_needed_peers = callback
        self._update_needed_peers()

    def tick(self) -> None:
        """Run the pump. Call this at ``deadline``; earlier calls are harmless."""
        self._pump(tick=True)

    def _enqueue(self, item: Input) -> None:
        self._inbox.append(item)

    def halt(self, error: RaftError) -> None:
        """Stop this member with ``error``. It remains readable.

        Pending reads fail with this error. Pending commands and operations may still take effect,
        so they fail with ``OutcomeUnknown``.
        """
        if self.error is not None:
            return
        self.error = str(error)
        self.is_routine = False
        self.error_type = type(error).__name__
        self.deadline = inf
        self._inbox.clear()
        self._outbox.waiting_for_disk.clear()
        # Two exceptions: another app's cluster has ignored them, and tests must see nondeterminism.
        pending = (
            type(error) if isinstance(error, WrongApp | NondeterminismError) else OutcomeUnknown
        )
        self._proposals.fail_all(lambda: pending(*error.args))
        self.operations.fail_all(lambda: pending(*error.args))
        self._reads.fail_all(lambda: type(error)(*error.args))
        self.state_copies.give_up()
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
            self._pumping = False  # So that ``halt`` tells the observers.
            self.halt(Stopped(f"{type(error).__name__} interrupted this member: start it again"))
            raise
        finally:
            self._pumping = False
        if self._timers.deadline < self.deadline and self.error is None:
            self.deadline = self._timers.deadline
        self._pumped()
        if not self.is_routine:
            self.is_routine = not self._needs_attention()

    def _needs_attention(self) -> bool:
        """Whether an unusual condition persists that every step must check."""
        return bool(
            self._asked_leader is None
            or self.health.blocked is not None
            or self.raft.wants_snapshot
            or self.raft.configuration_index != self.audit.index
            or self.corruption.copy is not None
            or self.peer_headers.other_clusters
        )

    def _run_steps(self, *, tick: bool) -> None:
        now = self._now = self.clock()
        if now >= self._timers.deadline:
            self.is_routine = False
            self._timers.run(now, self._enqueue)
            now = self._now = max(now, self.raft.now)  # A digest may have kept this member busy.
        proposals = self._proposals
        steps = 0
        while self.error is None:  # A callback may halt the member.
            inputs = self._inbox
            if self._reads.is_ready:
                inputs.append(self._reads.take(now))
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
        # A member that applies nothing would never open the window again.
        if self.throttle.window and self.raft.leader and self.health.blocked is None:
            inputs = self.throttle.admit(inputs, now)
            if self.error is not None:
                return  # Rejections run callbacks too.
        if self._unreported_write:
            inputs.insert(0, Persisted(self._unreported_write))
            self._unreported_write = 0
        out = self.raft.step(now, inputs, self._log_clock.stamp(now))
        self.deadline = out.deadline
        if self.raft.is_routine and self.is_routine:
            self._carry_out(out)
        else:
            self._carry_out_changes(out)
            if type(out.write) is Checkpoint:  # Encoding it can take as long as the snapshot.
                self._keep_alive()

    def _on_rejected(self, answers: list[Answer]) -> None:
        self._proposals.on_answers(answers)
        self.clients.on_answers(answers)

    def _carry_out_changes(self, out: Output) -> None:
        """Execute the output of a step in which anything may have changed."""
        raft = self.raft
        self.is_routine = False
        earlier, self._asked_leader = self._asked_leader, (raft.leader, raft.term)
        has_new_leader = earlier != self._asked_leader
        if self.peer_headers.update():
            self._outbox.header = self.peer_headers.encoded
            self.peer_headers.greet_all()
        self._update_needed_peers()
        if self.peer_headers.other_clusters:
            self.peer_headers.greet_other_clusters(self._now)
        if raft.configuration_index != self.audit.index:
            self.audit.update()
        self._carry_out(out)
        if self.error is None and self.corruption.repair():
            self._log_clock.on_applied(self._now)
            self._take_snapshot(is_repaired=True)
        if self.error is None and raft.wants_snapshot:
            self._take_snapshot()
        self.quota.check()
        if out.replies:
            self._inbox += self.operations.on_replies(out.replies, self.clock())
        for peer, message in out.incompatible:
            self.dropped.add_incompatible(peer, message)
        if has_new_leader:
            self._ask_new_leader()
        if self.health.blocked is not None:
            self._fail_stuck_proposals(self.health.blocked.message)
        if raft.removed:
            self._halt_removed()

    def _update_needed_peers(self) -> None:
        if self._on_needed_peers is not None:
            needed = needed_peers(self.raft)
            if needed != self._needed_peers:
                self._needed_peers = needed
                self._on_needed_peers(needed)

    def _ask_new_leader(self) -> None:
        """Retry all pending requests, because the previous leader may not have answered them."""
        leader = self.raft.leader
        if self.error is not None or leader is None:
            return
        self._proposals.leader = self._reads.leader = leader
        if len(self._proposals):
            self._inbox.extend(self._proposals.retry_all(self.clock()))
        if len(self.operations):
            self._inbox.extend(self.operations.on_leader(leader, self.clock()))
        self._reads.retry_all()
        self._inbox.extend(self.queue.retry(self.clock(), self.raft))

    def _carry_out(self, out: Output) -> None:
        if out.sends:
            self._outbox.send_when_durable(out.sends)
        if (write := out.write) is not None:
            self._journal.write(write, partial(self._on_written, write))
            if self.error is not None:
                if write.id == 1:  # The first step replays the journal, to make the state readable.
                    self._apply(out)
                return
        if out.apply or out.install is not None:
            self._apply(out)
        if out.answers:
            self._proposals.on_answers(out.answers)
            self.clients.on_answers(out.answers)
        if out.reads:
            self._reads.on_ready(out.reads)
        if self.queue.commands:
            self._inbox += self.queue.take(self._now, self.raft)

    def _apply(self, out: Output) -> None:
        programs = self.machine.programs
        corruption = self.corruption
        entries = out.apply
        if out.install is not None:
            self._applier.install(out.install)
            corruption.on_installed()
            self._keep_alive()
        if 0 < corruption.stop_at <= self.raft.applied_index:
            entries = self._apply_until_digest(out)
        if self.health.blocked is None:
            self._applier.apply(entries, out.resolved)
        if programs.active is not programs.own:
            self._applier.prepare_switch(self.raft)
        if self.health.blocked is not None:
            self._on_state_failed(self.health.blocked.message)
        self._log_clock.on_applied(self._now)
        corruption.on_change(self._now)
        is_due = self.raft.wants_snapshot or self._compaction.is_due(self.raft.applied_index)
        if is_due and self.error is None:
            self._take_snapshot()
        if programs.active.sized is not None:
            self.quota.check()

    def _keep_alive(self) -> None:
        if self.error is not None:  # The state of a stopped member can still be checked or copied.
            return
        self.machine.hooks.applying[1] += 1
        now = self.clock()
        if now >= self.raft.now + self._config.heartbeat_interval:
            self._outbox.send_when_durable(busy.keep_alive(self.raft, now))

    def _apply_until_digest(self, out: Output) -> Sequence[Entry]:
        """Apply up to the entry whose digest is needed, and return the rest."""
        index = self.corruption.stop_at
        count = len(out.apply) - (self.raft.applied_index - index)
        self.corruption.stop_at = 0
        self.is_routine = False
        if count < (1 if out.install is None else 0):
            return out.apply
        if self.health.blocked is None:
            self._applier.apply(out.apply[:count], out.resolved)
        self.corruption.on_reached(index)
        return out.apply[count:]

    def _on_state_failed(self, error: str) -> None:
        """Freeze the state until the next start. This member still stores entries and votes."""
        _log.error(
            "member %s applies no more entries, but still stores them and votes: %s",
            self.raft.node_id,
            error,
        )
        self._reads.fail_all(lambda: StateFailed(error))
        # The leader must now send the results of pending proposals.
        self._asked_leader = None
        self.is_routine = False

    def _fail_stuck_proposals(self, error: str) -> None:
        """If no voter can apply the log, there will be no leader until an operator intervenes."""
        raft = self.raft
        if len(self._proposals) and outdated_members(raft) >= raft.configuration.all_voters:
            reason = f"no member can apply the log, so this command may be applied later: {error}"
            self._proposals.fail_all(lambda: OutcomeUnknown(reason))

    def _on_written(self, write: Write | Checkpoint | None, error: Exception | None) -> None:
        if self.error is not None:
            return
        if error is not None:
            _log.error("member %s stops: a write was refused: %s", self.raft.node_id, error)
            self.halt(StorageFailed(f"the storage refused a write: {error}"))
            return
        if write is None:  # A digest, which nothing waits for.
            return
        if type(write) is Checkpoint:
            self.durable_snapshot_index = write.snapshot.index
        self._outbox.durable_write = write.id
        if self._outbox.waiting_for_disk:
            self._outbox.send_waiting()
        if self.raft.awaits_write():
            self._unreported_write = 0
            self._inbox.append(Persisted(write.id))
            self._pump()
        else:
            self._unreported_write = write.id

    def _take_snapshot(self, *, is_repaired: bool = False) -> None:
        """Pass the algorithm a snapshot of the state at its applied index."""
        self.raft.wants_snapshot = False
        if self.health.error or self.corruption.refusal:
            return  # The state may be wrong, so it must not replace the log.
        index = self.raft.applied_index
        if index <= self._compaction.snapshot_index and not is_repaired:
            return  # The journal has this snapshot, or the storage is writing it.
        started = self.clock()
        is_slow = self._compaction.is_slow
        data = self._compaction.take_snapshot(self.machine)
        self._keep_alive()
        seconds = self._compaction.snapshot_seconds = self.clock() - started
        if seconds > self._config.election_timeout / 2:
            _log.warning(
                "member %s was blocked for %.1f s while taking a snapshot, which delays "
                "its clients: make the state smaller",
                self.raft.node_id,
                seconds,
            )
        if isinstance(data, str):
            self._compaction.error = None if self.machine.unstorable else data
            _log.error("member %s cannot compact its log: %s", self.raft.node_id, data)
        else:
            self._inbox.append(SnapshotTaken(index, data, keeps_trailing=not is_slow))


def _refuse_unreadable(request: RequestId, error: UnsupportedVersion) -> Answer:
    return Answer(request, FAILED, f"not applied: {error!s:.1000}".encode())


def _check_client_batch(proposed: Proposed) -> None:
    try:
        batch = decode_session_commands(proposed.data)
    except UnsupportedVersion:
        return  # The caller rejects it for that reason.
    if batch.sender:
        raise MalformedMessage("a client that is not a member cannot name a sender")
    if not batch.commands:  # It could fire timers early.
        raise MalformedMessage("a client's batch must have a command")


# --- the peers that a member needs ----------------------------------------------------------------


SMALL_CLUSTER: Final = 8
"""Clusters of up to this many members are fully connected."""


class NeededPeers(NamedTuple):
    """The arguments of ``SelectiveTransport.choose_peers``."""

    needed: frozenset[NodeId] | None
    accept_others: bool


def needed_peers(raft: RaftState) -> NeededPeers:
    """Return the peers that this member needs connections to.

    - A leader needs all members, and so does a voter, which may become leader at any time.
    - A learner needs the voters. Without a leader it also accepts others, because there may be new
      voters that it does not know.
    - A new member does not know the voters, and waits for them to connect.
    - A small cluster is fully connected, so that promoting a learner needs no new connection.

    A member that reaches none of the peers it needs connects to all, as
    ``interfaces.SelectiveTransport`` requires.
    """
    configuration = raft.configuration
    if not configuration.members:
        return NeededPeers(frozenset(), accept_others=True)
    needs_all = raft.node_id in configuration.all_voters or raft.leadership is not None
    if needs_all or len(configuration.members) <= SMALL_CLUSTER:
        return NeededPeers(None, accept_others=True)
    if raft.leader is None:
        return NeededPeers(configuration.all_voters, accept_others=True)
    return NeededPeers(configuration.all_voters | {raft.leader}, accept_others=False)
