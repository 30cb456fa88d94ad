"""The result of a run, as JSON and as a table (CSV)."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterator
from typing import Any

import msgspec
from msgspec import Struct, field

from bench.measurement.histogram import Histogram
from bench.measurement.linearizability import Verdict
from bench.measurement.timeline import Mark, Point
from bench.plan import Plan

FORMAT = 1
"""The version of the JSON. It increases when a field changes its meaning, not for new fields."""

COLUMNS = (
    *("at", "seconds", "measured", "writes", "reads", "errors", "per_second"),
    *("p50_ms", "p95_ms", "p99_ms", "max_ms", "marks"),
)
"""The columns of the CSV."""


class Latency(Struct, frozen=True, kw_only=True):
    """A distribution of latencies in milliseconds; all 0 without any.

    Percentiles are at most 2 % off. All other values are exact, but a page's clock has a resolution
    of 0.1 ms.
    """

    count: int = 0
    mean: float = 0.0
    p50: float = 0.0
    p90: float = 0.0
    p95: float = 0.0
    p99: float = 0.0
    p999: float = 0.0
    max: float = 0.0
    histogram: list[tuple[float, int]] = field(default_factory=list)
    """The lower bound and the count of each non-empty bucket. Buckets are 4 % wide."""


class Operations(Struct, frozen=True, kw_only=True):
    """The writes, or the reads, that were acknowledged during the measurement."""

    acknowledged: int = 0
    per_second: float = 0.0
    latency: Latency = Latency()


class Environment(Struct, frozen=True, kw_only=True):
    """The software and the machine of a run."""

    durability: str = ""
    """The cluster's durability mode, "disk" or "browser"; "" for a member without a window."""
    browser: str = ""
    """`navigator.userAgent`; "" without a browser."""
    python: str = ""
    versions: dict[str, str] = field(default_factory=dict)
    """The versions of this project's packages, and of others that matter for speed."""
    processors: int | None = None
    address: str = ""
    """The page's address without its fragment, which contains the cluster key."""


class MemberState(Struct, frozen=True, kw_only=True):
    """The state of the measured member, and what it knew of the cluster."""

    node_id: str
    role: str
    term: int
    leader: str | None
    voters: tuple[str, ...]
    connected: tuple[str, ...]
    last_log_index: int
    commit_index: int
    snapshot_index: int
    writes: int
    """Writes applied since the cluster started, of all clients."""
    error: str | None


class Standard(Struct, frozen=True, kw_only=True):
    """A whole standard run."""

    abandoned: str
    """Why it ended without both scores; "" if it is complete."""
    disturbances: tuple[str, ...]
    """Those of both halves."""
    halves: dict[str, Result]
    """The results of "single" and, if it was started, of "pipelined"."""


class Result(Struct, kw_only=True):
    """One run. Times are seconds from its start, which is the start of the warm-up."""

    format: int = FORMAT
    standard: Standard | None = None
    """The whole run, if it was a standard one. The other fields then describe its last half."""
    disturbances: tuple[str, ...] = ()
    """What may have distorted the figures, such as "an election"; empty for a clean run."""
    plan: Plan
    started: str
    """The date and time of the start, UTC (ISO 8601)."""
    ended: str
    """Why it ended: "time", "iterations", "stopped", or what interrupted it."""
    seconds: float
    """The length of the measurement."""
    writes: Operations
    reads: Operations
    errors: dict[str, int]
    """Operations that failed during the measurement, by the name of the error."""
    outside_writes: int
    """Writes acknowledged during the warm-up or after the end of the measurement."""
    outside_reads: int
    outside_errors: dict[str, int]
    unknown: int
    """Operations without an answer two seconds after the end."""
    not_started: int
    """Operations of the open loop that were due, but never started: too many were outstanding."""
    lateness: Latency
    """Open loop: the delay between the intended and the real start of each operation. Latencies
    count from the intended start, so they include this delay."""
    elections: int
    """How often a new leader was seen."""
    hidden_at_start: bool
    visibility_changes: int
    interval: float
    """The shortest time between two points, in seconds."""
    points: list[Point]
    marks: list[Mark]
    marks_left_out: int
    verdict: Verdict
    environment: Environment
    settings: dict[str, Any]
    """The member's `wraft.core.Config`."""
    before: MemberState
    after: MemberState

    def to_json(self) -> str:
        """Return the result as indented JSON."""
        return msgspec.json.format(msgspec.json.encode(self)).decode()

    def to_csv(self) -> str:
        """Return the points as a table. All other fields come first, in lines that start with #.

        A mark is in the row of the interval in which it happened. The table of a standard run is
        that of its last half. The half before is in lines that start with `# single:`.
        """
        text = io.StringIO()
        text.writelines(f"# {name}: {value}\n" for name, value in self._comments())
        table = csv.writer(text, lineterminator="\n")
        table.writerow(COLUMNS)
        marks = list(self.marks)
        for number, point in enumerate(self.points):
            last = number == len(self.points) - 1
            own = [mark for mark in marks if mark.at <= point.at or last]
            marks = marks[len(own) :]
            table.writerow(_row(point, own))
        return text.getvalue()

    def _comments(self) -> Iterator[tuple[str, str]]:
        fields = msgspec.to_builtins(self)
        if self.standard is not None:
            fields["standard"]["halves"] = list(self.standard.halves)
        for name, value in fields.items():
            if name in {"points", "marks"}:
                continue
            if name in {"writes", "reads", "lateness"}:
                del value.get("latency", value)["histogram"]
            text = value if isinstance(value, str) else msgspec.json.encode(value).decode()
            yield name, " ".join(text.splitlines())
        if self.standard is not None:
            for name, half in list(self.standard.halves.items())[:-1]:
                yield from ((name, line) for line in half.to_csv().splitlines())


def summarize(histogram: Histogram, seconds: float) -> Operations:
    """Summarize the latencies of operations that were acknowledged within `seconds`."""
    return Operations(
        acknowledged=histogram.count,
        per_second=histogram.count / seconds if seconds else 0.0,
        latency=latency(histogram),
    )


def latency(histogram: Histogram) -> Latency:
    """Summarize a histogram."""
    return Latency(
        count=histogram.count,
        mean=histogram.mean * 1000,
        p50=histogram.percentile(0.5) * 1000,
        p90=histogram.percentile(0.9) * 1000,
        p95=histogram.percentile(0.95) * 1000,
        p99=histogram.percentile(0.99) * 1000,
        p999=histogram.percentile(0.999) * 1000,
        max=histogram.max * 1000,
        histogram=[(border * 1000, count) for border, count in histogram.buckets()],
    )


def _row(point: Point, marks: list[Mark]) -> list[object]:
    texts = "; ".join(f"{mark.kind}: {mark.text}" if mark.text else mark.kind for mark in marks)
    numbers = (point.per_second, point.p50, point.p95, point.p99, point.max)
    return [
        f"{point.at:.3f}",
        f"{point.seconds:.3f}",
        int(point.measured),
        *(point.writes, point.reads, point.errors),
        *(f"{number:.3f}" for number in numbers),
        texts,
    ]
