"""Draws the writes that this member applied in the last minute, also without a run."""

from __future__ import annotations

from collections.abc import Sequence

from bench.view.plot import Axes, Line, Plot, is_loaded
from bench.view_models.charts import RECENT_SECONDS
from wraft.web.elements import make


class RecentWritesView:
    """A small chart."""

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
