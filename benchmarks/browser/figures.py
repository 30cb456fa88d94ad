"""Figures: medians of rounds, their spread, and ratios of results from the same round."""

from collections.abc import Sequence
from statistics import median
from typing import Final

from msgspec import Struct
from msgspec.structs import astuple

# Names of systems. They are stored in results, so they must stay as they are.
OURS: Final = "ours"
LIMIT: Final = "limit"
VISIBLE: Final = "ours, all in sight"
HIDDEN: Final = "ours, leader hidden"


class ProcessorTime(Struct, frozen=True):
    """Seconds of processor time, by kinds of browser processes."""

    pages: float
    """JavaScript, Python and data channels of the pages."""
    network: float
    """The process that sends and receives for all pages."""
    storage: float
    """The process that stores `localStorage` for all pages."""
    rest: float

    @property
    def total(self) -> float:
        """The sum."""
        return self.pages + self.network + self.storage + self.rest

    def __sub__(self, other: ProcessorTime) -> ProcessorTime:
        return ProcessorTime(*(a - b for a, b in zip(astuple(self), astuple(other), strict=True)))


class Run(Struct, frozen=True):
    """One measurement, in seconds. For the limit, latencies are those of its messages."""

    operations: int
    seconds: float
    p50: float
    p99: float
    longest: float
    failed: int = 0
    processor: ProcessorTime | None = None
    """Of all browser processes; None if the browser does not say."""

    @property
    def rate(self) -> float:
        """Operations per second."""
        return self.operations / self.seconds

    @property
    def cost(self) -> ProcessorTime | None:
        """Processor time per operation."""
        if self.processor is None:
            return None
        return ProcessorTime(*(seconds / self.operations for seconds in astuple(self.processor)))


class Figure(Struct, frozen=True):
    """One system under one load: medians of the rounds."""

    load: str
    system: str
    rate: float
    lowest: float
    highest: float
    p50: float
    p99: float
    longest: float
    """The longest latency of all rounds."""
    failed: int
    """Failed operations of all rounds."""
    cost: ProcessorTime | None
    """Processor time per operation; each part is a median of its own."""
    ratio: float | None = None
    """The median over the rounds of the rate divided by that of the reference, if it has one."""
    cost_ratio: float | None = None
    """The reference's cost divided by its own: above 1 is cheaper. A busy machine affects it less
    than rates."""


class Rounds:
    """The runs of all rounds, by load and system."""

    def __init__(self) -> None:
        self._runs: dict[tuple[str, str], list[Run]] = {}

    def add(self, load: str, system: str, run: Run) -> None:
        """Add the run of one round."""
        self._runs.setdefault((load, system), []).append(run)

    def __contains__(self, key: tuple[str, str]) -> bool:
        return key in self._runs

    def figure(self, load: str, system: str, reference: tuple[str, str] | None = None) -> Figure:
        """Return the medians.

        :param reference: the load and the system to compare with
        """
        runs = self._runs[load, system]
        others = [] if reference is None else self._runs.get(reference, [])
        rates = [run.rate for run in runs]
        costs = [run.cost for run in runs if run.cost is not None]
        other_costs = [run.cost for run in others if run.cost is not None]
        return Figure(
            load,
            system,
            median(rates),
            min(rates),
            max(rates),
            median(run.p50 for run in runs),
            median(run.p99 for run in runs),
            max(run.longest for run in runs),
            sum(run.failed for run in runs),
            ProcessorTime(*map(median, zip(*map(astuple, costs), strict=True))) if costs else None,
            ratio(rates, [other.rate for other in others]),
            ratio([cost.total for cost in other_costs], [cost.total for cost in costs]),
        )


def ratio(ones: Sequence[float], others: Sequence[float]) -> float | None:
    """Return the median of the rounds' ratios, as other work of the machine affects whole rounds.

    None if one of the sequences is empty.
    """
    if not ones or not others:
        return None
    return median(own / other for own, other in zip(ones, others, strict=True))
