"""The pump takes inputs, makes steps of the algorithm and carries out what they return.

Each new input runs the pump, unless it runs already. It takes all inputs, makes one step and
carries out its output. Inputs that arrive meanwhile belong to the next step. With a synchronous
storage one call receives a message, stores it and replies.

The pump has no event loop. ``Node`` gives it real time, the simulator virtual time.
"""

import logging
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Any, Final

from wraft.core.config import Config
from wraft.core.consensus.effects import Input, Output, PeersChanged, Persisted, SnapshotTaken
from wraft.core.consensus.faults.state_versions import outdated_members
from wraft.core.consensus.log import Restored
from wraft.core.consensus.membership.needed_peers import NeededPeers, needed_peers
from wraft.core.consensus.raft import Raft
from wraft.core.driver.apply import apply_committed
from wraft.core.driver.datagrams import DatagramRouter
from wraft.core.driver.dropped_messages import DroppedMessages
from wraft.core.driver.durable_queue import DurableQueue
from wraft.core.driver.operations import Operations
from wraft.core.driver.outbox import Outbox
from wraft.core.driver.peer_headers import PeerHeaders
from wraft.core.driver.proposals import Proposals
from wraft.core.driver.reads import PendingReads
from wraft.core.driver.remote_clients import RemoteClients
from wraft.core.driver.state_timers import StateTimers
from wraft.core.errors import (
    InvariantBroken,
    RaftError,
    Removed,
    StateFailed,
    Stopped,
    StoppedMeanwhile,
    StorageFailed,
)
from wraft.core.journal.writer import JournalWriter, LoadedStorage
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import Index, NodeId, WriteId, name_of

_log = logging.getLogger("wraft.core")

_MAX_STEPS: Final = 128
"""How many steps the pump makes before it waits for the next tick, which is due at once.

In a cluster of one, clients that propose again as soon as they get a result would otherwise keep
the pump running for ever, and nothing else in the event loop could run.
"""


