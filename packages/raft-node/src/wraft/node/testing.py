"""A cluster of real members that runs inside the test process.

    async with LocalCluster(MyState, directory=tmp_path) as cluster:
        await cluster.leader.propose(command)

The members use real connections and SQLite journals, as in production. With pytest, use the fixture
`raft_cluster`. To test many random schedules with a virtual clock, use `wraft.testing`.
"""

from __future__ import annotations

import asyncio
import errno
import inspect
import os
import socket
import time
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AsyncExitStack, ExitStack
from importlib.util import find_spec
from pathlib import Path
from types import TracebackType
from typing import Any, Final, Generic, Literal, Protocol, Self, TypeVar, cast

import msgspec

from wraft.core import (
    Config,
    InvalidConfig,
    Node,
    NodeId,
    NoLeader,
    Role,
    StateChecks,
    Status,
    Stopped,
    Transport,
)
from wraft.core.errors import NondeterminismError
from wraft.core.interfaces import S_co
from wraft.core.unstable import check_number, check_type, finish, releases_of
from wraft.node._client.client import Client
from wraft.node._member.member import Member
from wraft.node._member.network import Network, keeper_part, parts_of
from wraft.node._service.rights import ALL_RIGHTS, Rights
from wraft.node._service.tokens import Tokens
from wraft.transport.common import CombinedTransport, Kind, new_key
from wraft.transport.keeper import KeeperTransport
from wraft.transport.keeper.frames import PATH as KEEPER_PATH

try:
    from anyio.from_thread import start_blocking_portal

    from wraft.introducer import serve as serve_introducer
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        f"raft_cluster and LocalCluster need {error.name}. In WRaft's repository, run: "
        'pip install "./packages/wraft[testing]"',
        name=error.name,
    ) from error

__all__ = ["BlockingLocalCluster", "LocalCluster", "MakeCluster", "WaitTimedOut"]

T = TypeVar("T")

_POLL_INTERVAL: Final = 0.01


class WaitTimedOut(AssertionError):
    """A condition did not become true in time. The message describes the state of each member."""


