"""Draws a report as an SVG picture, without a library."""

from collections.abc import Iterable, Sequence
from html import escape
from typing import Final, NamedTuple

from benchmarks.browser.figures import LIMIT, OURS, Figure
from benchmarks.browser.report import Report
from benchmarks.browser.sustained import Stretch

WIDTH: Final = 1000
TOP: Final = 64
HEIGHT: Final = 240
"""The height of the bars."""
MARGIN: Final = 56
GAP: Final = 64
COLOURS: Final = {LIMIT: "#b8bec8", OURS: "#2f6fd0"}
STEPS: Final = 4
"""The number of lines in the grid."""


class Panel(NamedTuple):
    """A part of the picture with its own scale, from 0 to `most`."""

    left: float
    width: float
    top: float
    most: float

    def y(self, value: float) -> float:
        """Return the position of a value."""
        return self.top + HEIGHT * (1 - value / self.most)


def svg(report: Report) -> str:
    """Draw the rates of all loads, and the rate of a sustained run over time."""
    width = (WIDTH - 2 * MARGIN - GAP) / 2
    parts = [_text(MARGIN, 24, "Replicated writes per second in three windows", size=16, bold=True)]
    parts += _legend(MARGIN, 42)
    for number, outstanding in enumerate(("one", "256")):
        figures = [figure for figure in report.figures if figure.load.startswith(f"{outstanding},")]
        if figures:
            left = MARGIN + number * (width + GAP)
            panel = Panel(
                left, width, TOP + 24, _round_up(max(figure.highest for figure in figures))
            )
            parts += [_text(left, TOP + 12, f"{outstanding} outstanding"), *_grid(panel)]
            parts += _bars(panel, figures)
    height = TOP + HEIGHT + 48
    if report.sustained is not None:
        stretches = report.sustained.stretches
        most = _round_up(max(stretch.rate for stretch in stretches))
        panel = Panel(MARGIN, WIDTH - 2 * MARGIN, height + 24, most)
        parts += [_text(MARGIN, height + 8, "256 outstanding, sustained")]
        parts += [*_grid(panel), *_curve(panel, stretches)]
        height += HEIGHT + 48
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" '
        f'width="{WIDTH}" height="{height}" font-family="sans-serif" font-size="12">\n'
        f'<rect width="{WIDTH}" height="{height}" fill="#ffffff"/>\n'
        + "\n".join(parts)
        + "\n</svg>\n"
    )


def _round_up(value: float) -> float:
    """Return the next number that the grid can divide into round steps."""
    unit = 10.0 ** (len(str(int(value))) - 1)
    return next(
        unit * factor for factor in (1, 1.2, 1.6, 2, 3, 4, 6, 8, 10, 12) if unit * factor >= value
    )


def _grid(panel: Panel) -> Iterable[str]:
    for step in range(STEPS + 1):
        value = panel.most * step / STEPS
        y = panel.y(value)
        right = panel.left + panel.width
        yield f'<path d="M{panel.left:.1f} {y:.1f}H{right:.1f}" stroke="#e4e7ec"/>'
        yield _text(panel.left - 6, y + 4, f"{value:,.0f}", anchor="end", colour="#5b6472")


def _bars(panel: Panel, figures: Sequence[Figure]) -> Iterable[str]:
    loads = list(dict.fromkeys(figure.load for figure in figures))
    slot = panel.width / len(loads)
    for number, load in enumerate(loads):
        group = [figure for figure in figures if figure.load == load]
        bar = min(slot / (len(group) + 0.6), 40)
        left = panel.left + slot * number + (slot - bar * len(group)) / 2
        for place, figure in enumerate(group):
            yield from _bar(panel, figure, left + bar * place, bar)
        name = load.partition(", ")[2]
        yield _text(panel.left + slot * (number + 0.5), panel.y(0) + 18, name, anchor="middle")


def _bar(panel: Panel, figure: Figure, left: float, width: float) -> Iterable[str]:
    top, middle = panel.y(figure.rate), left + width / 2
    yield (
        f'<rect x="{left + 1:.1f}" y="{top:.1f}" width="{width - 2:.1f}" '
        f'height="{panel.y(0) - top:.1f}" fill="{COLOURS[figure.system]}"/>'
    )
    low, high = panel.y(figure.lowest), panel.y(figure.highest)
    yield f'<path d="M{middle:.1f} {low:.1f}V{high:.1f}" stroke="#39414d"/>'
    if figure.system == OURS and figure.ratio is not None:
        yield _text(middle, high - 5, f"{figure.ratio:.2f}", anchor="middle", bold=True)


def _curve(panel: Panel, stretches: Sequence[Stretch]) -> Iterable[str]:
    end = stretches[-1].seconds
    points = " ".join(
        f"{panel.left + panel.width * stretch.seconds / end:.1f},{panel.y(stretch.rate):.1f}"
        for stretch in stretches
    )
    yield f'<polyline points="{points}" fill="none" stroke="{COLOURS[OURS]}" stroke-width="2"/>'
    right = panel.left + panel.width
    yield _text(right, panel.y(0) + 18, f"{end / 60:.1f} minutes", anchor="end")


def _legend(left: float, y: float) -> Iterable[str]:
    for system, colour in COLOURS.items():
        yield f'<rect x="{left}" y="{y}" width="12" height="12" fill="{colour}"/>'
        yield _text(left + 18, y + 10, system)
        left += 40 + 8 * len(system)
    yield _text(
        left,
        y + 10,
        "whiskers: all rounds; numbers: ours / limit, with reads / writes only",
        colour="#5b6472",
    )


def _text(
    x: float,
    y: float,
    text: str,
    *,
    anchor: str = "start",
    size: int = 12,
    bold: bool = False,
    colour: str = "#1c2530",
) -> str:
    weight = ' font-weight="bold"' if bold else ""
    return (
        f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" font-size="{size}"{weight} '
        f'fill="{colour}">{escape(text)}</text>'
    )
