"""The charts: a run's throughput, latency and its distribution, and the recent writes."""

from collections import deque
from collections.abc import Iterable
from functools import cache, partial
from typing import Any

from bench.measurement.timeline import ELECTION, ERROR, HIDDEN, LEADER, PHASE, VISIBLE, Mark
from bench.run import RunModel
from bench.view.members import Members
from bench.view.parts import panel
from bench.view.plot import Axes, Line, Plot, colour_of
from wraft.web import html as h

_RECENT_SECONDS = 60.0
_DRAWN_MARKS = 200
"""The newest marks, which are drawn as lines. More would hide the charts, and take long."""
_LISTED_MARKS = 12

_MARK_COLOURS = {
    ELECTION: "--c-election",
    LEADER: "--c-election",
    ERROR: "--c-error",
    PHASE: "--grid-strong",
}
"""The time while the window was hidden is shaded instead."""


class RunCharts:
    """The charts of the run in this window."""

    def __init__(self, run: RunModel) -> None:
        self._run = run
        self._throughput = Plot(
            "throughput",
            "Throughput (operations/s)",
            Line("writes/s", "--c-write", filled=True),
            Line("reads/s", "--c-read"),
            Line("errors/s", "--c-error", dotted=True),
            decorate=self._draw_marks,
        )
        lines = (Line(name, f"--c-{name}") for name in ("p50", "p95", "p99", "max"))
        self._latency = Plot("latency", "Latency (ms)", *lines, decorate=self._draw_marks)
        line = Line("operations", "--c-write", filled=True, stepped=True)
        self._distribution = Plot("distribution", "Latency distribution (operations by ms)", line)

    def view(self, members: Members) -> h.Child:
        """The panel, from the first run on."""
        if not self._run.length:
            return None
        plots = self._throughput.element, self._latency.element, self._distribution.element
        items = (_mark(mark, members) for mark in self._run.marks[-_LISTED_MARKS:])
        marks = h.ul(items, class_="marks", data_testid="marks")
        return panel("charts", "Run over time", plots, marks)

    def draw(self) -> None:
        """Paint the charts of the panel."""
        throughput, latency = self._run.series()
        over_time = Axes(x_range=(0, self._run.length), unit="s", key="run")
        self._throughput.draw(over_time, throughput)
        self._latency.draw(over_time._replace(log_y=True), latency)
        self._distribution.draw(Axes(height=120, log_x=True, unit="ms"), self._run.distribution())

    def _draw_marks(self, plot: Any, *_: object) -> None:
        """Draw a line for each mark, and shade the time while the window was hidden."""
        marks = self._run.marks
        colour = cache(partial(colour_of, plot.root))
        context = plot.ctx
        box = plot.bbox
        top = box.top
        height = box.height
        right = box.left + box.width
        context.save()
        for start, end in _hidden_spans(marks, self._run.length):
            left = plot.valToPos(start, "x", True)
            context.fillStyle = colour("--shade")
            context.fillRect(left, top, min(plot.valToPos(end, "x", True), right) - left, height)
        context.lineWidth = 1.5
        for mark in marks[-_DRAWN_MARKS:]:
            if mark.kind in _MARK_COLOURS:
                x = plot.valToPos(mark.at, "x", True)
                context.strokeStyle = colour(_MARK_COLOURS[mark.kind])
                context.beginPath()
                context.moveTo(x, top)
                context.lineTo(x, top + height)
                context.stroke()
        context.restore()


def _mark(mark: Mark, members: Members) -> h.Element:
    words = (mark.text or mark.kind).split()
    text = " ".join(members.name(word) if word in members.reports else word for word in words)
    return h.li(h.i(), f"{mark.at:.1f} s: {text}", class_=["mark", mark.kind])


def _hidden_spans(marks: Iterable[Mark], until: float) -> list[tuple[float, float]]:
    """Return when the window was hidden, in seconds from the run's start; `until` ends the last."""
    spans = []
    since: float | None = None
    for mark in marks:
        if mark.kind == HIDDEN and since is None:
            since = mark.at
        elif mark.kind == VISIBLE and since is not None:
            spans.append((since, mark.at))
            since = None
    if since is not None:
        spans.append((since, until))
    return spans


class RecentWrites:
    """The writes per second that this member applied lately."""

    def __init__(self) -> None:
        line = Line("writes/s", "--c-election", filled=True)
        self.plot = Plot("recent", "Writes/s applied by this member, last minute", line)
        self._samples: deque[tuple[float, float]] = deque()
        self._last: tuple[float, int] | None = None

    def add(self, now: float, writes: int) -> None:
        """Add a sample: the number of writes applied until now."""
        if self._last is not None and now > self._last[0]:
            increase = max(0, writes - self._last[1])
            self._samples.append((now, round(increase / (now - self._last[0]))))
        self._last = (now, writes)
        while self._samples and self._samples[0][0] < now - _RECENT_SECONDS:
            self._samples.popleft()

    def draw(self, now: float) -> None:
        """Paint the chart."""
        axes = Axes(height=90, unit="s", x_range=(-_RECENT_SECONDS, 0))
        self.plot.draw(axes, [(at - now, rate) for at, rate in self._samples])
