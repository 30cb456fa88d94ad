"""Measures the limit and the cluster in turn, so that other work of the machine affects both."""

from collections.abc import Awaitable, Callable, Sequence

from msgspec import Struct

from benchmarks.browser.bench_cluster import BenchCluster
from benchmarks.browser.figures import LIMIT, OURS, THRIFTY, Figure, Rounds, Run
from benchmarks.browser.limit import Limit, MessageSizes
from benchmarks.browser.loads import DISK_LOADS, LOADS, MANY_WRITES, ONE, Load
from benchmarks.browser.processor_time import ProcessorMeter


class Plan(Struct, frozen=True):
    """How often and how long to measure, in seconds."""

    rounds: int
    seconds: float
    warm_up: float
    """The length of the first runs, which do not count, as they are slower."""


class Comparison:
    """The results of all rounds. Only one of the two clusters has a load at any time."""

    def __init__(self, plan: Plan, limit: Limit, meter: ProcessorMeter) -> None:
        self.sizes: dict[str, MessageSizes] = {}
        """By the name of the leader's load."""
        self._rounds = Rounds()
        self._plan = plan
        self._limit = limit
        self._meter = meter

    async def measure(
        self, cluster: BenchCluster, loads: Sequence[Load], say: Callable[[str], None]
    ) -> None:
        """Warm up, and run all rounds of these loads; call `say` with the progress."""
        say("warming up")
        sizes: dict[int, MessageSizes] = {}
        for load in loads:
            if load.outstanding not in sizes:
                await cluster.run(load, self._plan.warm_up)
                found = await cluster.message_sizes(load, self._plan.seconds)
                await self._limit.run(load, found, self._plan.seconds)
                self.sizes[load.name] = sizes[load.outstanding] = found
        for number in range(self._plan.rounds):
            say(f"round {number + 1} of {self._plan.rounds}")
            for load in loads:
                await self._round(cluster, load, sizes[load.outstanding])

    async def _round(self, cluster: BenchCluster, load: Load, sizes: MessageSizes) -> None:
        seconds = self._plan.seconds
        await self._add(load, OURS, cluster.run(load, seconds))
        if load.has_limit:
            await self._add(load, THRIFTY, self._limit.run(load, sizes, seconds, thrifty=True))
            await self._add(load, LIMIT, self._limit.run(load, sizes, seconds))

    async def _add(self, load: Load, system: str, work: Awaitable[Run]) -> None:
        self._rounds.add(load.name, system, await self._meter.measure(work))

    def figures(self) -> list[Figure]:
        """Return the medians, in the order of the loads."""
        return [
            self._rounds.figure(load.name, system, _reference(load) if system == OURS else None)
            for load in (*LOADS, *DISK_LOADS)
            for system in (LIMIT, THRIFTY, OURS)
            if (load.name, system) in self._rounds
        ]


def _reference(load: Load) -> tuple[str, str]:
    """Return what to compare ours with: the thrifty limit, or writes only for a load with reads."""
    if load.has_limit:
        return load.name, THRIFTY
    return (ONE if load.outstanding == 1 else MANY_WRITES).name, OURS if load.reads else THRIFTY
