"""The time line of a run as an SVG drawing.

It has a row for the leader, a row for each member with its faults and its state, a row for the
introducer, and a chart of the answers per second.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from html import escape
from itertools import groupby
from typing import NamedTuple

from tests.chaos.checks import Sample
from tests.chaos.history import Entry
from tests.chaos.injector import Occurrence
from tests.chaos.plan import FaultKind
from wraft.core import Role

MIN_WIDTH, MAX_WIDTH = 1040.0, 14_000.0
AXIS_HEIGHT, ROW_HEIGHT, CHART_HEIGHT = 26.0, 46.0, 96.0
FAULT_HEIGHT, STATE_HEIGHT = 17.0, 9.0
LETTER_WIDTH = 6.4
TICKS = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600)
"""Possible distances between labels of the time axis, in seconds."""
MAX_COLUMNS = 1200
"""Of the chart of answers."""


class Picture(NamedTuple):
    """The drawing, and the labels of its rows, which do not scroll."""

    labels: str
    drawing: str


class Span(NamedTuple):
    """A time in which a state did not change."""

    start: float
    end: float
    state: str
    term: int = 0


def draw(
    names: Sequence[str],
    samples: Sequence[Sample],
    occurrences: Sequence[Occurrence],
    entries: Sequence[Entry],
    seconds: float,
) -> Picture:
    """Draw a run that was `seconds` long."""
    return _Timeline(names, seconds).picture(samples, occurrences, entries)


class _Timeline:
    def __init__(self, names: Sequence[str], seconds: float) -> None:
        self._names = names
        self._seconds = max(seconds, 1.0)
        width = min(max(MIN_WIDTH, self._seconds * 12), MAX_WIDTH)
        self._scale = width / self._seconds
        self._width = width
        self._rows = [*names, "introducer"]
        self._height = AXIS_HEIGHT + ROW_HEIGHT * (len(self._rows) + 0.6) + CHART_HEIGHT + 8

    def picture(
        self,
        samples: Sequence[Sample],
        occurrences: Sequence[Occurrence],
        entries: Sequence[Entry],
    ) -> Picture:
        parts = [
            *self._axis(),
            *self._leaders(samples),
            *self._states(samples),
            *self._faults(occurrences),
            *self._answers(entries),
        ]
        return Picture(self._labels(), self._svg(self._width, "time line", parts))

    def _svg(self, width: float, label: str, parts: Sequence[str]) -> str:
        return (
            f'<svg role="img" aria-label="{label}" width="{width:.0f}" '
            f'height="{self._height:.0f}" viewBox="0 0 {width:.0f} {self._height:.0f}">'
            + "".join(parts)
            + "</svg>"
        )

    def _labels(self) -> str:
        places = [(AXIS_HEIGHT + ROW_HEIGHT * 0.3 + 4, "leader")]
        places += [
            (self._top(row) + ROW_HEIGHT * 0.55, name) for row, name in enumerate(self._rows)
        ]
        places.append((self._chart + CHART_HEIGHT / 2, "answers per second"))
        parts = [f'<text x="0" y="{y:.0f}">{escape(name)}</text>' for y, name in places]
        return self._svg(140, "rows", parts)

    def _top(self, row: int) -> float:
        return AXIS_HEIGHT + ROW_HEIGHT * (0.6 + row)

    @property
    def _chart(self) -> float:
        return self._top(len(self._rows))

    def _axis(self) -> Iterator[str]:
        step = next((each for each in TICKS if each * self._scale > 70), TICKS[-1])
        for number in range(int(self._seconds / step) + 1):
            at = number * step
            x = at * self._scale
            ends = f'x1="{x:.1f}" x2="{x:.1f}" y1="{AXIS_HEIGHT}" y2="{self._height}"'
            yield f'<line class="grid" {ends}/>'
            clock = f"{at // 60}:{at % 60:02}"
            yield f'<text class="small" x="{x + 3:.1f}" y="{AXIS_HEIGHT - 9}">{clock}</text>'

    def _leaders(self, samples: Sequence[Sample]) -> Iterator[str]:
        """Draw the leader of the latest term; nothing while there is none."""
        spans = []
        for at, group in groupby(samples, key=lambda each: each.at):
            leaders = [each for each in group if each.role is Role.LEADER]
            last = max(leaders, key=lambda each: each.term, default=None)
            spans.append(Span(at, at, str(last.member) if last else "", last.term if last else 0))
        for start, end, member, term in _joined(spans):
            if member:
                name = self._names[int(member)]
                title = f"{name} is leader in term {term}"
                place = (AXIS_HEIGHT + 6, 14)
                yield self._box((start, end), place, f"m{member}", title, label=name[0])

    def _states(self, samples: Sequence[Sample]) -> Iterator[str]:
        for member in range(len(self._names)):
            own = [each for each in samples if each.member == member]
            spans = [Span(each.at, each.at, _state(each)) for each in own]
            y = self._top(member) + FAULT_HEIGHT + 8
            for start, end, state, _ in _joined(spans):
                kind = f"m{member}" if state == "leader" else state.replace(" ", "-")
                title = f"{self._names[member]}: {state}"
                yield self._box((start, end), (y, STATE_HEIGHT), kind, title)

    def _faults(self, occurrences: Sequence[Occurrence]) -> Iterator[str]:
        for each in occurrences:
            fault = each.fault
            row = fault.member if fault.member >= 0 else len(self._names)
            place = (self._top(row) + 4, FAULT_HEIGHT)
            ended = self._seconds if each.ended is None else each.ended
            recovered = ended if each.recovered is None else each.recovered
            title = describe(each, self._names)
            if each.skipped:
                yield self._box((each.started, each.started), place, "skipped", title)
                continue
            yield self._box((ended, recovered), place, "recovery", f"{title}: recovery")
            kind = "introducer" if fault.kind is FaultKind.INTRODUCER else "fault"
            times, label = (each.started, ended), str(fault.kind)
            yield self._box(times, place, kind, title, label=label, label_end=recovered)

    def _box(
        self,
        times: tuple[float, float],
        place: tuple[float, float],
        kind: str,
        title: str,
        *,
        label: str = "",
        label_end: float = 0.0,
    ) -> str:
        """Draw a box.

        :param place: its top and height
        :param label: shown if it fits into the box, or into the time until `label_end`
        """
        (start, end), (y, height) = times, place
        x, width = start * self._scale, max((end - start) * self._scale, 2.0)
        box = (
            f'<rect class="{kind}" x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" '
            f'height="{height:.0f}" rx="2"><title>{escape(title)}</title></rect>'
        )
        space = max(width, (label_end - start) * self._scale)
        if label and space > LETTER_WIDTH * len(label) + 6:
            box += (
                f'<text class="on" x="{x + 4:.1f}" y="{y + height - 4:.1f}">{escape(label)}</text>'
            )
        return box

    def _answers(self, entries: Sequence[Entry]) -> Iterator[str]:
        size = max(1.0, self._seconds / MAX_COLUMNS)
        counts: Counter[tuple[int, str]] = Counter(
            (int(each.returned / size), each.outcome)
            for each in entries
            if each.returned <= self._seconds
        )
        most = max([count for (_, kind), count in counts.items() if kind == "done"], default=1)
        floor, high = self._chart + CHART_HEIGHT - 14, CHART_HEIGHT - 30
        for (column, kind), count in sorted(counts.items()):
            x = column * size * self._scale
            width = max(size * self._scale - 0.6, 0.6)
            height = min(count / most, 1.0) * high if kind == "done" else 5.0
            y = floor - height if kind == "done" else floor + (2 if kind == "refused" else 8)
            title = f"{column * size:.0f} s: {count / size:.0f} {kind} per second"
            yield (
                f'<rect class="{kind}" x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" '
                f'height="{height:.1f}"><title>{title}</title></rect>'
            )
        text = f"{most / size:.0f} per second"
        yield f'<text class="small" x="3" y="{floor - high - 4:.0f}">{text}</text>'


def describe(occurrence: Occurrence, names: Sequence[str]) -> str:
    """Describe a fault in a few words."""
    fault = occurrence.fault
    text = f"{fault.kind}"
    if fault.member >= 0:
        text += f" of {names[fault.member]}"
    if fault.peer >= 0:
        text += f" to {names[fault.peer]}"
    if fault.kind is FaultKind.DELAY:
        text += f", {fault.amount:.0f} ms"
    if fault.kind is FaultKind.SLOW:
        text += f", {fault.amount:.1f} times slower"
    note = f"skipped: {occurrence.note}" if occurrence.skipped else occurrence.note
    return f"{text} ({note})" if note else text


def _state(sample: Sample) -> str:
    if sample.role is None:
        return "no answer"
    if sample.error is not None:
        return "stopped"
    if sample.recovering:
        return "recovering"
    return str(sample.role.value)


def _joined(spans: Sequence[Span]) -> Iterator[Span]:
    """Join neighbours with the same state. Each span ends when the next one starts."""
    first: Span | None = None
    for span in spans:
        if first is not None and first[2:] != span[2:]:
            yield first._replace(end=span.start)
            first = None
        first = first or span
    if first is not None:
        yield first._replace(end=spans[-1].start)
