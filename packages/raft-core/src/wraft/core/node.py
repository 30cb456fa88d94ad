"""``Node``: a member of a cluster on an event loop. Programs use this class."""

import asyncio
import logging
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from random import Random
from secrets import randbits, token_hex
from threading import get_ident
from types import TracebackType
from typing import Final, Self, TypeVar

import anyio

from wraft.core.checks import check_bootstrap, check_methods, check_node_id, check_type
from wraft.core.config import Config
from wraft.core.consensus.effects import PeersChanged
from wraft.core.consensus.raft import Raft
from wraft.core.consensus.state.expected_bootstrap import ExpectedBootstrap
from wraft.core.driver.driver import Driver
from wraft.core.driver.durable_queue import DurableQueue
from wraft.core.driver.proposals import Proposals
from wraft.core.errors import InvalidConfig, StateFailed, Stopped, WrongThread
from wraft.core.interfaces import (
    FencingTransport,
    QueueStorage,
    SelectiveTransport,
    State,
    Storage,
    Transport,
)
from wraft.core.journal.startup import open_journal, record_start
from wraft.core.log.restored import Restored
from wraft.core.node_blocking import BlockingNode, NodeThread
from wraft.core.node_clients import ClientCalls
from wraft.core.node_members import MemberCalls
from wraft.core.node_messages import MessageCalls
from wraft.core.node_requests import RequestCalls
from wraft.core.node_timer import Timer
from wraft.core.observability.events import Event
from wraft.core.observability.metrics import Metrics
from wraft.core.observability.notifications import Notifications
from wraft.core.observability.status import Status, status_of_member
from wraft.core.state_machine.sessions import MAX_RESULT_BYTES
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import NodeId

Command = TypeVar("Command")
Result = TypeVar("Result")
T = TypeVar("T")

_log = logging.getLogger("wraft.core")

_MESSAGE_OVERHEAD: Final = 16 * 1024
"""How many bytes a message may need beside its commands, entries or results."""