class LocalCluster(Generic[S_co]):
    """A cluster of real members in the current process, numbered from 0.

    Entering the `async with` block waits until all members (or all keepers) are voters and a leader
    has been elected. Leaving it shuts down all tasks, sockets and threads. Use a cluster from only
    one event loop (asyncio or uvloop).

    :param state: the State class, or a function that returns a new State
    :param directory: where to create the members' data directories, such as `tmp_path`
    :param size: the number of members, which must be odd
    :param config: the members' settings. `size` overrides its `target_size`
    :param timeout: how long the waiting methods wait before they fail the test, in seconds
    :param transport: "tcp", or "webrtc", which starts an introducer and requires
        the `webrtc` extra
    :param keepers: the number of keepers, which then vote instead of the members, so that any
        member can write alone. `partition` does not affect them. Requires the `keeper` extra
    :param checked: check the State for nondeterminism (`wraft.core.StateChecks`). The
        first violation stops all members, and both pending calls and the end of the block raise
        `NondeterminismError`, or its subclass `UnstorableValue`
    :raises TypeError: `state` is an instance instead of a class or function
    :raises InvalidConfig: `size` is even or less than 1, `timeout` is not positive, or `transport`
        is unknown
    """

    def __init__(
        self,
        state: Callable[[], S_co],
        *,
        directory: str | os.PathLike[str],
        size: int = 3,
        config: Config | None = None,
        timeout: float = 60.0,
        transport: Literal["tcp", "webrtc"] = "tcp",
        keepers: int = 0,
        checked: bool = True,
    ) -> None:
        if not callable(state):
            raise TypeError(
                "state must be a class or a function, because each member needs its own: pass "
                f"{type(state).__name__}, not an instance of it"
            )
        if directory == "":  # `Path` would take the current directory
            raise InvalidConfig("directory is '', but must name a directory")
        check_type("config", config, Config | None, "a Config")
        check_number("timeout", timeout)
        check_number("size", size, whole=True)
        check_number("keepers", keepers, whole=True, may_be_zero=True)
        if size % 2 == 0:
            raise InvalidConfig(f"size is {size}, but must be odd: use `add` for one more member")
        if transport not in {"webrtc", "tcp"}:
            raise InvalidConfig(f"transport is {transport!r}, but must be 'webrtc' or 'tcp'")
        self.cluster_key = new_key(kind=Kind.KEPT if keepers else Kind.DEVICES)
        """The cluster key, with which other members can join."""
        self.timeout = timeout
        self._state = state
        self._directory = Path(directory)
        self._size = size
        self._config = msgspec.structs.replace(config or Config(), target_size=size)
        self._server = serve_introducer() if transport == "webrtc" else None
        self._keepers = [
            serve_introducer(keep=str(self._directory / f"keeper-{number}"))
            for number in range(keepers)
        ]
        self._servers = AsyncExitStack()
        self._clients = AsyncExitStack()
        self._addresses: dict[int, str] = {}
        """The most recent TCP address of each member."""
        self._keeper_parts: dict[int, KeeperTransport] = {}
        self._partitions = Partitions()
        self._checks = StateChecks(self._on_nondeterminism) if checked else None
        self._nondeterminism: NondeterminismError | None = None
        self._advanced = 0.0
        self._ids: list[NodeId] = []
        self._members: dict[int, RunningMember[S_co]] = {}

    async def __aenter__(self) -> Self:
        """Start all members, and wait until the cluster is complete.

        :raises InvalidConfig: WebRTC is not installed, or the loopback interface is down
        :raises WaitTimedOut: it was not complete in time
        """
        if self._server is not None:
            _check_webrtc()
        _check_loopback()
        try:
            for server in filter(None, (self._server, *self._keepers)):
                await self._servers.enter_async_context(server)
            for _ in range(self._size):
                if await self.add() == 0:
                    self[0].admin.bootstrap()  # once: not after a restart without data
            await self.wait_for(self._is_complete, "a complete cluster")
            if self._keepers:
                await self._keep()
        except BaseException:
            await self._stop()
            raise
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        await self._stop()
        if error is None and self._checks is not None:
            self._checks.check_unchanged()
            self._raise_nondeterminism()

    def _on_nondeterminism(self, error: NondeterminismError) -> None:
        self._nondeterminism = self._nondeterminism or error
        for number in self.running:
            self[number].host.halt(error)

    def _raise_nondeterminism(self) -> None:
        if self._nondeterminism is not None:
            raise self._nondeterminism

    async def _keep(self) -> None:
        await self.wait_for_leader()
        number = self.leader_number
        await self._keeper_parts[number].keep(self[number].admin, timeout=self.timeout)
        await self.wait_for(
            lambda: all(
                status.keepers and status.configuration.settled
                for status in self._statuses().values()
            ),
            "a kept cluster",
        )

    async def _stop(self) -> None:
        async def stop_all() -> None:
            await self._clients.aclose()
            async with self._servers, asyncio.TaskGroup() as tasks:
                for number in self.running:
                    tasks.create_task(self.kill(number))

        await finish(asyncio.create_task(stop_all()))

    # ---------------------------------------------------------------------------------- members

    @property
    def introducer(self) -> str:
        """The address of the introducer, "ws://127.0.0.1:port/v1", or "" with TCP."""
        return "" if self._server is None else self._server.url

    @property
    def addresses(self) -> tuple[str, ...]:
        """The TCP addresses of the running members, for a `Client`. Empty with WebRTC."""
        return tuple(
            self._addresses[number] for number in self.running if number in self._addresses
        )

    @property
    def keepers(self) -> tuple[str, ...]:
        """The addresses of the keepers."""
        return tuple(f"ws://127.0.0.1:{server.port}{KEEPER_PATH}" for server in self._keepers)

    def __len__(self) -> int:
        """Return how many members were ever added."""
        return len(self._ids)

    def __getitem__(self, number: int) -> Node[S_co]:
        """Return a member's node, or raise `LookupError` if it is not running."""
        return self._member(number).member.node

    @property
    def running(self) -> list[int]:
        """The numbers of the running members."""
        return sorted(self._members)

    @property
    def leader(self) -> Node[S_co]:
        """The leader's node.

        :raises NoLeader: there is currently no leader. Use `wait_for_leader`
        """
        return self[self.leader_number]

    @property
    def leader_number(self) -> int:
        """The leader's number. Raises `NoLeader` if there is currently no leader."""
        leaders = [
            (status.term, number)
            for number, status in self._statuses().items()
            if status.role is Role.LEADER
        ]
        if not leaders:
            raise NoLeader("there is no leader at this moment: await cluster.wait_for_leader()")
        return max(leaders)[1]

    # ----------------------------------------------------------------------- actions of a test

    async def add(self) -> int:
        """Start a new member and return its number. It joins as a learner, or fills a vacancy."""
        number = len(self._ids)
        self._ids.append("")
        await self.restart(number)
        return number

    async def kill(self, number: int) -> None:
        """Stop a member abruptly. Its peers see only that the connections have closed.

        Everything that it wrote to its storage is kept. It takes no snapshot, so `restart` replays
        its log, as after a crash.

        :raises LookupError: the member is not running
        """
        member = self._member(number)
        self._partitions.kill(self._ids[number])
        member.member.node.host.halt(Stopped("this member was killed"))
        del self._members[number]
        await member.stop()

    async def stop(self, number: int) -> None:
        """Stop a member gracefully, as SIGTERM does. A leader transfers its leadership first.

        :raises LookupError: the member is not running
        """
        member = self._member(number)
        del self._members[number]
        await member.stop()

    async def restart(self, number: int) -> None:
        """Start a stopped member with its stored data. It may still be behind after this returns.

        :raises LookupError: no member has this number
        :raises ValueError: the member is running
        """
        self._id(number)
        if number in self._members:
            raise ValueError(f"member {number} is running: kill or stop it first")
        network = Network(introducer=self.introducer)
        if self._server is None:
            network = Network(listen="127.0.0.1:0", join=tuple(self._addresses.values()))
        network = msgspec.structs.replace(network, keeper=self.keepers)
        transport = network.make_transport(self.cluster_key)
        if part := keeper_part(transport):
            self._keeper_parts[number] = part
        state = self._state()
        releases_of(type(state)).is_under_test = True
        member = Member(
            state,
            self.cluster_key,
            transport=PartitionedTransport(transport, self._partitions),
            data_directory=self._directory / f"member-{number}",
            config=self._config,
            checks=self._checks,
            wall_clock=lambda: time.time() + self._advanced,
        )
        running = RunningMember(member)
        await running.start()
        self._ids[number] = member.node_id
        self._members[number] = running
        if self._server is None:
            self._addresses[number] = f"127.0.0.1:{getattr(parts_of(transport)[0], 'port', 0)}"

    async def create_token(
        self, rights: Rights = ALL_RIGHTS, *, name: str = "", expires: float | None = None
    ) -> str:
        """Return a token for a `Client` at `addresses`. See `Tokens.create`.

        `Tokens(cluster.leader)` lists and revokes tokens. `advance` makes them expire.
        """
        tokens = Tokens(await self.wait_for_leader())
        return await tokens.create(rights, name=name, expires=expires, timeout=self.timeout)

    async def client(
        self,
        rights: Rights = ALL_RIGHTS,
        *,
        timeout: float | None = None,  # noqa: ASYNC109 - a setting of the client
    ) -> Client[S_co]:
        """Return a connected client with a token of its own. It is closed with the cluster.

        :param timeout: see `Client`. The default is the cluster's
        :raises InvalidConfig: the members use WebRTC, which clients cannot
        """
        if self._server is not None:
            raise InvalidConfig('a client needs transport="tcp"')
        token = await self.create_token(rights)
        client = Client(self._state, self.addresses, token, timeout=timeout or self.timeout)
        return await self._clients.enter_async_context(client)

    def advance(self, seconds: float) -> None:
        """Advance the members' wall clocks, so that a test need not wait for `Context.call_at`.

        Timers that become due run within a second, and before the next command. They all see the
        new `Context.now`. Raft's timeouts and the timers of `Context.call_later` are not affected.

        :raises InvalidConfig: `seconds` is negative or not finite
        """
        check_number("seconds", seconds, may_be_zero=True)
        self._advanced += seconds

    def partition(self, *groups: Iterable[int]) -> None:
        """Drop all messages between these groups of members until `heal` is called.

        This replaces any earlier partition. A member that is not in any group can reach everyone.

        :raises LookupError: no member has this number
        :raises ValueError: a member is in two groups
        """
        ids = [[self._id(number) for number in group] for group in groups]
        if len({member for group in ids for member in group}) < sum(map(len, ids)):
            raise ValueError("a member can be in one group only")
        self._partitions.split(ids)

    def heal(self) -> None:
        """End the partition."""
        self._partitions.split(())

    # ---------------------------------------------------------------------------------- waiting

    async def wait_for(self, condition: Callable[[], object], what: str = "the condition") -> None:
        """Wait until `condition()` returns a true value.

        The condition may use `leader`: while it raises `NoLeader`, it counts as false.

        :param what: a description of the condition, for the error message
        :raises TypeError: `condition` is an async function
        :raises WaitTimedOut: it did not become true within `timeout`
        """
        clock = asyncio.get_running_loop().time
        end = clock() + self.timeout
        while not _holds(condition):
            self._raise_nondeterminism()
            if clock() >= end:
                raise WaitTimedOut(
                    f"timed out after {self.timeout:g} s waiting for {what}: {self._describe()}"
                )
            await asyncio.sleep(_POLL_INTERVAL)

    async def wait_for_leader(self) -> Node[S_co]:
        """Wait until a majority of the voters follows a leader, and return the leader's node.

        A leader that `partition` has cut off from the majority does not count.
        """
        await self.wait_for(self._has_followed_leader, "a leader")
        return self.leader

    async def wait_until_equal(self) -> None:
        """Wait until all running members have applied every entry known to be committed."""

        def are_equal() -> bool:
            statuses = self._statuses().values()
            indexes = {status.applied_index for status in statuses}
            return len(indexes | {status.commit_index for status in statuses}) == 1

        await self.wait_for(are_equal, "equal states")

    def _has_followed_leader(self) -> bool:
        leader = self.leader.status()
        if leader.keepers:
            progress = (leader.peers.progress.get(keeper) for keeper in leader.keepers)
            answered = sum(peer is not None and peer.match_index > 0 for peer in progress)
            return 2 * answered > len(leader.keepers)
        followers = [
            status
            for status in self._statuses().values()
            if status.leader == leader.node_id
            and status.term == leader.term
            and status.node_id in leader.voters
            and self._partitions.allow(leader.node_id, status.node_id)
        ]
        return leader.commit_index > 0 and 2 * len(followers) > len(leader.voters)

    def _is_complete(self) -> bool:
        statuses = self._statuses().values()
        leaders = {status.leader for status in statuses}
        return (
            len(leaders) == 1
            and None not in leaders
            and all(
                len(status.voters) == self._size and status.configuration.settled
                for status in statuses
            )
        )

    def _statuses(self) -> dict[int, Status]:
        return {number: self[number].status() for number in self.running}

    def _member(self, number: int) -> RunningMember[S_co]:
        self._id(number)
        member = self._members.get(number)
        if member is None:
            raise LookupError(f"member {number} is not running: {self.running} are")
        return member

    def _id(self, number: int) -> NodeId:
        check_type("member", number, int, "a number, such as cluster.leader_number")
        if not 0 <= number < len(self._ids):
            raise LookupError(f"there is no member {number}: the last one is {len(self._ids) - 1}")
        return self._ids[number]

    def _describe(self) -> str:
        return "; ".join(
            f"{number}: {status.role} in term {status.term}, committed {status.commit_index}, "
            f"applied {status.applied_index}, {len(status.voters)} voters, connected to "
            f"{len(status.connected)}" + (f", {status.error}" if status.error else "")
            for number, status in self._statuses().items()
        )


