"""What stored lists, open lists and writes cost a keeper. For Linux.

The keeper is one process of `wraft introducer --keep`. An open list has one window, which leads and
passes one heartbeat a second to a real connection. It is measured both quiet, as when it is alone,
and with every heartbeat sent, as when other windows are open. A write is compared with its floor: a
ping to the same process, and the sync of one page in a file.

With `--viewers`, it measures only what viewers cost a writer. They run in a process of their own,
and neither decrypt nor apply, because real ones are on other devices.
"""

import argparse
import asyncio
import contextlib
import math
import multiprocessing
import os
import random
import statistics
import tempfile
import time
from collections.abc import Awaitable, Callable, Iterator
from multiprocessing.synchronize import Event
from pathlib import Path
from typing import Final, NamedTuple

from tools.harness.introducer import IntroducerProcess
from tools.harness.keeper_client import KeeperClient
from tools.harness.postgresql import Postgresql
from wraft.cli.open_files import raise_file_limit
from wraft.core._keeper import Keeper
from wraft.core._types import COMMAND, Entry
from wraft.core._wire.messages import AppendEntries, Header
from wraft.keeper import Limits
from wraft.keeper._group_commit import SECONDS_IN_DAY, open_database
from wraft.keeper._stored_copy import Transaction
from wraft.transport.common import Kind, new_key
from wraft.transport.keeper._connection import KeeperConnection, KeeperInfo, Owner
from wraft.transport.keeper._quiet import QUIET_SECONDS
from wraft.transport.keeper._transport import DEFAULT_SETTINGS
from wraft.transport.keeper.native import NativePlatform

ENTRY_BYTES: Final = 150
"""An item of a list, with its session and its encryption."""
NETWORK_SECONDS: Final = 0.02
"""A round trip to a server in the same country."""
OPEN_PART: Final = 0.01
"""Of a million lists, in the busiest moment."""

_ROUNDS: Final = 300
_LONGEST_SECONDS: Final = 10.0
"""For all rounds of one measurement: a busy machine does fewer."""
_BATCH: Final = 50
_LIMITS: Final = Limits(
    copy_bytes=10**9, total_bytes=10**15, address_copies=0, days=0, room_members=0
)


class Cost(NamedTuple):
    """Of the keeper's process."""

    memory: int
    """Bytes."""
    cores: float


