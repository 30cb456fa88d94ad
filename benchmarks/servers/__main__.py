"""Compares members in processes with PySyncObj and etcd: `python -m benchmarks.servers`.

Systems are compared only if they store data equally safely. Each round runs every load on each of
them, one after the other, so that other work of the machine affects all. All processes run all the
time; without a load they only send heartbeats.
"""

import argparse
import asyncio
import logging
import os
import platform
import sys
from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack
from itertools import count
from operator import gt
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp
from typing import Final

import msgspec
from msgspec.structs import replace

from benchmarks.servers import clients, etcd, members
from benchmarks.servers.closed_loop import PREFIX
from benchmarks.servers.report import CLIENT, ELECTION, Machine, Report, Rounds, table
from benchmarks.servers.system import System, measure, replace_leader
from benchmarks.servers.wire import Load, LoadResult
from tools.harness.options import number, whole_number
from tools.harness.repository import ROOT

MEMORY, JOURNAL, DISK = "memory", "journal", "disk"
DURABILITIES: Final = (MEMORY, JOURNAL, DISK)
SEPARATE: Final = "16 separate clients"
WARM_UP: Final = 0.3
"""Seconds for which each load runs before the first round."""
LOADS: Final = {
    "1 write": Load(1, WARM_UP),
    "256 writes": Load(256, WARM_UP),
    SEPARATE: Load(16, WARM_UP, clients=16),
    "1 read": Load(1, WARM_UP, reads=True),
    "256 reads": Load(256, WARM_UP, reads=True),
}
PUBLISHED_LOADS: Final = ("1 write", "256 writes", SEPARATE, "256 reads")
KEYS: Final = (500_000,)

RAM_DISK: Final = Path("/dev/shm")  # noqa: S108  each run makes a folder of its own
"""Here a flush costs nothing: so journals are compared with one that is never flushed."""


class Plan(msgspec.Struct, frozen=True):
    """What to measure, and for how long."""

    rounds: int
    seconds: float
    durabilities: tuple[str, ...] = DURABILITIES
    loads: tuple[str, ...] = tuple(LOADS)
    elections: int = 0
    """How often each system loses its leader."""
    keys: tuple[int, ...] = ()
    """The sizes of the states that are compared with etcd's."""
    clients: bool = False
    """Whether to compare a custom State and its watches with `Coordination`."""

    def load(self, name: str) -> Load:
        """Return one of `LOADS`, with the length of a round."""
        return replace(LOADS[name], seconds=self.seconds)


def _new_folder(data: Path) -> Path:
    return Path(mkdtemp(dir=data))


def systems(durability: str, data: Path) -> list[AbstractAsyncContextManager[System]]:
    """Return the systems that can store data like this, ours first."""
    if durability == DISK:
        with_tls = (False, True) if etcd.is_installed() else ()
        return [
            members.wraft(_new_folder(data)),
            members.wraft_over_aiortc(_new_folder(data)),
            clients.servers(CLIENT, _new_folder(data)),
            *(etcd.etcd(_new_folder(data), tls=tls) for tls in with_tls),
        ]
    ours, plain, encrypted = (
        _new_folder(data) if durability == JOURNAL else None for _ in range(3)
    )
    return [
        members.wraft(ours),
        members.pysyncobj(plain),
        members.pysyncobj(encrypted, encrypted=True),
    ]


async def run(plan: Plan, disk: Path) -> Report:
    """Make all measurements.

    :param disk: an existing folder on a real disk
    """
    before = os.getloadavg()[0]
    rounds = Rounds(clients.BASELINES)
    for durability in plan.durabilities:
        if durability == JOURNAL and not RAM_DISK.is_dir():
            continue
        place = RAM_DISK if durability == JOURNAL else disk
        with TemporaryDirectory(dir=place, prefix="bench-servers-") as data:
            await _compare(plan, durability, Path(data), rounds)
    if plan.clients:
        with TemporaryDirectory(dir=disk, prefix="bench-servers-") as data:
            await _compare_clients(plan, Path(data), rounds)
    for keys in plan.keys:
        with TemporaryDirectory(dir=disk, prefix="bench-servers-") as data:
            await _compare_at_size(plan, keys, Path(data), rounds)
    for _ in range(plan.elections):
        with TemporaryDirectory(dir=disk) as data:
            await _elect(Path(data), rounds)
    machine = Machine(
        f"{platform.python_implementation()} {platform.python_version()}, {sys.platform}",
        os.cpu_count() or 1,
        (before, os.getloadavg()[0]),
    )
    return Report(machine, plan.rounds, plan.seconds, rounds.figures())


