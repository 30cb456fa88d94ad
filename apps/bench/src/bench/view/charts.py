"""Draws the charts: a run's throughput, latency and its distribution, and the recent writes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bench.measurement.timeline import ELECTION, ERROR, LEADER, PHASE, Mark, Point
from bench.view.dom import panel
from bench.view.plot import Axes, Line, Plot, colour_of, is_loaded
from bench.view_models.charts import RECENT_SECONDS, hidden_spans
from wraft.web.elements import make

_THROUGHPUT = (
    Line("writes/s", "--c-write", filled=True),
    Line("reads/s", "--c-read"),
    Line("errors/s", "--c-error", dotted=True),
)
_LATENCY = (
    Line("p50", "--c-p50"),
    Line("p95", "--c-p95"),
    Line("p99", "--c-p99"),
    Line("max", "--c-max"),
)
_DISTRIBUTION = (Line("operations", "--c-write", filled=True, stepped=True),)

_CHARTS = (
    ("throughput", "Throughput (operations/s)"),
    ("latency", "Latency (ms)"),
    ("distribution", "Latency distribution (operations by ms)"),
)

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


class ChartsView:
    """The charts of one run; `start` begins another one."""

    def __init__(self) -> None:
        self._places = {
            name: make("div", "chart", role="img", aria_label=title, data_testid=f"chart-{name}")
            for name, title in _CHARTS
        }
        figures = [
            make("figure", f"figure {name}", make("figcaption", "", title), self._places[name])
            for name, title in _CHARTS
        ]
        self._mark_list = make("ul", "marks", data_testid="marks")
        self.element = panel("Run over time", *figures, self._mark_list, id_="charts")
        self.element.hidden = True  # until the first run
        self._plots: dict[str, Plot] = {}
        self._drawn = 0
        self._until = 10.0
        self._marks: list[Mark] = []
        self._colours: dict[str, str] = {}
        self._points: Sequence[Point] = ()
        self._bins: Sequence[tuple[float, int]] = ()

    def start(self, until: float) -> None:
        """Make empty charts with a time axis of `until` seconds."""
        self._until = until
        self._points, self._bins, self._marks = (), (), []
        self.element.hidden = False
        self._mark_list.replaceChildren()
        self._make()

    def show(
        self,
        points: Sequence[Point],
        marks: Sequence[Mark],
        bins: Sequence[tuple[float, int]],
        names: Mapping[str, str],
    ) -> None:
        """Draw what is new.

        :param points: those of the last call, and new ones
        :param bins: the latency distribution
        :param names: the members' names by id, for the texts of the marks
        """
        self._points, self._bins = points, bins
        if len(marks) != len(self._marks):
            self._marks = list(marks)
            self._mark_list.replaceChildren(
                *(
                    make("li", f"mark {mark.kind}", make("i", ""), _mark_text(mark, names))
                    for mark in marks[-_LISTED_MARKS:]
                )
            )
        if not self._plots and not self.element.hidden:
            self._make()
        if self._plots:
            self._draw()

    def redraw(self) -> None:
        """Draw everything again with new colours."""
        if self._plots:
            self._make()
            self._draw()

    def resize(self) -> None:
        """Adapt to a new width."""
        for plot in self._plots.values():
            plot.resize()

    def _make(self) -> None:
        for plot in self._plots.values():
            plot.destroy()
        self._plots.clear()
        self._drawn = 0
        here = self._places["latency"]
        self._colours = {
            name: colour_of(here, name) for name in ("--shade", *_MARK_COLOURS.values())
        }
        if not is_loaded():  # the next `show` tries again
            return
        over_time = Axes(x_range=(0, self._until), unit="s", key="run")
        places = self._places
        self._plots["throughput"] = Plot(
            places["throughput"], _THROUGHPUT, over_time, self._draw_marks
        )
        self._plots["latency"] = Plot(
            places["latency"], _LATENCY, over_time._replace(log_y=True), self._draw_marks
        )
        self._plots["distribution"] = Plot(
            places["distribution"], _DISTRIBUTION, Axes(height=120, log_x=True, unit="ms")
        )

    def _draw(self) -> None:
        throughput, latency = self._plots["throughput"], self._plots["latency"]
        for point in self._points[self._drawn :]:
            took = point.seconds or 1.0
            writes, reads = round(point.writes / took), round(point.reads / took)
            throughput.add(point.at, (writes, reads, round(point.errors / took) or None))
            # An interval without answers has no latency.
            latencies = (point.p50, point.p95, point.p99, point.max)
            latency.add(point.at, [round(value, 2) or None for value in latencies])
        self._drawn = len(self._points)
        distribution = self._plots["distribution"]
        distribution.clear()
        for milliseconds, number in self._bins:
            distribution.add(round(milliseconds, 2), (number,))
        for plot in self._plots.values():
            plot.draw()
        if self._points:
            last = self._points[-1]
            self._places["throughput"].setAttribute(
                "aria-label", f"Throughput, now {last.per_second:.0f} operations/s"
            )

    def _draw_marks(self, plot: Any, *_: object) -> None:
        """Draw a line for each mark, and shade the time while the window was hidden."""
        if not self._marks:
            return
        context, box = plot.ctx, plot.bbox
        top, height, right = box.top, box.height, box.left + box.width
        context.save()
        context.fillStyle = self._colours["--shade"]
        for start, end in hidden_spans(self._marks, self._until):
            left = plot.valToPos(start, "x", True)
            context.fillRect(left, top, min(plot.valToPos(end, "x", True), right) - left, height)
        context.lineWidth = 1.5
        for mark in self._marks[-_DRAWN_MARKS:]:
            if mark.kind in _MARK_COLOURS:
                x = plot.valToPos(mark.at, "x", True)
                context.strokeStyle = self._colours[_MARK_COLOURS[mark.kind]]
                context.beginPath()
                context.moveTo(x, top)
                context.lineTo(x, top + height)
                context.stroke()
        context.restore()


def _mark_text(mark: Mark, names: Mapping[str, str]) -> str:
    text = mark.text or mark.kind
    for member, name in names.items():
        text = text.replace(member, name)
    return f"{mark.at:.1f} s: {text}"


class RecentWritesView:
    """The writes that this member applied in the last minute, also without a run."""

    def __init__(self) -> None:
        title = "Writes/s applied by this member, last minute"
        self._place = make("div", "chart small", role="img", aria_label=title)
        self.element = make("figure", "figure", make("figcaption", "", title), self._place)
        self._plot: Plot | None = None

    def show(self, samples: Sequence[tuple[float, float]]) -> None:
        """Draw samples: seconds relative to now, and a rate."""
        if self._plot is None:
            if not is_loaded():
                return
            lines = (Line("writes/s", "--c-election", filled=True),)
            axes = Axes(height=90, unit="s", x_range=(-RECENT_SECONDS, 0))
            self._plot = Plot(self._place, lines, axes)
        self._plot.clear()
        for at, rate in samples:
            self._plot.add(round(at, 1), (round(rate),))
        self._plot.draw()

    def redraw(self) -> None:
        """Use new colours from the next `show` on."""
        if self._plot is not None:
            self._plot.destroy()
            self._plot = None

    def resize(self) -> None:
        """Adapt to a new width."""
        if self._plot is not None:
            self._plot.resize()
