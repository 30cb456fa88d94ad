"""The results of a run: JSON, a table of text, and Markdown for docs/explanation/performance.md."""

from collections.abc import Iterable

from msgspec import Struct

from benchmarks.browser.figures import Figure
from benchmarks.browser.limit import MessageSizes
from benchmarks.browser.loads import COMMAND_BYTES
from benchmarks.browser.sustained import QUOTA, Sustained


class Machine(Struct, frozen=True):
    """The machine of a run. `load` is its load average at the start and at the end."""

    browser: str
    system: str
    cores: int
    load: tuple[float, float] = (0.0, 0.0)


class Report(Struct, frozen=True):
    """All results of one browser."""

    machine: Machine
    date: str
    revision: str
    """The output of `git describe`."""
    rounds: int
    seconds: float
    separate: bool
    """Whether each window had a browser of its own."""
    elections: int
    """How many measurements were repeated because the leader had changed."""
    sizes: dict[str, MessageSizes]
    figures: list[Figure]
    hidden: list[Figure] | str = ""
    """The figures with the leader's window hidden, or the reason why there are none."""
    sustained: Sustained | None = None

    @property
    def browser(self) -> str:
        """The browser's name without its version."""
        return self.machine.browser.partition(" ")[0]


class Results(Struct, frozen=True):
    """The reports of a run, one per browser.

    Their JSON must stay readable, for comparisons with older runs.
    """

    reports: list[Report]


# ------------------------------------------------------------------------------------------- text

HEADS = (
    f"{'rate/s':>9}{'(lowest to highest)':>21}{'p50 ms':>8}{'p99 ms':>8}{'p99/p50':>9}"
    f"{'us CPU':>8}{'ratio':>7}{'by CPU':>8}"
)


def table(results: Results, before: Results | None = None) -> str:
    """Format the results as text.

    :param before: earlier results: adds their ratios, and the new ratios divided by them
    """
    old = {report.browser: report for report in before.reports} if before else {}
    tables = [_table(report, old.get(report.browser)) for report in results.reports]
    return "\n\n\n".join([*tables, NOTES])


def _table(report: Report, before: Report | None) -> str:
    lines = [*_conditions(report), *_figures(report.figures, before.figures if before else ())]
    if isinstance(report.hidden, str):
        lines += ["", f"leader's window hidden: not measured ({report.hidden})"]
    else:
        known = before.hidden if before and isinstance(before.hidden, list) else ()
        lines += ["", "on an X display, with the leader's window visible or hidden:"]
        lines += _figures(report.hidden, known)
    if report.sustained is not None:
        lines += ["", sustained_line(report.sustained)]
    lines += _costs_by_process(report.figures)
    return "\n".join(lines)


def _conditions(report: Report) -> list[str]:
    machine = report.machine
    windows = "three browsers" if report.separate else "three windows of one browser"
    first, last = machine.load
    rounds = f"{report.rounds} rounds of {report.seconds:g} s"
    lines = [
        f"{machine.browser}, {windows}; {machine.system}, {machine.cores} cores",
        f"load {first:.1f} before, {last:.1f} after; {report.date}, {report.revision}",
        f"medians of {rounds}, limit and ours in turn; commands of {COMMAND_BYTES} bytes",
    ]
    if report.elections:
        lines.append(
            f"{report.elections} measurements were repeated because the leader had changed"
        )
    return lines


def _figures(figures: Iterable[Figure], before: Iterable[Figure]) -> list[str]:
    old = {(figure.load, figure.system): figure for figure in before}
    lines = []
    load = ""
    for figure in figures:
        if figure.load != load:
            load = figure.load
            lines += ["", f"{load:24}{HEADS}"]
        lines.append(_line(figure) + _comparison(figure, old.get((load, figure.system))))
    return lines


def _costs_by_process(figures: Iterable[Figure]) -> list[str]:
    """Return the processor time by kinds of processes, if the browser reports it."""
    lines = [
        f"  {figure.load:19}{figure.system:16}" + "".join(f"{part * 1e6:9.1f}" for part in parts)
        for figure, parts in _costs(figures)
    ]
    heads = f"{'us CPU per operation':37}{'pages':>9}{'network':>9}{'storage':>9}{'rest':>9}"
    return ["", heads, *lines] if lines else []


