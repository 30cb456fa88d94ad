"""Measures the cost of wraft.core: `python -m benchmarks.core`, or `make bench-core`.

Three members run in one process, with storage and network in memory, and commands have 60 bytes.
"Sequential" has one proposal at a time, "pipelined" 256. The cost of a commit is that of all three
members.
"""

import argparse
import asyncio
import os
import platform
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median

import msgspec

from benchmarks.cluster import (
    THRIFTY,
    Member,
    leader_of_three,
    propose_each,
    propose_from_threads,
    propose_in_batches,
    propose_in_tasks,
    read_each,
    submit_many,
)
from benchmarks.follower import Follower
from benchmarks.stopwatch import Figure, Machine, Report, Stopwatch
from tools.harness.options import number, whole_number

OUTSTANDING = 256


async def run(*, scale: float, repeats: int, longest: int) -> Report:
    """Make all measurements.

    :param scale: multiplies the number of operations of each
    :param longest: the length of the longest log, in entries
    """
    load = os.getloadavg() if hasattr(os, "getloadavg") else None
    watch = Stopwatch(repeats)
    one = max(int(2000 * scale), 20)
    many = max(int(40 * scale), 4) * OUTSTANDING
    async with leader_of_three() as leader:
        await watch.measure("sequential, propose", one, lambda: propose_each(leader, one))
        await watch.measure("sequential, read", one, lambda: read_each(leader, one))
        await watch.measure("sequential, submit", one, lambda: submit_many(leader, one, 1))
        await watch.measure(
            "pipelined, propose", many, lambda: propose_in_tasks(leader, many, OUTSTANDING)
        )
        await watch.measure(
            "pipelined, propose_many", many, lambda: propose_in_batches(leader, many, OUTSTANDING)
        )
        await watch.measure(
            "pipelined, submit", many, lambda: submit_many(leader, many, OUTSTANDING)
        )
        if sys.platform != "emscripten":  # It has no threads.
            await _measure_threads(watch, leader, one)
    async with leader_of_three(THRIFTY) as leader:
        await submit_many(leader, one, 1)
        await watch.measure("sequential, thrifty", one, lambda: submit_many(leader, one, 1))
        await watch.measure(
            "pipelined, thrifty", many, lambda: submit_many(leader, many, OUTSTANDING)
        )
    await _measure_follower(watch, max(int(5000 * scale), 100))
    async with leader_of_three() as leader:
        await _measure_long_logs(watch, leader, longest, many)
    machine = Machine(
        f"{platform.python_implementation()} {platform.python_version()}, {sys.platform}",
        load,
        float(median(watch.calibrations)),
    )
    return Report(machine, watch.figures)


async def _measure_threads(watch: Stopwatch, leader: Member, count: int) -> None:
    sixteen = count // 16 * 16
    await watch.measure(
        "sequential, from a thread", count, lambda: propose_from_threads(leader, count, 1)
    )
    await watch.measure("16 tasks, propose", sixteen, lambda: propose_in_tasks(leader, sixteen, 16))
    await watch.measure("16 threads", sixteen, lambda: propose_from_threads(leader, sixteen, 16))


async def _measure_follower(watch: Stopwatch, count: int) -> None:
    follower = Follower()
    messages = [follower.messages(count) for _ in range(watch.repeats + 1)]
    batches = iter(messages)
    await watch.measure("follower's wake", count, lambda: follower.follow(next(batches)))


async def _measure_long_logs(watch: Stopwatch, leader: Member, longest: int, count: int) -> None:
    """Measure commits with logs of 1000 entries, 10,000 and so on."""
    length = 1000
    while length <= longest:
        missing = length - leader.status().log.last_index
        if missing > 0:
            await submit_many(leader, missing, OUTSTANDING)
        await watch.measure(
            f"pipelined, log of {length:,}", count, lambda: submit_many(leader, count, OUTSTANDING)
        )
        length *= 10


def table(report: Report, before: Report | None) -> str:
    """Format the report as text.

    :param before: an earlier report: adds how many times faster this one is, by calibrations
    """
    machine = report.machine
    load = f", load {machine.load[0]:.1f}" if machine.load else ""
    known = {figure.name: figure for figure in before.figures} if before else {}
    lines = [
        f"{machine.python}{load}; a calibration takes {machine.calibration * 1e6:.2f} us",
        "",
        f"{'':28}{'per second':>12}{'per CPU s':>12}{'us CPU':>9}{'calibrations':>14}"
        + ("  times faster" if before else ""),
    ]
    lines += [_line(figure, known.get(figure.name)) for figure in report.figures]
    return "\n".join(lines)


def _line(figure: Figure, before: Figure | None) -> str:
    line = (
        f"{figure.name:28}{1 / figure.wall:12,.0f}{1 / figure.processor:12,.0f}"
        f"{figure.processor * 1e6:9.1f}{figure.calibrations:14.1f}"
    )
    if before is not None:
        line += f"{before.calibrations / figure.calibrations:14.2f}"
    return line


async def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--scale", type=number(0.001), default=1.0, help="multiplies the length of measurements")
    add("--repeats", type=whole_number(1), default=5, help="repeats of each measurement")
    add("--longest", type=whole_number(0), default=100_000, help="entries of the longest log")
    add("--json", type=Path, metavar="FILE", help="write the report to this file")
    add("--compare", type=Path, metavar="FILE", help="compare with an earlier report from --json")
    options = parser.parse_args(arguments)
    before = None
    if options.compare is not None:
        before = msgspec.json.decode(options.compare.read_bytes(), type=Report)
    report = await run(scale=options.scale, repeats=options.repeats, longest=options.longest)
    print(table(report, before))
    if options.json is not None:
        options.json.write_bytes(msgspec.json.format(msgspec.json.encode(report)))


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:]))
