"""Measures the limit and the clusters in turn, so that other work of the machine affects all."""

from collections.abc import Awaitable, Callable, Mapping

from msgspec import Struct

from benchmarks.browser.bench_cluster import BenchCluster
from benchmarks.browser.figures import LIMIT, OURS, Figure, Rounds, Run
from benchmarks.browser.limit import Limit, MessageSizes
from benchmarks.browser.loads import LOADS, Load, Setup
from benchmarks.browser.processor_time import ProcessorMeter


class Plan(Struct, frozen=True):
    """How often and how long to measure, in seconds."""

    rounds: int
    seconds: float
    warm_up: float
    """The length of the first runs, which do not count, as they are slower."""


class Comparison:
    """The results of all rounds. Only one cluster has a load at any time."""

    def __init__(self, plan: Plan, limit: Limit, meter: ProcessorMeter) -> None:
        self.sizes: dict[str, MessageSizes] = {}
        """By the name of the leader's load."""
        self._rounds = Rounds()
        self._plan = plan
        self._limit = limit
        self._meter = meter

    async def measure(
        self, clusters: Mapping[Setup, BenchCluster], say: Callable[[str], None]
    ) -> None:
        """Warm up, and run all rounds; call `say` with the progress."""
        say("warming up")
        seconds = self._plan.seconds
        for load in LOADS:
            if load == _plain(load):
                await clusters[load.setup].run(load, self._plan.warm_up)
                if load.has_limit:
                    self.sizes[load.name] = await clusters[load.setup].message_sizes(load, seconds)
                    await self._limit.run(load, self.sizes[load.name], seconds)
        for number in range(self._plan.rounds):
            say(f"round {number + 1} of {self._plan.rounds}")
            for load in LOADS:
                await self._add(load, OURS, clusters[load.setup].run(load, seconds))
                if load.has_limit:
                    sizes = self.sizes[_plain(load).name]
                    await self._add(load, LIMIT, self._limit.run(load, sizes, seconds))

    async def _add(self, load: Load, system: str, work: Awaitable[Run]) -> None:
        self._rounds.add(load.name, system, await self._meter.measure(work))

    def figures(self) -> list[Figure]:
        """Return the medians, in the order of the loads."""
        return [
            self._rounds.figure(load.name, system, _reference(load) if system == OURS else None)
            for load in LOADS
            for system in (LIMIT, OURS)
            if (load.name, system) in self._rounds
        ]


def _plain(load: Load) -> Load:
    """Return the corresponding load of plain writes at the leader."""
    return next(
        known for known in LOADS if known == Load(known.name, load.outstanding, setup=load.setup)
    )


def _reference(load: Load) -> tuple[str, str]:
    """Return what to compare ours with: the limit, or writes only for a load with reads."""
    if load.has_limit:
        return load.name, LIMIT
    return _plain(load).name, OURS if load.reads else LIMIT