class Pump:
    """Runs the algorithm of one member. ``raft`` is for reading only.

    :param restored: the contents of the journal, from which ``raft`` was made
    :param storage: the member's, after ``load``
    :param send: ``Transport.send``
    :param clock: returns seconds and never goes back
    :param pumped: called after each run of the pump. ``deadline``, ``problem`` and everything in
        ``raft`` may have changed
    """

    storage_failed = False  # True: this is why the member has stopped
    _pumping = False
    _last_skip: Index = 0
    """The last SKIP for which a snapshot was requested."""

    def __init__(
        self,
        config: Config,
        raft: Raft,
        machine: StateMachine[Any, Any],
        proposals: Proposals,
        queue: DurableQueue,
        *,
        restored: Restored,
        storage: LoadedStorage,
        send: Callable[[NodeId, bytes], bool],
        clock: Callable[[], float],
        pumped: Callable[[], None],
    ) -> None:
        self.raft = raft
        self.deadline = inf
        """Call ``tick`` no later than this."""
        self.problem: str | None = None
        """Why this member has stopped; None while it runs."""
        self.dropped = DroppedMessages()
        self.operations = Operations(proposals.client, retry_interval=config.retry_interval)
        """Use ``driver.admin`` to start one."""
        self.clock = clock
        self._config = config
        self._machine = machine
        self._proposals = proposals
        self._queue = queue
        self.clients = RemoteClients()
        self._timers = StateTimers(config, raft, machine, proposals)
        self._journal = JournalWriter(config, restored, storage)
        self._compaction = self._journal.compaction
        self._reads = PendingReads(
            first=raft.rng.getrandbits(47),
            retry_interval=config.retry_interval,
            limit=config.max_inbox,
        )
        self._inbox: list[Input] = []
        self._outbox = Outbox(send, self._enqueue, self.dropped, config.max_inbox)
        self.peer_headers = PeerHeaders(raft, self.dropped, self._enqueue, self._outbox.transmit)
        self._outbox.header = self.peer_headers.encoded
        self.datagrams = DatagramRouter(raft, self.dropped, self._outbox.transmit_datagrams)
        self._pumped = pumped
        self._now = 0.0
        """The time of the current step. Asking the clock costs as much as adding a proposal."""
        self._unreported_write: WriteId = 0
        """A durable write that has no effect: the next step reports it."""
        self._snapshot_requested = False
        self._last_leader: tuple[object, object] = (None, 0)
        self._needed_peers: NeededPeers | None = None
        self._on_needed_peers: Callable[[NeededPeers], None] | None = None

    # --- inputs --------------------------------------------------------------------------------

    def put(self, item: Input) -> None:
        """Add an input and run the pump."""
        if self.problem is None:
            if isinstance(item, PeersChanged):
                self.dropped.peers_changed(item.connected)
                self.peer_headers.peers_changed(item.connected)
                self.datagrams.peers_changed(item.connected)
            self._inbox.append(item)
            self._pump()

    def observe_needed_peers(self, callback: Callable[[NeededPeers], None]) -> None:
        """Call ``callback`` now, and whenever this member needs connections to other peers."""
        self._on_needed_peers = callback
        self._update_needed_peers()

    def tick(self) -> None:
        """Run the pump. Call this at ``deadline``; earlier calls do no harm."""
        self._pump(tick=True)

    def _enqueue(self, item: Input) -> None:
        self._inbox.append(item)

    def halt(self, error: RaftError) -> None:
        """Stop this member. It remains readable, and ``error`` becomes its ``problem``.

        All pending requests fail with this error; ``StoppedMeanwhile`` in place of ``Stopped``.
        """
        if self.problem is not None:
            return
        self.problem = str(error)
        self.storage_failed = isinstance(error, StorageFailed)
        self.deadline = inf
        self._inbox.clear()
        self._outbox.waiting.clear()
        pending = StoppedMeanwhile if type(error) is Stopped else type(error)
        self._proposals.fail_all(lambda: pending(*error.args))
        self.operations.fail_all(lambda: pending(*error.args))
        self._reads.fail_all(lambda: type(error)(*error.args))
        if not self._pumping:
            self._pumped()

    def _halt_removed(self) -> None:
        raft = self.raft
        if raft.replaced_by:
            _log.warning("member %s stops: its cluster was replaced", raft.node_id)
            self.halt(
                Removed(
                    f"the cluster {raft.replaced_by} goes on in place of this member's cluster: "
                    "to join it, start this member with an empty storage and a new id"
                )
            )
            return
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
        if self._pumping or self.problem is not None:
            return
        self._pumping = True
        try:
            self._make_steps(tick=tick)
        except RaftError as error:
            _log.exception("member %s stops", self.raft.node_id)
            self.halt(error)
        except Exception as error:  # noqa: BLE001 - a bug in this program
            # In an unknown state this member could harm the others.
            _log.exception("member %s stops", self.raft.node_id)
            self.halt(InvariantBroken(f"a bug in this program: {type(error).__name__}: {error}"))
        finally:
            self._pumping = False
        self.deadline = self._next_deadline()
        self._pumped()

    def _next_deadline(self) -> float:
        if self.problem is not None:  # Nobody handles the deadlines of what still waits.
            return inf
        return min(
            self.deadline,
            self._proposals.deadline,
            self.operations.deadline,
            self._reads.deadline,
            self.datagrams.deadline,
            self._queue.deadline,
            self._timers.deadline,
        )

    def _make_steps(self, *, tick: bool) -> None:
        raft = self.raft
        now = self._now = self.clock()
        if now >= self.deadline:
            self._inbox.extend(self._proposals.due(now))
            self._inbox.extend(self.operations.due(now))
            self._reads.due(now)
            self.datagrams.due(now)
            self._timers.due(now)
            if now >= self._queue.deadline:
                self._inbox.extend(self._queue.retry(now, raft))
            # A client that was just answered may read at once: see ``state.read_lease``.
            now = self._now = self.clock()
        steps = 0
        while self._is_step_due(tick=tick):
            if steps:
                now = self._now = self.clock()
            if steps == _MAX_STEPS:
                self.deadline = now
                break
            steps += 1
            tick = False
            out = raft.step(now, self._take_inputs(now))
            leader = (raft.leader, raft.term)
            is_new = leader != self._last_leader
            if is_new or raft.configuration is not self.peer_headers.configuration:
                self._update_header()
                self._update_needed_peers()
            if self.peer_headers.other_clusters:
                self.peer_headers.greet_other_clusters(now)
            self._last_leader = leader
            self._carry_out(out)
            if self._queue.commands:
                self._inbox.extend(self._queue.take(now, raft))
            if is_new:
                self._ask_new_leader()
            if self._machine.problem is not None:
                self._end_hopeless_proposals(self._machine.problem)
            if raft.removed:
                self._halt_removed()

    def _update_header(self) -> None:
        if self.peer_headers.update():
            self._outbox.header = self.peer_headers.encoded
            self.peer_headers.greet_all()

    def _update_needed_peers(self) -> None:
        if self._on_needed_peers is not None:
            needed = needed_peers(self.raft)
            if needed != self._needed_peers:
                self._needed_peers = needed
                self._on_needed_peers(needed)

    def _is_step_due(self, *, tick: bool) -> bool:
        """Whether there is something to do. A callback may have halted the member meanwhile."""
        if tick or self._inbox or self._reads.is_ready:
            return self.problem is None
        return bool(self._proposals.waiting) and self._proposals.is_ready() and self.problem is None

    def _take_inputs(self, now: float) -> list[Input]:
        inputs, self._inbox = self._inbox, []
        if self._reads.is_ready:
            inputs.append(self._reads.take(now))
        if self._proposals.waiting and self._proposals.is_ready():
            inputs.append(self._proposals.take(now, self._machine.sessions.command_count))
        if self._unreported_write:
            inputs.insert(0, Persisted(self._unreported_write))
            self._unreported_write = 0
        return inputs

    def _ask_new_leader(self) -> None:
        """Repeat all pending requests: the last leader may not have answered them."""
        leader = self.raft.leader
        if self.problem is not None or leader is None:
            return
        self._proposals.leader = self._reads.leader = leader
        if len(self._proposals):
            self._inbox.extend(self._proposals.retry_all(self.clock()))
        if len(self.operations):
            self._inbox.extend(self.operations.on_leader(leader, self.clock()))
        self._reads.retry_all()
        self._inbox.extend(self._queue.retry(self.clock(), self.raft))

    def _carry_out(self, out: Output) -> None:
        self.deadline = out.deadline
        self._outbox.send(out.sends)
        write = out.write
        if write is not None:
            self._journal.write(write, partial(self._on_written, write.id))
            if self.problem is not None:
                return
        if out.apply or out.install is not None:
            self._apply(out)
        due = out.apply and self._compaction.is_due(self.raft.applied_index)
        if (due or self._snapshot_requested) and self.problem is None:
            self._take_snapshot()
        if out.answers:
            self._proposals.on_answers(out.answers)
            self._queue.on_answers(out.answers)
            self.clients.on_answers(out.answers)
        if out.replies:
            self._inbox.extend(self.operations.on_replies(out.replies, self.clock()))
        if out.reads:
            self._reads.on_ready(out.reads)
        for peer, sentence in out.incompatible:
            self.dropped.add_incompatible(peer, sentence)

    def _apply(self, out: Output) -> None:
        raft, had_failed = self.raft, self._machine.problem is not None
        follows = apply_committed(out, self._machine, self._proposals, self._queue, self.clients)
        self._timers.on_applied(self._now)
        if self.problem is None:  # A callback may have halted the member.
            self._inbox.extend(follows)
        if self._machine.problem is not None:
            self._on_state_failed(self._machine.problem)
            return
        if had_failed:
            _log.warning("member %s applies entries again, without a skipped one", raft.node_id)
            self._last_leader = (None, 0)  # Tell the peers.
        if self._last_skip < raft.last_skip <= raft.applied_index:
            self._last_skip = raft.last_skip
            self._snapshot_requested = True  # New members must not receive the skipped entry.

    def _on_state_failed(self, problem: str) -> None:
        """The state stays as it is until the next start. This member still stores and votes."""
        _log.error(
            "member %s applies no more entries, but still stores them and votes: %s",
            self.raft.node_id,
            problem,
        )
        self._reads.fail_all(lambda: StateFailed(problem))
        # In the next step: tell the peers, and ask the leader for the results of pending proposals.
        self._last_leader = (None, 0)

    def _end_hopeless_proposals(self, problem: str) -> None:
        """If no voter can apply the log, there is no leader until one gets a newer program.

        Unless all members are about to skip an entry.
        """
        raft = self.raft
        if (
            len(self._proposals)
            and outdated_members(raft) >= raft.configuration.all_voters
            and not raft.exhausted_voters()
        ):
            reason = f"no member can apply the log, so this command may be applied later: {problem}"
            self._proposals.fail_all(lambda: StateFailed(reason))

    def _on_written(self, write_id: WriteId, error: Exception | None) -> None:
        """The storage has stored this write, or refused it."""
        if self.problem is not None:
            return
        if error is not None:
            _log.error("member %s stops: a write was refused: %s", self.raft.node_id, error)
            self.halt(StorageFailed(f"the storage refused a write: {error}"))
            return
        self._outbox.durable_write = write_id
        if self._outbox.waiting:
            self._outbox.send_waiting()
        self._unreported_write = 0 if self.raft.awaits_write() else write_id
        if not self._unreported_write:
            self.put(Persisted(write_id))

    def _take_snapshot(self) -> None:
        """Give the algorithm a snapshot of the state, which has applied all of its entries."""
        if self.raft.applied_index < self.raft.last_skip:
            return  # A restart would not know that the snapshot already lacks the skipped entry.
        self._snapshot_requested = False
        if self._machine.problem is not None:
            return  # The state may have changed in part.
        index = self.raft.applied_index
        if index <= self._compaction.snapshot_index:
            return  # The journal has this snapshot, or the storage is writing it.
        data = self._compaction.take_snapshot(self._machine)
        if isinstance(data, str):
            _log.error("member %s cannot compact its log: %s", self.raft.node_id, data)
        else:
            self._inbox.append(SnapshotTaken(index, data))
