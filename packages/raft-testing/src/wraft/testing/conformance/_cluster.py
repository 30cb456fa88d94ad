"""Runs the part under test in a real cluster of three members."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, suppress
from random import Random
from types import SimpleNamespace
from typing import Any, Self
from zlib import crc32

from msgspec import Struct

from wraft.core import STABLE, Config, Node, NodeId, RaftError, Storage, Transport, command
from wraft.testing.conformance._calls import returned
from wraft.testing.conformance._waiting import until

MEMBERS = FOUNDER, SECOND, THIRD = "5" * 16, "2" * 16, "8" * 16
"""The founder is never restarted, because the others may know only its address."""

STARTS = 9
"""How often `Cluster.exercise` starts a member."""

Parts = Callable[[NodeId], Awaitable[tuple[Storage, Transport]]]
"""Returns the parts for one start of a member."""


class Ledger(Struct):
    """Remembers every command, and is large enough that a snapshot takes several messages."""

    checksums: list[int] = []
    largest: bytes = b""

    @command
    def add(self, data: bytes) -> None:
        self.checksums.append(crc32(data))
        if len(data) > len(self.largest):
            self.largest = data


def observed(part: object, **methods: object) -> Any:
    """Return a stand-in for a part with some methods replaced, and with all its extensions."""
    public = {}
    for name in dir(part):
        if not name.startswith("_"):
            with suppress(Exception):  # A property may need a started part.
                public[name] = getattr(part, name)
    return SimpleNamespace(**public | methods)


class Cluster:
    """Three members, which are stopped on exit.

    :param writers: how many commands are proposed concurrently
    """

    def __init__(self, parts: Parts, timeout: float, *, writers: int) -> None:
        self._parts = parts
        self._timeout = timeout
        self._writers = writers
        self._config = Config(
            is_volatile=False,
            voter_priority=STABLE,
            trailing_entries=0,
            retry_interval=0.3,
            propose_timeout=timeout,
            storage_timeout=timeout,
        )
        self._nodes: dict[NodeId, Node[Ledger]] = {}
        self._checksums: list[int] = []
        self._rng = Random(2014)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        statuses = [self._describe(member) for member in self._nodes]
        async with AsyncExitStack() as stack:
            for member in self._nodes:
                stack.push_async_callback(self._stop, member)
        if isinstance(error, RaftError | AssertionError):
            raise AssertionError("\n".join([f"in a cluster: {error}", *statuses])) from error  # noqa: TRY004 - it is no wrong type

    async def exercise(self) -> None:
        """Commit thousands of commands between snapshots and restarts, and verify every member."""
        for member in MEMBERS:
            await self._start(member)
        await self._verify()
        for member in SECOND, THIRD:
            await self._restart_as_leader(member)
            await self._restart_behind_a_snapshot(member)
        for member in SECOND, THIRD:
            await self._stop(member)
        for member in SECOND, THIRD:
            await self._start(member)
        await self._write(100)
        await self._verify()

    async def _restart_as_leader(self, member: NodeId) -> None:
        with suppress(RaftError):  # On a bad network, the member may stay a follower.
            await self._nodes[FOUNDER].admin.transfer_leadership(member)
        await self._write(100)
        self._nodes[member].admin.take_snapshot()
        await self._write(1100)
        await self._stop(member)
        await self._start(member)
        await self._verify()

    async def _restart_behind_a_snapshot(self, member: NodeId) -> None:
        await self._stop(member)
        await self._write(100)
        for node in self._nodes.values():
            node.admin.take_snapshot()
        await self._start(member)
        await self._verify()

    async def _start(self, member: NodeId) -> None:
        storage, transport = await self._parts(member)
        node = Node(
            Ledger(),
            node_id=member,
            storage=storage,
            transport=transport,
            config=self._config,
            bootstrap=member == FOUNDER,
            snapshot_on_exit=False,
        )
        self._nodes[member] = await returned(node.__aenter__(), "a member's start", self._timeout)

    async def _stop(self, member: NodeId) -> None:
        await self._nodes.pop(member).__aexit__(None, None, None)

    async def _write(self, count: int) -> None:
        """Commit commands of various sizes, through all members."""
        sizes = [100_000, *(self._rng.randrange(8, 200) for _ in range(count - 1))]
        nodes = list(self._nodes.values())

        async def write() -> None:
            while sizes:
                data = self._rng.randbytes(sizes.pop())
                await self._rng.choice(nodes).propose(Ledger.add(data))
                self._checksums.append(crc32(data))

        writers = [write() for _ in range(self._writers)]
        for error in await asyncio.gather(*writers, return_exceptions=True):
            if error is not None:
                raise error

    async def _verify(self) -> None:
        def have_joined() -> bool:
            statuses = [node.status() for node in self._nodes.values()]
            assert not any(status.error for status in statuses), "a member has stopped"
            return all(
                len(status.voters) == len(MEMBERS)
                and len(status.connected) == len(MEMBERS) - 1
                and status.configuration.settled
                and status.leader is not None
                and not status.recovering
                for status in statuses
            )

        await until(have_joined, "the members did not all become connected voters", self._timeout)
        for member, node in self._nodes.items():
            checksums = await node.read(lambda ledger: ledger.checksums)
            assert sorted(checksums) == sorted(self._checksums), (
                f"the {len(checksums)} commands of {member} are not the "
                f"{len(self._checksums)} that were committed"
            )

    def _describe(self, member: NodeId) -> str:
        status = self._nodes[member].status()
        return (
            f"{member}: {status.error or status.role}, applied {status.applied_index}, "
            f"connected to {list(status.connected)}"
        )