async def _compare(plan: Plan, durability: str, data: Path, rounds: Rounds) -> None:
    async with AsyncExitStack() as stack:
        started = [await stack.enter_async_context(system) for system in systems(durability, data)]
        for round_ in range(plan.rounds + 1):
            for load in plan.loads:
                for system in started:
                    if load == SEPARATE and isinstance(system, members.Members):
                        continue  # It has no clients.
                    result = await measure(system, plan.load(load) if round_ else LOADS[load])
                    if round_:  # the first one warms up
                        rounds.add(f"{load}, {durability}", system.name, *result)


async def _compare_clients(plan: Plan, data: Path, rounds: Rounds) -> None:
    """Compare a custom State with `Coordination`, and its writes with and without watches."""
    async with (
        clients.servers(CLIENT, _new_folder(data)) as coordination,
        clients.servers(clients.CUSTOM, _new_folder(data)) as custom,
    ):
        watched = [custom.named(clients.IDLE), custom.named(clients.CHANGING)]
        for system in coordination, custom:  # Warms up, and stores the keys that are read.
            await measure(system, Load(1000, plan.seconds))
        for _ in range(plan.rounds):
            for load in (name for name in plan.loads if name != SEPARATE):
                systems = [coordination, custom]
                if not LOADS[load].reads:
                    systems += watched
                for system in systems:
                    result = await measure(system, plan.load(load))
                    rounds.add(f"{load}, wraft run", system.name, *result)


async def _compare_at_size(plan: Plan, keys: int, data: Path, rounds: Rounds) -> None:
    """Measure with so many keys in the state. Our longest pause is that of a snapshot."""
    async with AsyncExitStack() as stack:
        ours = await stack.enter_async_context(clients.servers(CLIENT, _new_folder(data)))
        started: list[clients.Servers | etcd.Etcd] = [ours]
        if etcd.is_installed():
            started.append(await stack.enter_async_context(etcd.etcd(data)))
        for system in started:
            leader = await system.leader() or 0
            for first in range(0, keys, 1000):
                await system.fill(range(first, min(first + 1000, keys)), leader)

        async def run_round(name: str, load: Load) -> None:
            for system in started:
                rounds.add(f"{name}, {keys:,} keys", system.name, *await measure(system, load))

        for _ in range(plan.rounds):
            await run_round("10 by prefix", Load(1, plan.seconds, reads=True, prefix=PREFIX))
            await run_round("1 write", plan.load("1 write"))
            await run_round("256 reads", plan.load("256 reads"))
        before = await ours.snapshots()
        for done in count():
            if done >= plan.rounds and all(map(gt, await ours.snapshots(), before, strict=False)):
                break
            await run_round("256 writes", plan.load("256 writes"))


async def _elect(data: Path, rounds: Rounds) -> None:
    """Measure how long each system needs for a new leader, with its default settings."""
    clusters: list[AbstractAsyncContextManager[System]] = [
        clients.servers(CLIENT, _new_folder(data), patient=False),
        *([etcd.etcd(_new_folder(data), patient=False)] if etcd.is_installed() else []),
    ]
    for cluster in clusters:
        async with cluster as system:
            seconds = await replace_leader(system)
        rounds.add(ELECTION, system.name, LoadResult(1, seconds, seconds, seconds), 0.0)


async def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.servers", description=__doc__)
    add = parser.add_argument
    add("--rounds", type=whole_number(1), default=9, help="rounds of all measurements")
    add("--seconds", type=number(0.01), default=1.0, help="length of each measurement")
    add("--durability", nargs="*", choices=DURABILITIES, default=(MEMORY, DISK))
    add("--loads", nargs="+", choices=tuple(LOADS), default=PUBLISHED_LOADS)
    add("--keys", nargs="*", type=whole_number(1), default=KEYS, help="sizes of the state")
    add("--elections", type=whole_number(0), default=3, help="how often to kill a leader")
    add(
        "--clients",
        action="store_true",
        help="compare a custom State and its watches with coordination, in `wraft run` processes",
    )
    add("--data", type=Path, default=ROOT / "build", help="folder for journals, on a real disk")
    add("--json", type=Path, metavar="FILE", help="write the report to this file")
    add("--compare", type=Path, metavar="FILE", help="compare with an earlier report from --json")
    options = parser.parse_args(arguments)
    before = None
    if options.compare is not None:
        before = msgspec.json.decode(options.compare.read_bytes(), type=Report)
    plan = Plan(
        options.rounds,
        options.seconds,
        tuple(options.durability),
        tuple(options.loads),
        options.elections,
        tuple(options.keys),
        options.clients,
    )
    logging.basicConfig(level=logging.WARNING)
    options.data.mkdir(exist_ok=True)
    report = await run(plan, options.data)
    print(table(report, before))
    if options.json is not None:
        options.json.write_bytes(msgspec.json.format(msgspec.json.encode(report)))


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:]))
