"""Runs clusters whose members are Python processes, and sends them requests."""

import asyncio
import sys
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

from msgspec.structs import replace

from benchmarks.servers import wire
from benchmarks.servers.report import AIORTC, OURS
from benchmarks.servers.system import TIMEOUT, MemberFailed, free_addresses, wait_until
from tools.harness.repository import ROOT
from wraft import introducer
from wraft.transport.common import Durability, new_key

_WRAFT = "benchmarks.servers.wraft_member"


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
        replies = {
            process: await self._request(process, wire.GetStatus()) for process in self._processes
        }
        return {
            member: reply for member, reply in replies.items() if isinstance(reply, wire.Status)
        }

    async def is_ready(self) -> bool:
        """Whether the cluster is complete and has a leader."""
        return all(status.ready for status in (await self._statuses()).values())

    async def leader(self) -> int | None:
        """Return the member that leads."""
        statuses = await self._statuses()
        return next((member for member, status in statuses.items() if status.leads), None)

    async def processor_time(self) -> float:
        """Return the seconds of processor time that all members have used."""
        return sum(status.processor for status in (await self._statuses()).values())

    async def run(self, load: wire.Load, leader: int) -> wire.LoadResult:
        """Run a load in the leader's process."""
        result = await self._request(leader, load)
        if not isinstance(result, wire.LoadResult):
            raise MemberFailed(f"{self.name}: {result} is no result")
        return result

    def kill(self, member: int) -> None:
        """Kill a process, and stop sending requests to it."""
        self._processes.pop(member).kill()


@asynccontextmanager
async def _cluster(
    name: str, module: str, first: wire.Setup, python: str = sys.executable
) -> AsyncIterator[list[Process]]:
    """Run a process for each address during the block, which begins when they have a leader."""
    async with AsyncExitStack() as stack:
        processes = [
            await stack.enter_async_context(
                _process(python, module, replace(first, position=position))
            )
            for position in range(len(first.addresses))
        ]
        await wait_until(Members(name, processes).is_ready)
        yield processes


@asynccontextmanager
async def _process(python: str, module: str, setup: wire.Setup) -> AsyncIterator[Process]:
    process = await asyncio.create_subprocess_exec(
        python, "-m", module, wire.encode(setup).decode(), stdin=PIPE, stdout=PIPE, cwd=ROOT
    )
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()  # A graceful stop would wait to transfer leadership.
        await process.wait()


def _setup(journal: Path | None) -> wire.Setup:
    return wire.Setup(0, free_addresses(3), new_key(Durability.DISK), str(journal or ""))


@asynccontextmanager
async def wraft(journal: Path | None, python: str = sys.executable) -> AsyncIterator[Members]:
    """Run three members of this project over TCP. `journal` is the folder for their journals."""
    async with _cluster(OURS, _WRAFT, _setup(journal), python) as processes:
        yield Members(OURS, processes)


@asynccontextmanager
async def wraft_over_aiortc(journal: Path) -> AsyncIterator[Members]:
    """Run three members that connect over WebRTC, and their introducer."""
    async with introducer.serve("127.0.0.1", 0) as server:
        setup = replace(_setup(journal), introducer=f"ws://127.0.0.1:{server.port}/v1")
        async with _cluster(AIORTC, _WRAFT, setup) as processes:
            yield Members(AIORTC, processes)


@asynccontextmanager
async def pysyncobj(journal: Path | None, *, encrypted: bool = False) -> AsyncIterator[Members]:
    """Run three members of PySyncObj. `journal` is the folder for their journals."""
    setup = replace(_setup(journal), session="secret" if encrypted else "")
    name = "PySyncObj, encrypted" if encrypted else "PySyncObj"
    async with _cluster(name, "benchmarks.servers.pysyncobj_member", setup) as processes:
        yield Members(name, processes)