class BlockingLocalCluster(Generic[S_co]):
    """Runs a `LocalCluster` in a background thread during a `with` block, for synchronous tests.

    With pytest, use the fixture `blocking_raft_cluster`.
    """

    def __init__(self, cluster: LocalCluster[S_co]) -> None:
        self._cluster = cluster

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            self._portal = stack.enter_context(start_blocking_portal())
            stack.enter_context(self._portal.wrap_async_context_manager(self._cluster))
            self._exit = stack.pop_all()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._exit.__exit__(kind, error, trace)

    def call(self, function: Callable[[LocalCluster[S_co]], Awaitable[T] | T]) -> T:
        """Call a function with the `LocalCluster` in its thread, and await the result if needed.

        For example: `cluster.call(lambda local: local.partition([0], [1, 2]))`.
        """
        return cast("T", self._portal.call(function, self._cluster))

    def client(self, rights: Rights = ALL_RIGHTS, *, timeout: float | None = None) -> Client[S_co]:
        """See `LocalCluster.client`. Use it through `Client.blocking`."""
        return self._portal.call(lambda: self._cluster.client(rights, timeout=timeout))

    @property
    def leader_number(self) -> int:
        """See `LocalCluster.leader_number`."""
        return self._portal.call(lambda: self._cluster.leader_number)

    def kill(self, number: int) -> None:
        """See `LocalCluster.kill`."""
        self._portal.call(self._cluster.kill, number)

    def restart(self, number: int) -> None:
        """See `LocalCluster.restart`."""
        self._portal.call(self._cluster.restart, number)

    def advance(self, seconds: float) -> None:
        """See `LocalCluster.advance`."""
        self._portal.call(self._cluster.advance, seconds)