def fill(location: str, lists: int, entries: int) -> int:
    """Store lists, and return the bytes of the database."""
    data = os.urandom(ENTRY_BYTES)
    log = tuple(Entry(index + 1, 1, COMMAND, data) for index in range(entries))
    request, today = AppendEntries(1, 0, 0, entries, log), int(time.time() // SECONDS_IN_DAY)
    is_sqlite = "://" not in location
    batch = 1000 if is_sqlite else _BATCH
    with contextlib.closing(open_database(location)) as database:
        for first in range(0, lists, batch):
            rooms = [os.urandom(32) for _ in range(min(batch, lists - first))]
            transaction = Transaction(database, _LIMITS, rooms, today=today)
            for room in rooms:
                transaction.create(room).answer(Keeper(), "ann", Header("cluster"), request, 0)
            transaction.commit(0)
        ((size,),) = database.execute(
            "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size"
            if is_sqlite
            else "SELECT pg_database_size(current_database())"
        )
    return int(size)


class Process:
    """A running server, on Linux."""

    def __init__(self, number: int, port: int) -> None:
        self.port = port
        self._files = Path(f"/proc/{number}")

    def memory(self) -> int:
        """Return the bytes of memory that the process uses now: its resident set."""
        pages = int((self._files / "statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")

    def processor_time(self) -> float:
        """Return the seconds of processor time that it has used."""
        fields = (self._files / "stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def running(location: str, connections: int) -> Iterator[Process]:
    """Run a keeper during the block."""
    introducer, most = IntroducerProcess(), str(connections + 10)
    introducer.start("--keep", location, "--connections", most)
    try:
        yield Process(introducer.pid, introducer.port)
    finally:
        introducer.kill()


async def watch(process: Process, seconds: float) -> Cost:
    """Return what the process uses during this time."""
    began, used = time.monotonic(), process.processor_time()
    await asyncio.sleep(seconds)
    return Cost(process.memory(), (process.processor_time() - used) / (time.monotonic() - began))


async def median_seconds(*actions: Callable[[], Awaitable[object]]) -> list[float]:
    """Time actions in turn, so that all meet the same load of the machine."""
    samples: list[list[float]] = [[] for _ in actions]
    end = time.monotonic() + _LONGEST_SECONDS
    while len(samples[0]) < _ROUNDS and time.monotonic() < end:
        for action, taken in zip(actions, samples, strict=True):
            began = time.perf_counter()
            await action()
            taken.append(time.perf_counter() - began)
    return [*map(statistics.median, samples)]


async def measure_write(port: int, room: int, folder: Path) -> str:
    """Describe the latency of a write."""
    async with KeeperClient(port, room) as ann:
        await ann.enter()
        await ann.read()

        async def ping() -> None:
            await (await ann.socket.ping())

        async def sync() -> None:
            os.pwrite(file.fileno(), os.urandom(4096), 0)
            os.fdatasync(file.fileno())

        with tempfile.TemporaryFile(dir=folder) as file:
            write, trip, disk = await median_seconds(
                lambda: ann.append(bytes(ENTRY_BYTES)), ping, sync
            )
    far = (write + NETWORK_SECONDS) / (trip + disk + NETWORK_SECONDS)
    return (
        f"{write * 1000:.2f} ms; round trip {trip * 1000:.2f} ms, sync {disk * 1000:.2f} ms:"
        f" {write / (trip + disk):.2f} times their sum. Calculated with"
        f" {NETWORK_SECONDS * 1000:g} ms of network: {far:.2f} times"
    )


class OpenLists(Owner):
    """Idle leaders. They connect within `spread` seconds, so that their timers are out of step."""

    def __init__(self, port: int, count: int, spread: float) -> None:
        self.may_go_quiet = True
        self.replies = 0
        self.all_open = asyncio.Event()
        self._info = KeeperInfo(f"ws://127.0.0.1:{port}")
        self._count = self._missing = count
        self._spread = spread

    def on_reply(self, _keeper: KeeperConnection, _payload: bytes, /) -> None:
        self.replies += 1

    async def run(self) -> None:
        async with asyncio.TaskGroup() as group:
            for _ in range(self._count):
                group.create_task(self._lead())

    async def _lead(self) -> None:
        await asyncio.sleep(random.uniform(0, self._spread))
        connection = KeeperConnection(
            self._info,
            self,
            platform=NativePlatform(),
            cluster_key=new_key(kind=Kind.KEPT),
            token="",
            settings=DEFAULT_SETTINGS,
        )
        connection.start("ann")
        try:
            await connection.create_copy()
            self._missing -= 1
            if not self._missing:
                self.all_open.set()
            while True:
                # A window that joins makes its leader active once, and keeps it from going quiet.
                is_joining = not self.may_go_quiet and not connection.peers
                if is_joining:
                    connection.peers = {"bob": 1}
                heartbeat = AppendEntries(1, 0, 0, 0, (), idle=not is_joining)
                connection.request(Header("cluster"), heartbeat, 64)
                await asyncio.sleep(1)
        finally:
            connection.close()
            await connection.wait_closed()


async def measure(location: str, folder: Path, options: argparse.Namespace) -> None:
    """Print all figures."""
    lists, count, seconds = options.lists, options.open, options.seconds

    async def watch_open(leaders: OpenLists, name: str) -> Cost:
        leaders.replies = 0
        cost = await watch(process, seconds)
        print(
            f"{count:,} open lists, {name}: {cost.memory / 1e6:.1f} MB, {cost.cores:.1%} of a core,"
            f" {cost.cores / count * 1e6:.0f} µs per list and second"
        )
        if leaders.replies < 0.9 * count * seconds:
            print("  too few heartbeats: the machine is too busy for the keeper or its clients")
        print(f"a write meanwhile: {await measure_write(process.port, lists, folder)}")
        return cost

    with running(location, count) as process:
        empty = await watch(process, min(seconds, 5))
    print(f"no list: {empty.memory / 1e6:.1f} MB, {empty.cores:.2%} of a core", flush=True)

    disk = fill(location, lists, options.entries)
    with running(location, count) as process:
        closed = await watch(process, min(seconds, 5))
        print(
            f"{lists:,} closed lists of {options.entries} entries: {closed.memory / 1e6:.1f} MB,"
            f" {closed.cores:.2%} of a core, {disk / lists / 1000:.1f} KB of disk each"
        )
        print(f"a write: {await measure_write(process.port, lists, folder)}", flush=True)

        async with asyncio.TaskGroup() as group:
            leaders = OpenLists(process.port, count, min(seconds, QUIET_SECONDS))
            task = group.create_task(leaders.run())
            await leaders.all_open.wait()
            await asyncio.sleep(seconds)  # Each connection first asks for the size of its copy.
            await watch_open(leaders, "quiet")
            leaders.may_go_quiet = False
            opened = await watch_open(leaders, "with every heartbeat")
            task.cancel()

    windows = 1_000_000 * OPEN_PART
    each_memory, each_cores = (opened.memory - closed.memory) / count, opened.cores / count
    processes = math.ceil(2 * windows * each_cores)
    print(
        f"a million lists, {OPEN_PART:.0%} of them open and none quiet:\n"
        f"  disk: 1,000,000 x {disk / lists / 1000:.1f} KB = {disk / lists / 1000:.1f} GB\n"
        f"  processor: {windows:,.0f} heartbeats per second x {each_cores * 1e6:.0f} µs ="
        f" {windows * each_cores:.1f} cores, so {processes} processes at half load\n"
        f"  memory: {processes} x {closed.memory / 1e6:.0f} MB + {windows:,.0f} x"
        f" {each_memory / 1000:.0f} KB ="
        f" {(processes * closed.memory + windows * each_memory) / 1e6:.0f} MB"
    )


def view(port: int, count: int, ready: Event) -> None:
    """Follow the list in room 1 with this many viewers, forever."""

    async def follow(entered: asyncio.Barrier) -> None:
        async with KeeperClient(port, 1) as viewer:
            await viewer.watch()
            reply = await viewer.fetch()
            await entered.wait()
            ready.set()
            while True:
                after = reply.request.after + len(reply.entries)
                reply = await viewer.fetch(after, waits=after == reply.last_index)
                viewer.passed.clear()

    async def run() -> None:
        entered = asyncio.Barrier(count)
        await asyncio.gather(*(follow(entered) for _ in range(count)))

    asyncio.run(run())


async def measure_viewers(process: Process, count: int, seconds: float) -> None:
    """Write in turn to a list without viewers, and to one with them."""
    context = multiprocessing.get_context("spawn")
    ready = context.Event()
    viewers = context.Process(target=view, args=(process.port, count, ready), daemon=True)
    async with KeeperClient(process.port, 0) as alone, KeeperClient(process.port, 1) as seen:
        await alone.enter()
        await seen.enter()
        viewers.start()
        if not await asyncio.to_thread(ready.wait, 120):
            raise TimeoutError("the viewers have not connected")
        for name, pause in ("20 writes per second", 0.05), ("back-to-back writes", 0):
            times: tuple[list[float], ...] = ([], [])
            cores = [0.0, 0.0]
            for turn in range(6):
                which = turn % 2
                end, used = time.monotonic() + seconds / 3, process.processor_time()
                while (began := time.monotonic()) < end:
                    await (alone, seen)[which].append(bytes(ENTRY_BYTES))
                    times[which].append(time.monotonic() - began)
                    await asyncio.sleep(pause)
                cores[which] += (process.processor_time() - used) / seconds
                await asyncio.sleep(seconds / 10)  # The viewers catch up.
            without, with_viewers = (1000 * statistics.mean(samples) for samples in times)
            print(
                f"{name}: a write takes {without:.2f} ms, and {with_viewers:.2f} ms with {count}"
                f" viewers ({with_viewers / without - 1:+.0%}); the keeper uses {cores[0]:.0%} and"
                f" {cores[1]:.0%} of a core"
            )
        if not viewers.is_alive():
            raise RuntimeError("the viewers have failed")
        viewers.kill()


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.keeper", description=__doc__)
    parser.add_argument("--lists", type=int, default=100_000, help="stored (%(default)s)")
    parser.add_argument("--entries", type=int, default=10, help="in each list (%(default)s)")
    parser.add_argument("--open", type=int, default=2000, help="open lists (%(default)s)")
    parser.add_argument("--seconds", type=float, default=40, help="of each watch (%(default)s)")
    parser.add_argument("--viewers", type=int, default=0, help="of one list, for example 200")
    parser.add_argument(
        "--postgresql",
        action="store_true",
        help="instead of SQLite; its own memory and processor time are not counted",
    )
    options = parser.parse_args()
    if min(options.open, options.lists, options.seconds) < 1:
        parser.error("--open, --lists and --seconds must be at least 1")
    raise_file_limit(options.open + options.viewers + 100)
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        location = str(folder)
        if options.postgresql:
            location = stack.enter_context(Postgresql(syncs=True)).new_database()
        if options.viewers:
            with running(location, options.viewers) as process:
                asyncio.run(measure_viewers(process, options.viewers, options.seconds))
        else:
            asyncio.run(measure(location, folder, options))


if __name__ == "__main__":
    main()