class Node(RequestCalls[Command, Result], MemberCalls, MessageCalls, ClientCalls):
    """A member of a cluster: ``async with Node(...) as node: await node.propose(command)``.

    Use it in the thread of one event loop (asyncio); other threads use ``blocking``. It runs until
    the end of the ``async with`` block, and only once: make a new one, with a new state, for each
    start.

    :param state: this member's replica. Only the node may change it
    :param node_id: identifies this member for ever. The journal must belong to it. The id can begin
        with a name, by which a new member replaces one that lost its storage (``types.name_of``)
    :param bootstrap: start a new cluster, if the journal is empty. Only one member of a cluster may
        ever do this. All others wait until a leader adds them
    :param bootstrap_expect: start a new cluster together with others, as soon as this number of
        members are connected, an odd one. Give it to all of them, and to no more: see
        ``consensus.cluster.bootstrap``. Without effect on a member of a cluster. Excludes
        ``bootstrap``
    :param queue: stores the commands of ``enqueue``; without it they do not survive a restart
    :param refusal: returns why the result of a queued command is a refusal, or "". Then the command
        ends with ``CommandFailed``, and stays in ``queued``
    :param rng: for election timeouts. Tests pass one with a seed
    :param clock: returns seconds and never goes back. See ``Config.read_lease``
    :param metrics: counts and measures what this member does
    :raises InvalidConfig: an argument has the wrong type, or ``transport`` cannot carry messages as
        large as ``config`` allows
    :raises InvalidState: ``state`` cannot be used: ``apply`` lacks annotations, for example
    """

    def __init__(
        self,
        state: State[Command, Result],
        *,
        node_id: NodeId,
        storage: Storage,
        transport: Transport,
        config: Config | None = None,
        bootstrap: bool = False,
        bootstrap_expect: int | None = None,
        queue: QueueStorage | None = None,
        refusal: Callable[[Command, Result], str] = lambda _command, _result: "",
        rng: Random | None = None,
        clock: Callable[[], float] = time.monotonic,
        metrics: Metrics | None = None,
    ) -> None:
        check_node_id(node_id)
        check_methods("storage", storage, ("load", "append", "checkpoint", "close"))
        check_methods("transport", transport, ("start", "send", "stop"))
        check_type("config", config, Config | None, "a Config")
        check_bootstrap(bootstrap, bootstrap_expect)
        if queue is not None:
            check_methods("queue", queue, ("items", "__setitem__", "__delitem__"))
        check_type("refusal", refusal, Callable, "a function")
        check_type("rng", rng, Random | None, "a random.Random")
        check_type("clock", clock, Callable, "a function")
        check_type("metrics", metrics, Metrics | None, "a Metrics")
        self.config = config or Config()
        self.node_id = node_id
        _check_max_payload(self.config, transport.max_payload)
        self._machine = StateMachine(state)
        self._storage = storage
        self._transport = transport
        self._bootstrap = bootstrap
        self._expected_bootstrap = (
            None if bootstrap_expect is None else ExpectedBootstrap(bootstrap_expect, token_hex(8))
        )
        self._queue_storage: QueueStorage = {} if queue is None else queue
        self._refusal = refusal
        self._rng = rng or Random()
        self._clock = clock
        self._metrics = metrics
        self._notifications = Notifications(self._machine)
        self._driver: Driver | None = None
        self._thread: NodeThread | None = None
        self._thread_ident = 0
        self._timer = Timer()
        self._disconnecting: asyncio.Future[None] | None = None
        self._exit = AsyncExitStack()

    # --- start and stop ------------------------------------------------------------------------

    async def __aenter__(self) -> Self:
        """Load the journal, connect, and take part in the cluster.

        :raises StorageError: the journal cannot be used. It was not changed. The subclasses are
            ``JournalDamaged``, ``WrongJournal`` and ``StorageFailed``
        :raises UnsupportedVersion: a later version wrote the journal
        :raises Superseded: a newer incarnation of this member runs from a clone of this journal
        :raises Stopped: this node was started before
        """
        if self._driver is not None:
            raise Stopped("this node was started before: make a new one, with a new state")
        self._thread = NodeThread()
        self._thread_ident = self._thread.ident
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self._close_storage)
            restored = await open_journal(
                self._storage,
                self.node_id,
                bootstrap=self._bootstrap,
                cluster=token_hex(8),
                state_version=self._machine.supported_version,
            )
            refused = None
            if isinstance(self._transport, FencingTransport):
                # Not from self._rng: clones may have the same one.
                refused = await record_start(self._storage, restored, token_hex(8))
            driver = self._driver = self._make_driver(restored)
            if isinstance(self._transport, FencingTransport) and refused is None:
                number, nonces = restored.incarnation.start, restored.incarnation.nonces
                self._transport.set_incarnation(
                    number, nonces, driver.on_superseded, driver.on_clone_detected
                )
            self._notifications.start(driver)
            # The transport may call back, and so set the timer, even if its start fails.
            stack.push_async_callback(self._halt_and_disconnect, driver)
            if refused is None:
                await self._start_transport(driver)
            self._exit = stack.pop_all()
        driver.tick()
        if refused is not None:
            driver.halt(refused)
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Stop. A cancellation waits until the storage and the transport are closed.

        A leader first transfers its role, so that the others need not wait for an election timeout.
        This takes at most an election timeout, and no time if no other voter is connected.
        """
        if self._thread is not None and self._thread.loop.is_closed():
            return  # Python has collected the task, and nothing can wait any more.
        try:
            await self._transfer_before_stop()
        finally:
            await self._exit.aclose()

    def _make_driver(self, restored: Restored) -> Driver:
        config, storage = self.config, self._storage
        client = f"{self._rng.getrandbits(64):016x}"
        proposals = Proposals.for_member(config, client, first=self._rng.getrandbits(47))
        self._queue = DurableQueue(
            self._queue_storage,
            self._machine,
            config,
            client=token_hex(8),
            first=randbits(47),
            refusal=self._refusal,
        )
        raft = Raft(
            config,
            restored,
            rng=self._rng,
            now=self._clock(),
            state_version=self._machine.supported_version,
            expected_bootstrap=self._expected_bootstrap,
        )
        if raft.recovering or raft.recovered_alone:
            _log.warning("member %s %s", self.node_id, raft.recovery_warning)
        send: Callable[[NodeId, bytes], bool] = self._transport.send
        if self._metrics is not None:
            storage = self._metrics.storing(storage, self._clock)
            send = self._metrics.sending(send)
            self.observe_events(self._metrics.on_event)
        driver = Driver(
            config,
            raft,
            self._machine,
            proposals,
            self._queue,
            restored=restored,
            storage=storage,
            send=send,
            clock=self._clock,
            pumped=lambda: self._on_pumped(driver),
        )
        return driver

    async def _start_transport(self, driver: Driver) -> None:
        deliver: Callable[[NodeId, bytes], None] = driver.deliver
        if self._metrics is not None:
            deliver = self._metrics.delivering(deliver)

        def peers_changed(peers: frozenset[NodeId]) -> None:
            driver.put(PeersChanged(peers))

        transport = self._transport
        if isinstance(transport, SelectiveTransport):
            driver.observe_needed_peers(
                lambda peers: transport.choose_peers(
                    peers.needed, accept_others=peers.accept_others
                )
            )
        await transport.start(self.node_id, deliver, peers_changed)

    async def _halt_and_disconnect(self, driver: Driver) -> None:
        driver.halt(Stopped("this node was stopped"))
        await _complete(self._disconnect())

    def _disconnect(self) -> asyncio.Future[None]:
        if self._disconnecting is None:
            self._disconnecting = asyncio.ensure_future(self._transport.stop())
        return self._disconnecting

    async def _close_storage(self) -> None:
        await _complete(asyncio.ensure_future(self._storage.close()))

    def _on_pumped(self, driver: Driver) -> None:
        if driver.deadline < self._timer.time:
            self._timer.set(driver)
        if driver.problem is not None:
            self._timer.cancel()
            self._disconnect()  # The peers shall see at once that this member has stopped.
        if self._notifications.is_active:
            self._notifications.notify(driver)

    def _started(self) -> Driver:
        driver = self._driver
        if driver is None:
            raise Stopped("this node is not started: use it in an async with block")
        if get_ident() != self._thread_ident and self._is_loop_running():
            raise WrongThread("another thread runs this node: call `node.blocking()` instead")
        return driver

    def _is_loop_running(self) -> bool:
        return self._thread is not None and self._thread.loop.is_running()

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        loop, thread = asyncio.get_running_loop(), self._thread
        if thread is not None and loop is not thread.loop:
            raise WrongThread("another event loop runs this node: call `node.blocking()` instead")
        return loop

    def blocking(self) -> BlockingNode[Command, Result]:
        """Return the calls for other threads: ``node.blocking().propose(command)``.

        :raises Stopped: this node was never started
        """
        if self._thread is None:
            raise Stopped("this node is not started: use it in an async with block")
        return BlockingNode(
            self, self._thread, state=self.state, status=self.status, send_message=self.send_message
        )

    # --- state and status ----------------------------------------------------------------------

    @property
    def state(self) -> State[Command, Result]:
        """This member's replica. It costs nothing to look at, but may be old: see ``read``."""
        return self._machine.state

    def take_snapshot(self) -> None:
        """Store a snapshot of the state now, in place of the journal.

        Members do this by themselves: see ``Config.snapshot_entries`` and ``snapshot_bytes``.

        :raises StateFailed: the state cannot apply an entry
        :raises Stopped: this member does not run
        """
        driver = self._started()
        if driver.problem is not None:
            raise Stopped(f"this member takes no snapshot: {driver.problem}")
        if driver.state_problem is not None:
            raise StateFailed(driver.state_problem)
        driver.request_snapshot()

    def status(self) -> Status:
        """Return what this member knows now. :raises Stopped: it was never started."""
        return status_of_member(self._started())

    def observe_applied(self, callback: Callable[[Command, Result], None]) -> Callable[[], None]:
        """Call ``callback(command, result)`` after each command that this member applies.

        After a restart it is called again for the commands since the last snapshot. It must not
        change the state. What it raises is logged. Returns a function that removes the callback.
        """
        return self._notifications.observe_applied(callback)

    def observe_state(self, callback: Callable[[], None]) -> Callable[[], None]:
        """Call ``callback()`` when the state has changed, once for commands applied together.

        Also when a snapshot has replaced the state: ``observe_applied`` does not show the commands
        in it. Returns a function that removes the callback.
        """
        return self._notifications.observe_state(callback)

    def observe_status(self, callback: Callable[[Status], None]) -> Callable[[], None]:
        """Call ``callback(status)`` when an important part of it has changed.

        These are the role, leader, term, members, connections, problem, and recovering members.
        Returns a function that removes the callback.
        """
        return self._notifications.observe_status(callback)

    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]:
        """Call ``callback(event)`` with each event from now on (``observability.events``).

        Returns a function that removes the callback.
        """
        return self._notifications.observe_events(callback)


def _check_max_payload(config: Config, max_payload: int) -> None:
    limits = (config.max_append_bytes, config.max_proposal_bytes, config.snapshot_chunk_bytes)
    needed = max(*limits, MAX_RESULT_BYTES) + _MESSAGE_OVERHEAD
    if max_payload < needed:
        raise InvalidConfig(
            f"the max_payload of the transport is {max_payload}, but must be at least {needed} for "
            "max_append_bytes, max_proposal_bytes, snapshot_chunk_bytes and results of "
            f"{MAX_RESULT_BYTES} bytes"
        )


async def _complete(task: asyncio.Future[None]) -> None:
    """Wait for the task. A cancellation, by anyio or by asyncio, takes effect after that."""
    cancelled: asyncio.CancelledError | None = None
    with anyio.CancelScope(shield=True):
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancelled = error
    task.result()
    if cancelled is not None:
        raise cancelled
