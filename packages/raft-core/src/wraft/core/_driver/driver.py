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

Inputs come from `inbound`, `control` and the methods here. `assembly` builds the parts, and
`apply_stage` runs those that watch the state. The driver has no event loop: `Node` supplies real
time, and the simulator virtual time.
"""

import logging
from collections.abc import Sequence
from functools import partial
from math import inf
from typing import Final

from msgspec.structs import replace

from wraft.core._config import MAX_PENDING
from wraft.core._consensus import busy
from wraft.core._consensus.effects import Checkpoint, Input, Output, PeersChanged, Persisted, Write
from wraft.core._consensus.extensions.amnesia import own_incarnation
from wraft.core._driver.apply_stage import ApplyStage
from wraft.core._driver.assembly import Member, Parts, Ports
from wraft.core._driver.requests.proposals import AllDone, Done
from wraft.core._driver.requests.reads import OnCopy, PendingRead, ReadDone
from wraft.core._state_machine import PROGRESS_COUNT
from wraft.core._types import NodeId, RequestId, name_of
from wraft.core.errors import (
    InvariantBroken,
    Overloaded,
    RaftError,
    Removed,
    StateFailed,
    Stopped,
    StorageFailed,
    Superseded,
)

_log = logging.getLogger("wraft.core")

_MAX_STEPS: Final = 128
"""How many steps the pump runs before it yields until the next tick, which is due immediately.

