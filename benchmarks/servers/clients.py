"""Clusters of `wraft run` processes, which a `Client` with a token calls from this process."""

import asyncio
import sys
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path
from typing import Any, Final, TypeVar

from benchmarks.servers.closed_loop import Request, item, run_tasks, stored_items
from benchmarks.servers.custom_state import Store
from benchmarks.servers.report import CLIENT
from benchmarks.servers.system import (
    CONFIG,
    TIMEOUT,
    MemberFailed,
    free_addresses,
    processor_time_of,
    wait_until,
)
from benchmarks.servers.wire import Failed, Load, LoadResult
from tools.harness.repository import ROOT
from wraft.coordination import Cluster, Coordination
from wraft.core import Role, Status
from wraft.node import Client
from wraft.node._client.command_connection import CommandConnection
from wraft.node._errors import RequestFailed
from wraft.node._member import requests
from wraft.node._service.control_socket import LocalConnector
from wraft.transport.common import Durability, new_key

T = TypeVar("T")

CUSTOM: Final = "custom State"
IDLE: Final = "100 idle watches"
CHANGING: Final = "100 changing watches"
BASELINES: Final = {CUSTOM: CLIENT, IDLE: CUSTOM, CHANGING: CUSTOM}

FREQUENT_DIGESTS: Final = "benchmarks.frequent_digests"

QUOTA: Final = "1GiB"
"""The largest one: 500,000 keys are more than the default."""

# The arguments differ, because a member runs equal queries only once.
_WATCHED: Final[dict[str, Sequence[Any]]] = {
    IDLE: [Store.get(f"absent {number}") for number in range(100)],
    CHANGING: [Store.revisions_since(number) for number in range(100)],
}


class Servers:
    """A `System` whose name says what its client does. Several can share their processes."""

    def __init__(
        self,
        name: str,
        members: dict[int, Process],
        data: Path,
        addresses: Sequence[str],
        token: str,
    ) -> None:
        self.name = name
        self.processes = members
        self._data = data
        self._addresses = addresses
        self._token = token

    def named(self, name: str) -> Servers:
        """Return the same cluster with another kind of client."""
        return Servers(name, self.processes, self._data, self._addresses, self._token)

    async def call(self, member: int, request: requests.Request[T]) -> T:
        """Send a request as the command line does."""
        async with CommandConnection(LocalConnector(self._data / str(member))) as connection:
            return await connection.call(request)

    async def status(self, member: int) -> Status:
        """Return a member's status."""
        return (await self.call(member, requests.GetStatus())).status

    def client(self, state: type[Any], member: int) -> Client[Any]:
        """Return a client of this member, with the default timeout."""
        return Client(state, self._addresses[member], self._token)

    def client_options(self, member: int) -> tuple[str | Path, ...]:
        """Return the options with which a command connects to this member as a client."""
        token_file = self._data / "token"
        token_file.touch(0o600)
        token_file.write_text(self._token)
        return "--server", self._addresses[member], "--token-file", token_file

    async def has_applied(self, member: int, index: int) -> bool:
        """Whether a member runs, and has applied this entry."""
        with suppress(RequestFailed, OSError):  # It has not started yet.
            return (await self.status(member)).applied_index >= index
        return False

    async def snapshots_and_digests(self) -> None:
        """Have each member take a snapshot, and wait until they have compared later digests."""
        take = requests.TakeSnapshot(TIMEOUT)
        index = max([await self.call(member, take) for member in self.processes])
        async with asyncio.timeout(TIMEOUT):
            while (await self.status(0)).comparison.agreed_index < index:  # noqa: ASYNC110 - in another process
                await asyncio.sleep(0.5)

    async def leader(self) -> int | None:
        """Return the member that leads."""
        for member in self.processes:
            if (await self.status(member)).role is Role.LEADER:
                return member
        return None

    async def snapshots(self) -> list[int]:
        """Return the last entry in the snapshot of each member."""
        return [(await self.status(member)).log.snapshot_index for member in self.processes]

    async def processor_time(self) -> float:
        """Return the seconds of processor time that all members have used."""
        return sum(map(processor_time_of, self.processes.values()))

    def kill(self, member: int) -> None:
        """Kill a process, and stop sending requests to it."""
        self.processes.pop(member).kill()

    @asynccontextmanager
    async def _connect(self, member: int) -> AsyncIterator[Cluster]:
        address = self._addresses[member]
        async with Client(Coordination, address, self._token, timeout=TIMEOUT) as client:
            yield Cluster(client)

    async def fill(self, numbers: range, leader: int) -> None:
        """Put these keys of `stored_items`, concurrently."""
        async with self._connect(leader) as cluster:
            await asyncio.gather(*(cluster.put(*pair) for pair in stored_items(numbers)))

    async def run(self, load: Load, leader: int) -> LoadResult:
        """Send a load to the leader."""
        address = self._addresses[leader]
        if self.name == CLIENT:
            async with AsyncExitStack() as stack:
                clients = [
                    _request(load, await stack.enter_async_context(self._connect(leader)))
                    for _ in range(load.clients)
                ]
                result = await run_tasks(load, *clients)
        else:
            async with (
                Client(Store, address, self._token, timeout=TIMEOUT) as client,
                self._watching(address),
            ):
                result = await run_tasks(
                    load,
                    lambda n: (
                        client.read(Store.get(item(n)[0]))
                        if load.reads
                        else client.propose(Store.put(*item(n)))
                    ),
                )
        if isinstance(result, Failed):
            raise MemberFailed(f"{self.name}: {result.reason}")
        return result

    @asynccontextmanager
    async def _watching(self, address: str) -> AsyncIterator[None]:
        """Follow this system's watches over a second connection, and check that they work."""
        if not (queries := _WATCHED.get(self.name)):
            yield
            return
        results = [0] * len(queries)

        async def follow(number: int) -> None:
            async for _ in client.watch(queries[number]):
                results[number] += 1

        async def have_started() -> bool:
            return min(results) > 0

        async def are_as_expected() -> bool:
            return min(results) > 1 if self.name == CHANGING else max(results) == 1

        client = Client(Store, address, self._token, timeout=TIMEOUT)
        async with client, asyncio.TaskGroup() as group:
            tasks = [group.create_task(follow(number)) for number in range(len(queries))]
            await wait_until(have_started)
            yield
            await wait_until(are_as_expected)
            for task in tasks:
                task.cancel()


