"""What the page shows of the run in this window: the current one, or else the last one."""

from __future__ import annotations

from collections.abc import Sequence
from math import log

from bench.formatting import count, describe, disturbed, iterations, milliseconds, rate
from bench.load.generator import Load
from bench.load.runner import Runner
from bench.measurement.histogram import BUCKET_RATIO, Histogram
from bench.measurement.result import Result
from bench.measurement.timeline import INTERVAL, Mark

_RECENT = 4
"""Points that make the current rate: one second."""

_MAX_BINS = 48
"""The most bins that a small chart can show."""

Rows = list[tuple[float | None, ...]]


class RunModel:
    """Follows the runs of `runner`, including those that a program has started."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self._load: Load | None = None
        self._newest: Load | None = None
        self._result: Result | None = None
        self._latencies = Histogram()
        self._series: tuple[Rows, Rows] = [], []

    def update(self) -> None:
        """Follow the current run, if another one has started."""
        if self._runner.last_load is not self._newest:
            self._load = self._newest = self._runner.last_load
            self._result = None
            self._series = ([], [])

    def show(self, load: Load, result: Result) -> None:
        """Show an ended run instead of the last one, until another one starts."""
        self._load = load
        self._result = result
        self._series = ([], [])

    def shows(self, load: Load) -> bool:
        """Whether the figures and charts are those of `load`."""
        return load is self._load

    @property
    def running(self) -> bool:
        """Whether a run is in progress."""
        return self._runner.load is not None

    @property
    def result(self) -> Result | None:
        """The result of the run that is shown; None during a run."""
        return None if self.running else self._result or self._runner.result

    @property
    def length(self) -> float:
        """The planned seconds of the run, including its warm-up; 0 before the first run."""
        return 0 if self._load is None else self._load.plan.warm_up + self._load.plan.seconds

    @property
    def description(self) -> str:
        """The current run's plan as a text; "" without a run."""
        return describe(self._load.plan) if self._load is not None and self.running else ""

    def series(self) -> tuple[Rows, Rows]:
        """Return the rows of the throughput and latency charts, up to the measurement's end."""
        throughput, latency = self._series
        points = self._load.recorder.timeline.points if self._load else []
        for number in range(len(throughput), len(points)):
            point = points[number]
            if number and points[number - 1].measured and not point.measured:
                break
            # The end of a phase cuts an interval short, and one answer in 2 ms is not a rate.
            is_short = point.seconds < INTERVAL / 2
            recent = points[max(0, number - _RECENT) : number + 1] if is_short else [point]
            took = sum(sample.seconds for sample in recent) or INTERVAL
            writes = round(sum(sample.writes for sample in recent) / took)
            reads = round(sum(sample.reads for sample in recent) / took)
            errors = round(sum(sample.errors for sample in recent) / took)
            throughput.append((point.at, writes, reads, errors or None))
            # An interval without answers has no latency.
            latencies = point.p50, point.p95, point.p99, point.max
            latency.append((point.at, *(round(value, 2) or None for value in latencies)))
        return self._series

    @property
    def marks(self) -> Sequence[Mark]:
        """The marks of its timeline so far."""
        return () if self._load is None else self._load.recorder.timeline.marks

    @property
    def rate(self) -> float:
        """Operations acknowledged per second: in the last second, or in a whole ended run."""
        load = self._load
        if load is None:
            return 0.0
        if not self.running:
            return load.recorder.measured.acknowledged / load.seconds if load.seconds else 0.0
        recent = load.recorder.timeline.points[-_RECENT:]
        took = sum(point.seconds for point in recent)
        return sum(point.writes + point.reads for point in recent) / took if took else 0.0

    def distribution(self) -> list[tuple[float, int]]:
        """Return the lower bound in milliseconds and the count of each latency bin."""
        return _merge_bins([(low * 1000, number) for low, number in self._latencies.buckets()])

    def figures(self) -> dict[str, str]:
        """Return the results so far by their names. Latencies are missing during the warm-up."""
        load = self._load
        if load is None:
            return {}
        measured = load.recorder.measured
        found = {"rate": rate(self.rate), "errors": count(measured.failed)}
        latencies = self._latencies = Histogram()
        latencies.merge(measured.writes)
        latencies.merge(measured.reads)
        if latencies.count:
            for name, share in (("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1.0)):
                found[name] = milliseconds(latencies.percentile(share) * 1000)
        return found

    def summary(self) -> str:
        """Return the results in one line; "" before the first run."""
        load = self._load
        return "" if load is None else iterations(load.recorder.measured.acknowledged, load.seconds)

    def verdict(self) -> str:
        """Return the check of the last run, and what was unusual in it; "" during a run."""
        result = self.result
        if result is None:
            return ""
        verdict = result.verdict
        checked = f"{count(verdict.checked)} of {count(verdict.total)} operations checked"
        sentences = [f"{verdict.result.capitalize()} ({checked})."]
        if verdict.violation:
            sentences.append(f"{verdict.violation[0].upper()}{verdict.violation[1:]}.")
        if result.unknown:
            sentences.append(f"No answer at the end of the run: {count(result.unknown)}.")
        if result.not_started:
            sentences.append(f"Due but never started: {count(result.not_started)}.")
        if result.disturbances:
            sentences.append(disturbed(result.disturbances))
        if result.ended not in {"time", "iterations"}:
            sentences.append(f"The run ended early: {result.ended}.")
        return " ".join(sentences)


def _merge_bins(buckets: Sequence[tuple[float, int]]) -> list[tuple[float, int]]:
    """Merge the buckets of a histogram into few bins of equal width on a logarithmic scale.

    The bins include empty ones, which a histogram leaves out: without them a chart would draw their
    neighbours wider. An empty bin ends the list.
    """
    if not buckets:
        return []
    first = buckets[0][0]
    places = [round(log(border / first) / log(BUCKET_RATIO)) for border, _ in buckets]
    merged = -(-(places[-1] + 1) // _MAX_BINS)
    counts = [0] * (places[-1] // merged + 2)
    for place, (_, number) in zip(places, buckets, strict=True):
        counts[place // merged] += number
    return [(first * BUCKET_RATIO ** (place * merged), total) for place, total in enumerate(counts)]
