"""The figures of a run, and their table."""

from collections.abc import Mapping
from statistics import median
from typing import Final

from msgspec import Struct

from benchmarks.servers.wire import LoadResult

OURS: Final = "ours"
AIORTC: Final = "ours, aiortc"
CLIENT: Final = "ours, Client"
ELECTION: Final = "new leader"
"""The load that is the end of the leader. Its time counts, not its rate."""


class Figure(Struct, frozen=True):
    """One system under one load: medians of the rounds, in seconds."""

    load: str
    system: str
    rate: float
    lowest: float
    highest: float
    p50: float
    p99: float
    processor: float
    """Processor time of all members per request."""
    unanswered: int
    """Requests without an answer, in all rounds."""
    ratio: float | None
    """The median over the rounds of our rate divided by this one. None for ours.

    For a system with a baseline, it is this rate divided by the baseline's.
    """
    longest: float = 0.0
    """The longest time for one request, in all rounds."""
    ratio_range: tuple[float, float] | None = None
    """The lowest and the highest ratio of a round."""


class Machine(Struct, frozen=True):
    """The machine of a run. `load` is its load average at the start and at the end."""

    python: str
    cores: int
    load: tuple[float, float]


class Report(Struct, frozen=True):
    """All figures of a run. Its JSON must stay readable, for comparisons with older runs."""

    machine: Machine
    rounds: int
    seconds: float
    figures: list[Figure]


class Rounds:
    """The results of all rounds, by load and system.

    :param baselines: the system that each of these variants of ours is compared with
    """

    def __init__(self, baselines: Mapping[str, str]) -> None:
        self._baselines = baselines
        self._results: dict[tuple[str, str], list[tuple[LoadResult, float]]] = {}

    def add(self, load: str, system: str, result: LoadResult, processor: float) -> None:
        """Add the result of one round."""
        self._results.setdefault((load, system), []).append((result, processor))

    def figures(self) -> list[Figure]:
        """Return one figure for each load and system."""
        return [self._figure(load, system) for load, system in self._results]

    def _rates(self, load: str, system: str) -> list[float]:
        return [result.answers / result.wall for result, _ in self._results.get((load, system), ())]

    def _figure(self, load: str, system: str) -> Figure:
        results = self._results[load, system]
        rates = self._rates(load, system)
        # etcd is called from another process, so the fair comparison is with our client.
        reference = CLIENT if (load, CLIENT) in self._results else OURS
        ours = [] if system.startswith(OURS) else self._rates(load, reference)
        ratios = [our / rate for our, rate in zip(ours, rates, strict=False)]
        if system in self._baselines:
            bases = self._rates(load, self._baselines[system])
            ratios = [rate / base for rate, base in zip(rates, bases, strict=True)]
        return Figure(
            load,
            system,
            median(rates),
            min(rates),
            max(rates),
            median(result.p50 for result, _ in results),
            median(result.p99 for result, _ in results),
            median(processor / result.answers for result, processor in results),
            sum(result.unanswered for result, _ in results),
            median(ratios) if ratios else None,
            max(result.longest for result, _ in results),
            (min(ratios), max(ratios)) if ratios else None,
        )


def table(report: Report, before: Report | None = None) -> str:
    """Format the report as text.

    :param before: an earlier report: adds its ratios, the only figures that can be compared
    """
    machine = report.machine
    load_before, load_after = machine.load
    lines = [
        f"{machine.python}, {machine.cores} cores",
        f"load {load_before:.1f} before, {load_after:.1f} after",
        f"medians of {report.rounds} rounds of {report.seconds:g} s, the systems in turn",
    ]
    old = {}
    if before is not None:
        old = {(figure.load, figure.system): figure.ratio for figure in before.figures}
    load = ""
    for figure in report.figures:
        if figure.load != load:
            load = figure.load
            lines += ["", f"{load:28}{_ELECTION_HEADS if load == ELECTION else _HEADS}"]
        lines.append(_line(figure, old.get((figure.load, figure.system))))
    return "\n".join([*lines, "", NOTES])


_HEADS: Final = (
    f"{'a second':>9}{'(lowest to highest)':>21}{'p50 ms':>8}{'p99 ms':>8}{'max ms':>8}"
    f"{'us CPU':>8}  ratio"
)
_ELECTION_HEADS: Final = f"{'s':>9}{'(lowest to highest)':>21}{'':32}  ratio"


def _line(figure: Figure, before: float | None) -> str:
    if figure.load == ELECTION:
        spread = f"({1 / figure.highest:.2f} to {1 / figure.lowest:.2f})"
        columns = f"{figure.p50:9.2f}{spread:>21}{'':32}"
    else:
        spread = f"({figure.lowest:,.0f} to {figure.highest:,.0f})"
        columns = (
            f"{figure.rate:9,.0f}{spread:>21}{figure.p50 * 1e3:8.2f}{figure.p99 * 1e3:8.2f}"
            f"{figure.longest * 1e3:8.0f}{figure.processor * 1e6:8.0f}"
        )
    ratio = f"{figure.ratio:7.2f}" if figure.ratio is not None else ""
    if figure.ratio_range is not None:
        ratio += " ({:.2f} to {:.2f})".format(*figure.ratio_range)
    if before is not None:
        ratio += f"{before:9.2f} before"
    if figure.unanswered:
        ratio += f"  {figure.unanswered} without an answer"
    return f"  {figure.system:26}{columns}{ratio}"


NOTES: Final = """\
"ratio": our rate divided by this one, or this one's time by ours, with its range over the rounds.
etcd is compared with "ours, Client": three `wraft run` processes with the `coordination` State,
called from another process with a token. All others call from inside the leader. Each of the
separate clients has its own connection and one write in flight. "us CPU": processor time of all
members per request. "max ms": the longest pause. "memory" stores nothing, "journal" is never
flushed, and "disk" flushes each write on a majority. Ours encrypts all messages, etcd only with
TLS. Reads are linearizable; PySyncObj sends them through its log. Loads use 1,000 keys. With
another number, "256 writes" runs until each of our members has taken a snapshot.
Under "wraft run", "ratio" is the row's rate divided by its baseline's: "ours, Client" for "custom
State", and "custom State" for the watches. No write changes the result of an idle watch."""