def _request(load: Load, cluster: Cluster) -> Request:
    if load.prefix:
        return lambda _: cluster.entries(load.prefix)
    if load.reads:
        return lambda number: cluster.get(item(number)[0])
    return lambda number: cluster.put(*item(number))


@asynccontextmanager
async def servers(
    name: str, data: Path, *, patient: bool = True, custom: type = Store, module: str = "wraft"
) -> AsyncIterator[Servers]:
    """Run three members in the empty folder `data`. `name` is `CLIENT` or `CUSTOM`.

    :param patient: start an election only after seconds, so that a busy machine causes none
    :param custom: the State, unless `name` is `CLIENT`
    :param module: the program of the members
    """
    addresses, key_file = free_addresses(3), data / "key"
    key_file.touch(0o600)
    key_file.write_text(new_key(Durability.DISK))
    state = "coordination" if name == CLIENT else f"{custom.__module__}:{custom.__name__}"
    async with AsyncExitStack() as stack:
        members: dict[int, Process] = {}
        for position, address in enumerate(addresses):
            directory = data / str(position)
            members[position] = await stack.enter_async_context(
                _wraft(
                    *("run", "--data", directory, "--key-file", key_file, "--state", state),
                    *("--listen", address, "--join", ",".join(addresses), "--log-level", "error"),
                    *("--quota", QUOTA),
                    *(("--election-timeout", str(CONFIG.election_timeout)) if patient else ()),
                    module=module,
                )
            )
        first = data / "0"

        async def initialize() -> bool:
            with suppress(RequestFailed, OSError):  # It has not started yet.
                async with CommandConnection(LocalConnector(first)) as member:
                    await member.call(requests.Init(TIMEOUT))
                return True
            return False

        await wait_until(initialize)
        await _output("wait", "--data", first, "--timeout", str(TIMEOUT))
        token = await _output("token", "create", "--data", first, "--propose")
        yield Servers(name, members, data, addresses, token)


async def _output(*arguments: str | Path) -> str:
    async with _wraft(*arguments) as process:
        output, _ = await process.communicate()
    if process.returncode:
        raise MemberFailed(f"wraft {arguments[0]} has exited with {process.returncode}")
    return output.decode().strip()


@asynccontextmanager
async def _wraft(*arguments: str | Path, module: str = "wraft") -> AsyncIterator[Process]:
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", module, *arguments, stdin=DEVNULL, stdout=PIPE, cwd=ROOT
    )
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()  # A graceful stop would wait to transfer leadership.
        await process.wait()