In a single-member cluster, clients that propose again as soon as they get a result would otherwise
keep the pump running forever and starve the event loop.
"""

_RUNS_PER_COMMAND: Final = 3
"""A command runs on each copy of the State (`_state_machine.program`)."""


class Driver:
    """Runs the algorithm for one member.

    Only the algorithm changes `raft`: in `Raft.step`, and in `busy.keep_alive`.
    Any method may run the pump, and so may invoke callbacks before it returns.
    """

    # For speed, as in `RaftState`.
    __slots__ = (
        "_applying", "_log_clock", "_now", "_proposals", "_pumped", "_queue",
        "_reads", "_results", "_stage", "_throttle", "_timers", "_wall_clocks", "audit", "clock",
        "current_thread", "deadline", "error", "error_type", "health", "inbox", "is_pumping",
        "is_routine", "journal", "keeper_limit", "machine", "parts", "peers", "ports", "raft",
        "requests", "thread", "trust",
    )  # fmt: skip

    def __init__(self, member: Member, ports: Ports) -> None:
        self.deadline = inf
        """Call `tick` no later than this."""
        self.error: str | None = None
        """Why this member has stopped, or None while it is running."""
        self.error_type = ""
        """The class name of that error."""
        self.is_routine = False
        """During `pumped`: whether only indexes and counters changed since the last call."""
        self.is_pumping = False
        self.inbox: list[Input] = []
        self.thread = ports.current_thread()
        self._now = 0.0
        """The time of the current step. Reading the clock costs as much as adding a proposal."""
        self.raft, self.machine, self.trust = member.raft, member.machine, member.trust
        self._applying = member.machine.observers.applying
        self.ports = ports
        self.parts = parts = Parts(member, ports, self)
        self._stage = ApplyStage(member, parts, self)

        # Shortcuts, because most of these are used in every step.
        self.clock, self.current_thread = ports.clock, ports.current_thread
        self.health, self.requests, self.peers = member.trust.health, parts.requests, parts.peers
        self.journal, self.audit, self.keeper_limit = parts.journal, parts.audit, parts.keeper_limit
        self._pumped, self._timers, self._results = ports.pumped, parts.timers, parts.results
        self._log_clock, self._wall_clocks = parts.log_clock, parts.wall_clocks
        self._proposals, self._reads = parts.requests.proposals, parts.requests.reads
        self._queue, self._throttle = parts.requests.queue, parts.requests.throttle

    # --- inputs --------------------------------------------------------------------------------

    def put(self, item: Input) -> None:
        """Add an input and run the pump."""
        if self.error is None:
            if isinstance(item, PeersChanged):
                self.peers.on_connected(item.connected)
                self.parts.rounds.on_change(self.clock())
            self.inbox.append(item)
            self.pump()

    def enqueue(self, item: Input) -> None:
        """Add an input for the next step."""
        self.inbox.append(item)

    def tick(self) -> None:
        """Run the pump. Call this at `deadline`; earlier calls are harmless."""
        self.pump(tick=True)

    def submit(self, command: bytes, timeout: float, done: Done) -> RequestId:
        """Propose an encoded command. `done` is called once, possibly before this returns.

        :raises Overloaded, TooLarge, Stopped, StateFailed: nothing was proposed, and `done` is
            not called
        """
        if self.error is not None or self.health.error:
            self.require_serving()
        if len(self.inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self._proposals
        if self.is_pumping:  # The running pump will take it in another step.
            return proposals.add(command, self._now, timeout, done)
        now = self.clock()
        request = proposals.add(command, now, timeout, done)
        if len(proposals.pending) == 1:
            self.pump()
        elif proposals.is_ready():
            self.schedule_step(now)
        return request

    def submit_many(
        self,
        commands: Sequence[bytes],
        timeout: float,
        done: AllDone,
        sender: str = "",
    ) -> range:
        """Propose encoded commands in one entry. Otherwise like `submit`."""
        self.require_serving()
        if len(self.inbox) >= MAX_PENDING:
            raise Overloaded("inputs", MAX_PENDING)
        proposals = self._proposals
        now = self.clock()
        requests = proposals.add_many(commands, now, timeout, done, sender=sender)
        if proposals.is_ready():
            self.pump()
        return requests

    def propose_queued(self) -> None:
        """Propose what was added to the queue, unless an earlier batch is in flight."""
        self.inbox.extend(self._queue.take(self.clock(), self.raft))
        self.pump()

    def read(self, timeout: float, done: ReadDone, on_copy: OnCopy | None = None) -> PendingRead:
        """Call `done(None)` once the state reflects everything acknowledged before this call.

        `done` or `on_copy` is called once, possibly before this returns.

        :param on_copy: required if `done` looks at the state
        :raises Overloaded: too many reads are pending; `done` is not called
        :raises StateFailed: the state cannot apply an entry, or is corrupt; `done` is not called
        :raises Stopped: the member has stopped; `done` is not called
        """
        if self.error is not None:
            raise Stopped(f"cannot read: {self.error}")
        if reason := self.trust.why_no_reads():
            raise StateFailed(reason)
        now = self.clock()
        read = self._reads.add(done, now, timeout, on_copy)
        if len(self._reads) == 1:
            self.pump()
        else:
            self.schedule_step(now)
        return read

    def send_datagram(self, data: bytes, to: NodeId) -> None:
        """Send data to another member, or to `ALL_MEMBERS` (`_driver.peers.datagrams`)."""
        self.peers.datagrams.send(data, to, self.clock())
        self.pump()

    def on_keeper_limit(self, keeper: NodeId, limit: int, available: int) -> None:
        """See `KeepingTransport.observe_limits`."""
        self.keeper_limit.on_limit(keeper, limit, available)
        self.pump()

    def require_running(self) -> None:
        """Check that this member can still accept requests.

        :raises Stopped: the member has stopped (`Removed` if it was removed)
        """
        if self.error is not None:
            kind = Removed if self.raft.removed else Stopped
            raise kind(f"cannot propose: {self.error}")

    def require_serving(self) -> None:
        """Like `require_running`, for a command.

        :raises StateFailed: see `Trust.why_no_commands`
        """
        self.require_running()
        if self.health.error and (reason := self.trust.why_no_commands()):
            raise StateFailed(reason)

    def schedule_step(self, now: float) -> None:
        """Handle all requests from this iteration of the event loop in a single step."""
        if self.deadline > now and not self.is_pumping:
            self.deadline = now
            self._pumped()

    # --- steps ----------------------------------------------------------------------------------

    def pump(self, *, tick: bool = False) -> None:
        """Run steps while there are inputs, and with `tick` at least one."""
        if self.is_pumping or self.error is not None:
            return
        self.is_pumping = True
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
            self.is_pumping = False  # So that `halt` tells the observers.
            self.halt(Stopped(f"{type(error).__name__} interrupted this member: start it again"))
            raise
        finally:
            self.is_pumping = False
        if self._timers.deadline < self.deadline and self.error is None:
            self.deadline = self._timers.deadline
        self._pumped()
        if not self.is_routine:
            self.is_routine = not self._needs_attention()

    def leave_routine(self) -> None:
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
            or self.parts.repair.copy is not None
            or self.peers.headers.other_clusters
        )

    def _run_steps(self, *, tick: bool) -> None:
        now = self._now = self.clock()
        if now >= self._timers.deadline:
            self.leave_routine()
            self._timers.run(now, self.enqueue)
            now = self._now = max(now, self.raft.now)  # A digest may have kept this member busy.
        proposals = self._proposals
        steps = 0
        while self.error is None:  # A callback may halt the member.
            inputs = self.inbox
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
            self.inbox = []
            self._step(inputs, now)

    def _step(self, inputs: list[Input], now: float) -> None:
        # A member that applies nothing would never open the window again.
        if self._throttle.window and self.raft.leader and self.health.blocked is None:
            inputs = self._throttle.admit(inputs, now)
            if self.error is not None:
                return  # Rejections run callbacks too.
        if write := self.journal.unreported_write:
            inputs.insert(0, Persisted(write))
            self.journal.unreported_write = 0
        time = self._log_clock.stamp(now)  # It may start to hold the inputs.
        if self._wall_clocks.is_holding:
            inputs = self._wall_clocks.admit(inputs)
        out = self.raft.step(now, inputs, time)
        self.deadline = out.deadline
        if self.raft.is_routine and self.is_routine:
            self._execute(out)
        else:
            self.parts.activity.log_step(inputs, out)
            self._wall_clocks.on_step(inputs, now)
            self._log_clock.on_step()
            self.peers.on_step(inputs)
            self._execute_with_changes(out)

    def _execute(self, out: Output) -> None:
        """Send, store, apply and answer."""
        if out.sends:
            self.peers.outbox.send_when_durable(out.sends)
        if (write := out.write) is not None:
            self.journal.write(write, partial(self.on_written, write))
            if self.error is not None:
                if write.id == 1:  # The first step replays the journal, to make the state readable.
                    self._stage.apply(out, self._now)
                return
        if out.answers:
            self._results.on_answers(out.answers)
        if out.apply or out.install is not None:
            self._stage.apply(out, self._now)
            if self.keeper_limit.limits:
                self.keeper_limit.on_applied(out, self._now)
        if out.answers:
            self.requests.on_answers(out.answers)
        if out.reads:
            self._results.on_reads(out.reads)
        if self._queue.commands:
            self.inbox += self._queue.take(self._now, self.raft)

    def _execute_with_changes(self, out: Output) -> None:
        """Execute the output of a step in which anything may have changed."""
        raft = self.raft
        self.leave_routine()
        has_new_leader = self.requests.note_leader()
        self.peers.announce_changes(self._now)
        if raft.configuration_index != self.audit.index:
            self.audit.update()
        self.journal.compaction.is_requested |= out.wants_snapshot
        if raft.leadership is None:
            self.trust.on_not_leading()

        self._execute(out)

        self._stage.after_changes(self._now)
        if out.replies:
            self.inbox += self.requests.operations.on_replies(out.replies, self.clock())
        for peer, message in out.incompatible:
            self.peers.dropped.add_incompatible(peer, message)
        if has_new_leader and self.error is None and raft.leader is not None:
            retries = self.requests.retry_all(raft.leader, self.clock())
            self.inbox += retries
        if self.health.blocked is not None:
            self._stage.fail_stuck_proposals(self.health.blocked.message)
        if raft.removed:
            self._halt_removed()
        if type(out.write) is Checkpoint:  # Encoding it can take as long as the snapshot.
            self.keep_alive()

    def keep_alive(self) -> bool:
        """Send a heartbeat if one is due. See `Observers.on_progress`."""
        if self.error is not None:  # The state of a stopped member can still be checked or copied.
            return False
        self._applying[PROGRESS_COUNT] += 1
        now = self.clock()
        busy_for = now - self.raft.now
        if busy_for * _RUNS_PER_COMMAND < self.raft.config.heartbeat_interval:
            return False
        if busy_for >= self.raft.config.heartbeat_interval:
            self.peers.outbox.send_when_durable(busy.keep_alive(self.raft, now))
        return True

    def on_written(self, write: Write | Checkpoint | None, error: Exception | None) -> None:
        """Handle the storage's answer to a write."""
        if self.error is not None:
            return
        if self.current_thread() != self.thread:
            self.ports.on_other_thread("done")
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
            if needs_review := self.trust.on_stored():
                self.leave_routine()
        self.peers.outbox.durable_write = write.id
        if self.peers.outbox.waiting_for_disk:
            self.peers.outbox.send_waiting()
        if needs_review or self.raft.awaits_write():
            self.journal.unreported_write = 0
            self.inbox.append(Persisted(write.id))
            self.pump()
        else:
            self.journal.unreported_write = write.id

    # --- halting --------------------------------------------------------------------------------

    def halt(self, error: RaftError) -> None:
        """Stop this member with `error`. It remains readable.

        Pending reads fail with this error. Pending commands and operations may still take effect,
        so they fail with `OutcomeUnknown`.
        """
        if self.error is not None:
            return
        self.error = str(error)
        self.leave_routine()
        self.error_type = type(error).__name__
        self.deadline = inf
        self.inbox.clear()
        self.parts.background.stop()
        self.peers.outbox.waiting_for_disk.clear()
        self.requests.fail_all(error)
        self.peers.transfers.give_up()
        if not self.is_pumping:
            self._pumped()

    def on_superseded(self) -> None:
        """Halt, and never start from this journal again: another copy of it has been used."""
        if self.error is not None:
            return
        raft = self.raft
        # If this write fails, only a peer can stop the next start.
        incarnation = replace(own_incarnation(raft), superseded=True)
        self.journal.write_incarnation(raft.term, raft.voted_for, incarnation)
        self._queue.on_superseded()
        error = Superseded()
        _log.error("member %s: %s", raft.node_id, error)
        self.halt(error)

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
