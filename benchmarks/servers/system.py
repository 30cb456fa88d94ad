"""What all clusters that are compared have in common."""

import asyncio
import os
import time
from asyncio.subprocess import DEVNULL, Process
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Protocol

from benchmarks.servers.wire import Load, LoadResult
from tools.harness.ports import free_ports
from wraft.core import Config

TIMEOUT = 60.0

# A busy machine can stop a process for longer than a heartbeat; that must cause no election.
CONFIG = Config(heartbeat_interval=0.5, election_timeout=5.0)


class MemberFailed(Exception):
    """A member could not handle a request; the message says why."""


class System(Protocol):
    """A running cluster of three processes. They are numbered from 0."""

    name: str

    async def leader(self) -> int | None:
        """Return the member that leads, as far as the running ones know."""

    async def processor_time(self) -> float:
        """Return the seconds of processor time that all members have used."""

    async def run(self, load: Load, leader: int) -> LoadResult:
        """Send a load to the leader.

        :raises MemberFailed: a request failed
        """

    def kill(self, member: int) -> None:
        """Kill a process with SIGKILL."""


async def measure(system: System, load: Load) -> tuple[LoadResult, float]:
    """Return the result of a load, and the processor seconds of all members.

    :raises MemberFailed: a request failed, or the result includes an election
    """
    leader = await system.leader()
    if leader is None:
        raise MemberFailed(f"{system.name}: there is no leader")
    before = await system.processor_time()
    result = await system.run(load, leader)
    processor = await system.processor_time() - before
    if await system.leader() != leader:
        raise MemberFailed(f"{system.name}: the leader changed during a measurement")
    return result, processor


async def replace_leader(system: System) -> float:
    """Kill the leader. Return the seconds until another member leads.

    :raises TimeoutError: no other one leads
    """
    old = await system.leader()
    if old is None:
        raise MemberFailed(f"{system.name}: there is no leader")
    started = time.perf_counter()
    system.kill(old)

    async def is_replaced() -> bool:
        return await system.leader() not in {None, old}

    await wait_until(is_replaced)
    return time.perf_counter() - started


@asynccontextmanager
async def restarted(processes: dict[int, Process], member: int) -> AsyncIterator[None]:
    """Kill a member, and run its command again during the block."""
    old = processes[member]
    command, folder = _command_of(old)
    old.kill()
    await old.wait()
    processes[member] = new = await asyncio.create_subprocess_exec(
        *command, stdin=DEVNULL, stdout=DEVNULL, stderr=DEVNULL, cwd=folder
    )
    try:
        yield
    finally:
        if new.returncode is None:
            new.kill()
        await new.wait()


def _command_of(process: Process) -> tuple[list[bytes], Path]:
    files = Path(f"/proc/{process.pid}")
    return (files / "cmdline").read_bytes().split(b"\0")[:-1], (files / "cwd").readlink()


async def wait_until(condition: Callable[[], Awaitable[bool]]) -> None:
    """Wait until a condition is true.

    :raises TimeoutError: it takes too long
    """
    async with asyncio.timeout(TIMEOUT):
        while True:
            if await condition():
                return
            await asyncio.sleep(0.005)


def processor_time_of(process: Process) -> float:
    """Return the seconds of processor time that a process has used."""
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def free_addresses(count: int) -> tuple[str, ...]:
    """Return free addresses, for systems that need all at their start."""
    return tuple(f"127.0.0.1:{port}" for port in free_ports(count))
