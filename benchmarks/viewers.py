"""What viewers cost the member that serves them, in a cluster without keepers.

It is the worst case: the only member leads, stores in memory, and serves all viewers. These are
real ones, over WebRTC, but all in one other process. The member's processor time is counted. On a
busy machine the ratio is too high: the writes get less time, and the viewers do not.
"""

import argparse
import asyncio
import secrets
import statistics
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from typing import Any, NamedTuple

from msgspec import Struct

from tools.harness.introducer import IntroducerProcess
from wraft.core import Node, Viewer
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.introducer.process import raise_file_limit
from wraft.transport.common.view_key import ViewKey
from wraft.transport.keeper import view_key_of
from wraft.transport.keeper.feed import Feed, follow_members
from wraft.transport.keeper.native import NativePlatform
from wraft.transport.webrtc import SERVING_VIEWERS, VIEWING
from wraft.transport.webrtc.native.transport import NativeTransport


class Titles(Struct):
    """A list of a fixed length."""

    titles: dict[int, str] = {}

    def apply(self, command: tuple[int, str]) -> None:
        """Set a title."""
        self.titles[command[0]] = command[1]


class Cost(NamedTuple):
    """Of the member's process."""

    microseconds: float
    """Processor time for each write."""
    cores: float
    latency: float
    """Microseconds of the median write."""


async def view(url: str, key: ViewKey, count: int) -> None:
    """Run viewers. Print a line when all are live, and end with the standard input."""
    connect, live = partial(NativeTransport, url, settings=VIEWING), asyncio.Semaphore(0)
    tasks = []
    for _ in range(count):
        viewer = Viewer(Titles())
        report = lambda status: live.release() if status.is_live else None  # noqa: E731  one use
        following = follow_members(key, viewer, report, connect, NativePlatform())
        tasks.append(asyncio.create_task(following))
        await live.acquire()
    print(flush=True)
    await asyncio.to_thread(sys.stdin.read)
    for task in tasks:
        task.cancel()
    await asyncio.wait(tasks)


@asynccontextmanager
async def viewers(url: str, key: ViewKey, count: int) -> AsyncIterator[None]:
    """Run viewers in another process during the block."""
    pipe = asyncio.subprocess.PIPE
    arguments = "--viewers", str(count), "--view", url, str(key)
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "benchmarks.viewers", *arguments, stdin=pipe, stdout=pipe
    )
    try:
        if process.stdout is None or not await process.stdout.readline():
            raise RuntimeError("the viewers have ended")
        yield
    finally:
        await process.communicate(b"")


async def write(node: Node[Any, Any], items: int, seconds: float, pause: float) -> Cost:
    """Write one title after the other, with a pause between two."""
    began, used, latencies = time.monotonic(), time.process_time(), list[float]()
    while (now := time.monotonic()) < began + seconds:
        await node.propose((len(latencies) % items, secrets.token_hex(10)))
        latencies.append(time.monotonic() - now)
        await asyncio.sleep(pause)
    used = time.process_time() - used
    return Cost(used / len(latencies) * 1e6, used / seconds, statistics.median(latencies) * 1e6)


async def measure(url: str, count: int, items: int, seconds: float) -> None:
    """Print the costs without viewers, with them, and again without."""
    key, platform = secrets.token_hex(16), NativePlatform()
    transport = MemoryNetwork().transport()
    connect = partial(NativeTransport, url, settings=SERVING_VIEWERS)
    async with (
        Node(
            Titles(), node_id="one", storage=MemoryStorage(), transport=transport, bootstrap=True
        ) as node,
        Feed(node, key, connect, platform) as feed,
    ):

        async def row(name: str) -> float:
            busy = await write(node, items, seconds, 0)
            calm = await write(node, items, seconds, 0.1)
            print(
                f"{name:<16}{len(feed.viewers):>8}{busy.microseconds:>22.1f}"
                f"{calm.cores:>24.1%}{calm.latency:>14.0f}"
            )
            return busy.microseconds

        await node.propose_many([(number, secrets.token_hex(10)) for number in range(items)])
        print(f"{'':<16}{'viewers':>8}{'µs a write, at most':>22}", end="")
        print(f"{'of a core, 10 a second':>24}{'latency, µs':>14}")
        before = await row("no link to view")
        feed.invite()
        async with viewers(url, await view_key_of(key, platform), count):
            during = await row("with viewers")
        after = await row("they have left")
        print(f"A write takes {2 * during / (before + after):.2f} times the processor time.")


def main() -> None:
    """Measure, or be the process of the viewers."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--viewers", type=int, default=200)
    parser.add_argument("--items", type=int, default=100, help="of the list")
    parser.add_argument("--seconds", type=float, default=10, help="of each measurement")
    parser.add_argument("--view", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    raise_file_limit(10 * options.viewers + 100)
    if options.view:
        asyncio.run(view(options.view[0], ViewKey.parse(options.view[1]), options.viewers))
        return
    introducer = IntroducerProcess()
    introducer.start()
    try:
        asyncio.run(measure(introducer.url, options.viewers, options.items, options.seconds))
    finally:
        introducer.kill()


if __name__ == "__main__":
    main()
