"""The figures of a run, and their table."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from msgspec import Struct

from benchmarks.startup.visits import Visit

REFERENCE = "bare Pyodide"
HEADS = " seconds  (lowest to highest)  ratio  CPU s  ratio main s     MB  files"


class Machine(Struct, frozen=True):
    """The machine of a run. `load` is its load average at the start and at the end."""

    browser: str
    cores: int
    load: tuple[float, float]
    megabits: float | None
    slowdown: float = 1


class Figure(Struct, frozen=True):
    """All visits of one kind, one per round."""

    temperature: str  # "cold" or "warm"
    what: str
    visits: list[Visit]


class Report(Struct, frozen=True):
    """All figures of a run. Its JSON must stay readable, for comparisons with older runs."""

    machine: Machine
    figures: list[Figure]


def table(report: Report) -> str:
    """Format the report as text. Ratios are medians of the ratios of each round."""
    machine = report.machine
    rate = "without a limit" if machine.megabits is None else f"{machine.megabits:g} Mbit/s, 20 ms"
    lines = [
        f"{machine.browser}, {machine.cores} cores, {machine.slowdown:g} times slower",
        f"network {rate}",
        f"load {machine.load[0]:.1f} before, {machine.load[1]:.1f} after",
        f"medians of {len(report.figures[0].visits)} rounds, in turn",
    ]
    for temperature in ("cold", "warm"):
        figures = [figure for figure in report.figures if figure.temperature == temperature]
        reference = next(figure for figure in figures if figure.what == REFERENCE)
        lines += ["", f"{temperature:24}{HEADS}"]
        lines += [_line(figure, reference) for figure in figures]
    lines += ["", "marks of the page, in seconds"]
    for figure in report.figures:
        if marks := _marks(figure.visits):
            lines.append(f"  {figure.temperature}, {figure.what}: {marks}")
    return "\n".join(lines)


def _line(figure: Figure, reference: Figure) -> str:
    walls = [visit.wall for visit in figure.visits]
    pairs = list(zip(figure.visits, reference.visits, strict=True))
    spread = f"({min(walls):.2f} to {max(walls):.2f})"
    return (
        f"  {figure.what:22}{median(walls):8.2f}{spread:>21}"
        f"{median(ours.wall / bare.wall for ours, bare in pairs):7.2f}"
        f"{median(visit.processor for visit in figure.visits):7.2f}"
        f"{median(ours.processor / bare.processor for ours, bare in pairs):7.2f}"
        f"{median(visit.main_thread for visit in figure.visits):7.2f}"
        f"{median(visit.bytes for visit in figure.visits) / 1e6:7.2f}"
        f"{median(visit.files for visit in figure.visits):7.0f}"
    )


def _marks(visits: Sequence[Visit]) -> str:
    names = visits[0].marks
    middle = {name: median(visit.marks[name] for visit in visits) for name in names}
    ordered = sorted(middle.items(), key=lambda item: item[1])
    return ", ".join(f"{name} {at:.2f}" for name, at in ordered)


NOTES = """\
"CPU s" is the processor time of the page's process with all its threads, and "main s" that of its
main thread. "ratio" compares with bare Pyodide, which is `loadPyodide` and `1 + 1` from the same
server, with brotli. Cold is the first visit with a new profile; warm is the second one, after a
restart of the browser."""
