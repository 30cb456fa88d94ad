"""Runs clusters whose members are Python processes, and sends them requests."""

import asyncio
import sys
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from secrets import token_hex

from benchmarks.servers import wire
from benchmarks.servers.system import TIMEOUT, MemberFailed, free_addresses, wait_until
from tools.harness.repository import ROOT


class Members:
    """A `System` of member processes, by position."""

    def __init__(self, name: str, processes: list[Process]) -> None:
        self.name = name
        self._processes = dict(enumerate(processes))

    async def _request(self, position: int, request: wire.Request) -> wire.Reply:
        process = self._processes[position]
        if process.stdin is None or process.stdout is None:
            raise RuntimeError("member processes are started with pipes")
        process.stdin.write(wire.encode(request) + b"\n")
        seconds = request.seconds if isinstance(request, wire.Load) else 0.0
        try:
            line = await asyncio.wait_for(process.stdout.readline(), 2 * TIMEOUT + seconds)
        except TimeoutError:
            raise MemberFailed(f"{self.name}: member {position} does not reply") from None
        if not line:
            raise MemberFailed(f"{self.name}: member {position} has ended")
        reply = wire.read_reply(line)
        if isinstance(reply, wire.Failed):
            raise MemberFailed(f"{self.name}: {reply.reason}")
        return reply

    async def _statuses(self) -> dict[int, wire.Status]:
        replies = {each: await self._request(each, wire.GetStatus()) for each in self._processes}
        return {each: reply for each, reply in replies.items() if isinstance(reply, wire.Status)}

    async def is_ready(self) -> bool:
        """Whether the cluster is complete and has a leader."""
        return all(status.ready for status in (await self._statuses()).values())

    async def leader(self) -> int | None:
        """Return the member that leads."""
        statuses = await self._statuses()
        return next((each for each, status in statuses.items() if status.leads), None)

    async def processor_time(self) -> float:
        """Return the seconds of processor time that all members have used."""
        return sum(status.processor for status in (await self._statuses()).values())

    async def run(self, load: wire.Load, leader: int) -> wire.LoadResult:
        """Run a load in the leader's process."""
        result = await self._request(leader, load)
        if not isinstance(result, wire.LoadResult):
            raise MemberFailed(f"{self.name}: {result} is no result")
        return result

    async def fill(self, numbers: range, leader: int) -> None:
        """Put these keys of `stored_items`."""
        await self._request(leader, wire.Fill((numbers.start, numbers.stop)))

    async def snapshots(self) -> list[int]:
        """Return the last entry in the snapshot of each member."""
        return [status.snapshot_index for status in (await self._statuses()).values()]

    def kill(self, member: int) -> None:
        """Kill a process, and stop sending requests to it."""
        self._processes.pop(member).kill()


@asynccontextmanager
async def start_members(name: str, module: str, setups: list[wire.Setup]) -> AsyncIterator[Members]:
    """Run a process for each setup during the block."""
    async with AsyncExitStack() as stack:
        processes = [await stack.enter_async_context(_process(module, setup)) for setup in setups]
        members = Members(name, processes)
        await wait_until(members.is_ready)
        yield members


@asynccontextmanager
async def _process(module: str, setup: wire.Setup) -> AsyncIterator[Process]:
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", module, wire.encode(setup).decode(), stdin=PIPE, stdout=PIPE, cwd=ROOT
    )
    try:
        yield process
    finally:
        if process.stdin is not None and process.returncode is None:
            process.stdin.close()  # the process stops at the end of its input
        try:
            await asyncio.wait_for(process.wait(), 10.0)
        except TimeoutError:
            process.kill()
            await process.wait()


@asynccontextmanager
async def wraft(
    journal: Path | None, *, patient: bool = True, coordination: bool = False
) -> AsyncIterator[Members]:
    """Run three members of this project. `journal` is the folder for their journals."""
    session = token_hex(16)
    folder = "" if journal is None else str(journal)
    addresses = free_addresses(3)
    setups = [
        wire.Setup(position, addresses, session, folder, patient, coordination=coordination)
        for position in range(3)
    ]
    async with start_members("ours", "benchmarks.servers.wraft_member", setups) as members:
        yield members


@asynccontextmanager
async def pysyncobj(journal: Path | None, *, encrypted: bool = False) -> AsyncIterator[Members]:
    """Run three members of PySyncObj. `journal` is the folder for their journals."""
    addresses = free_addresses(3)
    folder = "" if journal is None else str(journal)
    password = "secret" if encrypted else ""
    setups = [wire.Setup(position, addresses, password, folder) for position in range(3)]
    name = "PySyncObj, encrypted" if encrypted else "PySyncObj"
    async with start_members(name, "benchmarks.servers.pysyncobj_member", setups) as members:
        yield members
