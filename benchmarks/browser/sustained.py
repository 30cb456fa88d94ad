"""Writes for minutes, to see whether the rate, the latency and the storage stay the same."""

import asyncio
from collections.abc import Callable, Sequence
from statistics import median
from typing import Final

from msgspec import Struct

from benchmarks.browser.bench_cluster import BenchCluster, ClusterFailed, Point
from benchmarks.browser.loads import MANY_WRITES

STRETCH_SECONDS: Final = 5.0
STORAGE_INTERVAL: Final = 10.0
"""Seconds between two measurements of the storage, each of which takes some milliseconds."""
QUOTA: Final = 5 * 1024 * 1024
"""The code units that `localStorage` can hold."""

OBSERVE_TASKS = """() => {
  globalThis.longestTask = null;
  if (!PerformanceObserver.supportedEntryTypes.includes("longtask")) return;
  longestTask = 0;
  const observe = (list) => {
    for (const { duration } of list.getEntries()) longestTask = Math.max(longestTask, duration);
  };
  new PerformanceObserver(observe).observe({ type: "longtask" });
}"""
"""Records the longest task. Chromium reports tasks of more than 50 ms; Firefox reports none."""

STORED = """() => Object.entries(localStorage)
  .reduce((sum, [key, value]) => sum + key.length + value.length, 0)"""


class Stretch(Struct, frozen=True):
    """Some seconds of the run."""

    seconds: float
    """From the start of the run to the end of the stretch."""
    rate: float
    longest: float
    """The latency of the slowest write, in seconds."""


class Sustained(Struct, frozen=True):
    """The whole run."""

    stretches: list[Stretch]
    stored: int
    """The most code units that a window had stored, keys included."""
    longest_task: float | None
    """The longest time that a page was blocked, in seconds; 0 if never for 50 ms; None if the
    browser does not say."""
    failed: int
    """The number of failed writes."""
    elections: int

    @property
    def flatness(self) -> float:
        """The median rate of the last third divided by that of the first."""
        rates = [stretch.rate for stretch in self.stretches]
        part = max(len(rates) // 3, 1)
        return median(rates[-part:]) / median(rates[:part])

    @property
    def longest(self) -> float:
        """The latency of the slowest write, in seconds."""
        return max(stretch.longest for stretch in self.stretches)


async def sustain(cluster: BenchCluster, minutes: float, say: Callable[[str], None]) -> Sustained:
    """Write in the leader's window, with many outstanding writes.

    :raises ClusterFailed: the member stopped, or its operations were not linearizable
    """
    for page in cluster.pages:
        await page.evaluate(OBSERVE_TASKS)
    await cluster.find_leader()
    stored = 0
    say(f"writing for {minutes:g} minutes")
    writing = asyncio.create_task(cluster.result(MANY_WRITES, minutes * 60))
    try:
        while not writing.done():
            await asyncio.wait({writing}, timeout=STORAGE_INTERVAL)
            stored = max([stored, *[await page.evaluate(STORED) for page in cluster.pages]])
        result = await writing
    finally:
        writing.cancel()
    if result.ended != "time" or not result.writes.acknowledged:
        raise ClusterFailed(f"the sustained run ended early: {result.ended}")
    tasks = [await page.evaluate("longestTask") for page in cluster.pages]
    return Sustained(
        stretches(result.points),
        stored,
        None if None in tasks else max(tasks) / 1000,
        sum(result.errors.values()),
        result.elections,
    )


def stretches(points: Sequence[Point]) -> list[Stretch]:
    """Merge the points of a run into stretches. An incomplete last one is dropped."""
    found: list[Stretch] = []
    taken: list[Point] = []
    for point in points:
        taken.append(point)
        seconds = sum(point.seconds for point in taken)
        if seconds >= STRETCH_SECONDS or (point is points[-1] and not found):
            writes = sum(point.writes for point in taken)
            longest = max(point.max for point in taken) / 1000
            found.append(Stretch(point.at, writes / seconds, longest))
            taken = []
    return found