def _costs(figures: Iterable[Figure]) -> Iterable[tuple[Figure, tuple[float, ...]]]:
    return (
        (figure, (figure.cost.pages, figure.cost.network, figure.cost.storage, figure.cost.rest))
        for figure in figures
        if figure.cost is not None
    )


def _line(figure: Figure) -> str:
    spread = f"({figure.lowest:,.0f} to {figure.highest:,.0f})"
    line = (
        f"  {figure.system:22}{figure.rate:9,.0f}{spread:>21}{figure.p50 * 1e3:8.2f}"
        f"{figure.p99 * 1e3:8.2f}{_tail(figure):>9}{_cost(figure):>8}"
        f"{_ratio(figure.ratio):>7}{_ratio(figure.cost_ratio):>8}"
    )
    return line.rstrip() + (f"  {figure.failed} failed" if figure.failed else "")


def _comparison(new: Figure, old: Figure | None) -> str:
    if old is None or not new.ratio or not old.ratio:
        return ""
    text = f"   {old.ratio:.2f} before, now x {new.ratio / old.ratio:.2f}"
    if new.cost_ratio and old.cost_ratio:
        text += f"; by CPU {old.cost_ratio:.2f}, now x {new.cost_ratio / old.cost_ratio:.2f}"
    return text


def _cost(figure: Figure) -> str:
    return "" if figure.cost is None else f"{figure.cost.total * 1e6:.0f}"


def _tail(figure: Figure) -> str:
    return f"{figure.p99 / figure.p50:.1f}" if figure.p50 else ""


def _ratio(ratio: float | None) -> str:
    return "" if ratio is None else f"{ratio:.2f}"


def sustained_line(sustained: Sustained) -> str:
    """Summarize a sustained run in one line."""
    minutes = sustained.stretches[-1].seconds / 60
    rates = [stretch.rate for stretch in sustained.stretches]
    task = sustained.longest_task
    parts = [
        f"sustained for {minutes:.1f} minutes: {min(rates):,.0f} to {max(rates):,.0f} writes/s",
        f"rate at the end / start {sustained.flatness:.2f}",
        f"at most {sustained.stored / QUOTA:.0%} of the storage used",
        f"slowest write {sustained.longest * 1e3:.0f} ms",
        "" if task is None else f"longest blocked page {task * 1e3:.0f} ms",
        f"{sustained.failed} failed writes",
        f"{sustained.elections} elections",
    ]
    return "; ".join(part for part in parts if part)


NOTES = """\
"us CPU" is the processor time of all browser processes per operation. "ratio" divides the rate by
that of the limit; for half reads by that of writes only; for a hidden window by that of a
visible one. "by CPU" compares processor time instead, which a busy machine affects less; above 1
is cheaper."""


# --------------------------------------------------------------------------------------- Markdown

COLUMNS = ("system", "rate/s", "p50 ms", "p99 ms", "CPU µs", "ratio")


def markdown(results: Results) -> str:
    """Format the rates as Markdown, with a heading for each browser."""
    return "\n".join(_markdown(report) for report in results.reports)


def _markdown(report: Report) -> str:
    lines = [
        f"### {report.browser.capitalize()}",
        "",
        *(f"{condition}  " for condition in _conditions(report)),
    ]
    lines += [
        "",
        f"| load | {' | '.join(COLUMNS)} |",
        "|---|---|--:|--:|--:|--:|--:|",
    ]
    lines += [_row(figure) for figure in report.figures]
    if isinstance(report.hidden, str):
        lines += ["", f"Leader's window hidden: not measured ({report.hidden})."]
    if report.sustained is not None:
        text = sustained_line(report.sustained)
        lines += ["", f"{text[0].upper()}{text[1:]}."]
    return "\n".join(lines) + "\n"


def _row(figure: Figure) -> str:
    failed = f", {figure.failed} failed" if figure.failed else ""
    cells = (
        figure.load,
        figure.system + failed,
        f"{figure.rate:,.0f}",
        f"{figure.p50 * 1e3:.2f}",
        f"{figure.p99 * 1e3:.2f}",
        _cost(figure),
        _ratio(figure.ratio),
    )
    return f"| {' | '.join(cells)} |"