def _check_webrtc() -> None:
    if find_spec("aiortc") is None:
        raise InvalidConfig(
            'transport="webrtc" needs aiortc. In WRaft\'s repository, run: '
            'pip install "./packages/wraft[webrtc]"'
        )


def _check_loopback() -> None:
    """Fail immediately, because the members would keep retrying until the timeout."""
    try:
        with socket.socket(type=socket.SOCK_DGRAM) as probe:
            probe.connect(("127.0.0.1", 9))  # This looks up the route, and sends nothing.
    except OSError as error:
        if error.errno == errno.ENETUNREACH:
            raise InvalidConfig(
                "the loopback interface is down, as in a new network namespace. "
                "Enable it with: ip link set lo up"
            ) from error


def _holds(condition: Callable[[], object]) -> bool:
    try:
        result = condition()
    except NoLeader:
        return False
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError("condition must be a plain function, not an async one")
    return bool(result)


class MakeCluster(Protocol):
    """The type of the fixture `raft_cluster`."""

    async def __call__(
        self, size: int = 3, *, state: Callable[[], S_co], **options: Any
    ) -> LocalCluster[S_co]:
        """Start a cluster, and wait until it is complete."""
        ...


class RunningMember(Generic[S_co]):
    """A member whose block is entered and left by one task, as anyio's cancel scopes require."""

    def __init__(self, member: Member[S_co]) -> None:
        self.member = member
        self._stop_requested = asyncio.Event()
        self._started: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._task = asyncio.create_task(self._run())

    async def start(self) -> None:
        """Wait until the member runs. If it cannot start, clean up and raise the error."""
        try:
            await asyncio.shield(self._started)
        except BaseException:  # including cancellation: nobody else would stop it
            await self.stop()
            raise

    async def stop(self) -> None:
        self._stop_requested.set()
        await finish(self._task)

    async def _run(self) -> None:
        try:
            async with self.member:
                self._started.set_result(None)
                await self._stop_requested.wait()
        except Exception as error:
            if self._started.done():
                raise
            self._started.set_exception(error)


