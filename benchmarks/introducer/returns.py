"""Measures how clients come back: `python -m benchmarks.introducer.returns`.

Thousands of members lose their introducer at the same moment. They must not all return at the same
moment, yet nobody should wait for long.
"""

import argparse
import asyncio
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from contextlib import ExitStack
from functools import partial
from typing import Final

from benchmarks.introducer.returning_clients import Member
from benchmarks.servers.system import free_addresses
from tools.harness.options import whole_number
from tools.harness.processes import kill_tree
from wraft.cli.unstable.open_files import raise_file_limit

_OUTAGE: Final = 20
_STARTS_A_SECOND: Final = 1000


class Returns:
    """All members, and when they were in their rooms again."""

    def __init__(self, count: int, port: int) -> None:
        self.count = count
        self._joined: dict[int, float] = {}
        """When each member was back for the first time."""
        self._changed = asyncio.Event()
        self.members = [
            Member(number, port, partial(self._on_joined, number)) for number in range(count)
        ]

    async def start(self) -> None:
        """Let all members join."""
        for number, member in enumerate(self.members):
            member.start()
            if number % (_STARTS_A_SECOND // 10) == 0:
                await asyncio.sleep(0.1)
        await self._wait_for_all()

    async def measure(self, name: str, happen: Callable[[], Awaitable[None]]) -> None:
        """Let something happen, and print how many members were back in each second after it."""
        before = sum(member.losses for member in self.members)
        attempts = sum(member.attempts for member in self.members)
        self._joined.clear()
        await happen()
        started = time.monotonic()
        await self._wait_for_all()
        times = sorted(joined - started for joined in self._joined.values())
        seconds = Counter(int(joined) for joined in times)
        losses = sum(member.losses for member in self.members) - before
        tries = sum(member.attempts for member in self.members) - attempts
        print(f"{name}: {tries:,} connections, and {losses:,} members noticed a loss.")
        print(f"  Half are back after {times[len(times) // 2]:.1f} s, all after {times[-1]:.1f} s:")
        print(" ", *(seconds[second] for second in range(int(times[-1]) + 1)))

    def _on_joined(self, number: int) -> None:
        self._joined.setdefault(number, time.monotonic())
        self._changed.set()

    async def _wait_for_all(self) -> None:
        while len(self._joined) < self.count:
            self._changed.clear()
            await self._changed.wait()


def _start(port: int, connections: int) -> subprocess.Popen[bytes]:
    options = ["--connections", str(connections + 1000), "--log-level", "error"]
    return subprocess.Popen(  # noqa: S603  our own program
        [sys.executable, "-m", "wraft", "introducer", "--port", str(port), *options],
        stdout=subprocess.PIPE,
        start_new_session=True,
    )


async def run(count: int) -> None:
    """Kill the introducer, and start it again: first immediately, then after an outage."""
    port = int(free_addresses(1)[0].rpartition(":")[2])
    process = _start(port, count)
    with ExitStack() as stack:
        stack.callback(lambda: kill_tree(process))
        if process.stdout is not None:
            process.stdout.readline()  # it listens
        returns = Returns(count, port)
        await returns.start()

        async def restart(after: float) -> None:
            nonlocal process
            kill_tree(process)
            await asyncio.sleep(after)
            process = _start(port, count)

        await returns.measure("Killed, and started again", partial(restart, 0))
        await returns.measure(f"The same, {_OUTAGE} s later", partial(restart, _OUTAGE))
        for member in returns.members:
            member.stop()
        await asyncio.sleep(0)


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.introducer.returns", description=__doc__)
    parser.add_argument("--clients", type=whole_number(100), default=10_000, help="their number")
    count = parser.parse_args(arguments).clients
    raise_file_limit(count + 1000)
    asyncio.run(run(count))


if __name__ == "__main__":
    main(sys.argv[1:])