# --- partitions -----------------------------------------------------------------------------------

Deliver = Callable[[NodeId, bytes], None]
PeersChanged = Callable[[frozenset[NodeId]], None]


class Partitions:
    """Decides which messages are dropped. Neither the sender nor the receiver is notified."""

    def __init__(self) -> None:
        self._groups: dict[NodeId, int] = {}
        self._running: dict[NodeId, PeersChanged] = {}
        self._killed: set[NodeId] = set()

    def split(self, groups: Iterable[Iterable[NodeId]]) -> None:
        self._groups = {member: number for number, group in enumerate(groups) for member in group}

    def kill(self, member: NodeId) -> None:
        """Drop all messages to and from a member until its transport starts again.

        The member is told that it has no peers, so it does not transfer leadership on stopping.
        """
        self._killed.add(member)
        self._running.pop(member)(frozenset())

    def is_killed(self, member: NodeId) -> bool:
        return member in self._killed

    def start(self, member: NodeId, peers_changed: PeersChanged) -> None:
        self._killed.discard(member)
        self._running[member] = peers_changed

    def allow(self, sender: NodeId, receiver: NodeId) -> bool:
        if sender in self._killed or receiver in self._killed:
            return False
        groups = self._groups
        return sender not in groups or receiver not in groups or groups[sender] == groups[receiver]


class PartitionedTransport(CombinedTransport):
    """Drops the messages that `partitions` does not allow. Clients are not affected."""

    def __init__(self, inner: Transport, partitions: Partitions) -> None:
        super().__init__(*parts_of(inner))
        self._partitions = partitions
        self._node_id: NodeId = ""

    async def start(self, node_id: NodeId, deliver: Deliver, peers_changed: PeersChanged) -> None:
        def on_message(sender: NodeId, payload: bytes) -> None:
            # Checked again here: the partition may have started after the message was sent.
            if self._partitions.allow(sender, node_id):
                deliver(sender, payload)

        def on_peers(peers: frozenset[NodeId]) -> None:
            if not self._partitions.is_killed(node_id):
                peers_changed(peers)

        self._node_id = node_id
        self._partitions.start(node_id, peers_changed)
        await super().start(node_id, on_message, on_peers)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        return super().send(peer, payload) if self._partitions.allow(self._node_id, peer) else True
