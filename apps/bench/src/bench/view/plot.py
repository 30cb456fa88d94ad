"""One chart, drawn by uPlot. No other module uses that library."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, NamedTuple

import js
import msgspec
from js import JSON, Object, getComputedStyle, matchMedia
from pyodide.ffi import create_proxy, to_js

from wraft.web import html as h

FONT = "11px system-ui, sans-serif"


class Line(NamedTuple):
    """A series."""

    label: str  # in the legend
    colour: str  # a CSS variable
    filled: bool = False
    stepped: bool = False
    dotted: bool = False  # show single points, for a series with few values


class Axes(NamedTuple):
    """The layout of a chart."""

    height: int = 150
    log_x: bool = False
    log_y: bool = False
    x_range: tuple[float, float] | None = None  # None: the range of the data
    unit: str = ""  # of the x axis
    key: str = ""  # charts with the same key share their cursor


class Plot:
    """A chart. Put its `element` into a view.

    :param decorate: draws more onto uPlot's canvas after the chart
    """

    def __init__(
        self, name: str, title: str, *lines: Line, decorate: Callable[[Any], None] | None = None
    ) -> None:
        mount = partial(setattr, self, "_root")
        place = h.div(
            class_="chart",
            role="img",
            aria_label=title,
            on_mount=mount,
            data_testid=f"chart-{name}",
        )
        self.element = h.figure(h.figcaption(title), place, class_=["figure", name], key=name)
        self._lines = lines
        self._hooks = {"draw": [create_proxy(decorate)]} if decorate else {}
        self._log_range = create_proxy(lambda _plot, low, high, _key: to_js(_log_range(low, high)))
        self._dark = matchMedia("(prefers-color-scheme: dark)")
        self._root: Any = None
        self._plot: Any = None
        self._layout: object = None

    def draw(self, axes: Axes, rows: Sequence[Sequence[float | None]]) -> None:
        """Draw rows of an x value and a value for each line.

        The legend shows only the row under the cursor, because any other looks like a result.
        """
        if self._root is None or not hasattr(js, "uPlot"):  # The page does not wait for uPlot.
            return
        columns = list(zip(*rows, strict=True)) or [()] * (len(self._lines) + 1)
        data = JSON.parse(msgspec.json.encode(columns).decode())
        if (layout := (axes, js.innerWidth, self._dark.matches)) != self._layout:
            if self._plot is not None:
                self._plot.destroy()
            self._plot = js.uPlot.new(self._options(axes), data, self._root)
            self._layout = layout
        self._plot.setData(data)

    def _options(self, axes: Axes) -> Any:
        text, grid = (colour_of(self._root, name) for name in ("--quiet", "--grid"))
        axis = {
            "stroke": text,
            "font": FONT,
            "grid": {"stroke": grid, "width": 1},
            "ticks": {"show": False},
        }
        scale_x: dict[str, Any] = {"time": False, "distr": 3 if axes.log_x else 1}
        if axes.x_range is not None:
            scale_x["range"] = list(axes.x_range)
        elif axes.log_x:  # uPlot's own range ends at the next power of ten
            scale_x["range"] = self._log_range
        scale_y: dict[str, Any] = {"distr": 3 if axes.log_y else 1}
        if not axes.log_y:
            scale_y["range"] = {
                "min": {"pad": 0, "hard": 0, "soft": 0, "mode": 1},
                "max": {"pad": 0.1, "soft": 1, "mode": 1},
            }
        options = {
            "width": max(int(self._root.clientWidth), 120),
            "height": axes.height,
            "padding": [8, 12, 0, 0],
            "scales": {"x": scale_x, "y": scale_y},
            "axes": [{**axis, "size": 24, "gap": 2}, {**axis, "size": 52, "gap": 4}],
            "series": [
                {"label": axes.unit},
                *(self._series(line) for line in self._lines),
            ],
            "cursor": {
                "sync": {"key": axes.key} if axes.key else {},
                "drag": {"x": False, "y": False},
                "points": {"size": 6},
            },
            "hooks": self._hooks,
        }
        return to_js(options, dict_converter=Object.fromEntries)

    def _series(self, line: Line) -> dict[str, Any]:
        stroke = colour_of(self._root, line.colour)
        series: dict[str, Any] = {
            "label": line.label,
            "stroke": stroke,
            "width": 1.5,
            "points": {"show": line.dotted, "size": 5, "fill": stroke},
        }
        if line.filled:
            series["fill"] = stroke.replace("rgb(", "rgba(").replace(")", ", 0.14)")
        if line.stepped:
            series["paths"] = js.uPlot.paths.stepped(align=1)
        return series


def colour_of(root: Any, name: str) -> str:
    """Return the colour of a CSS variable at `root` as `rgb(...)`, for use in a canvas."""
    before = str(root.style.color)
    root.style.color = f"var({name})"
    colour = str(getComputedStyle(root).color)
    root.style.color = before
    return colour


def _log_range(least: object, most: object) -> tuple[float, float]:
    """Return the range of a logarithmic axis for data from `least` to `most`.

    The arguments come from JavaScript, and are not numbers if there is no data. The range spans at
    least a power of ten, or uPlot would search for one endlessly. It starts with a single digit,
    from which uPlot computes the labelled lines.
    """
    if not isinstance(least, int | float) or not isinstance(most, int | float) or least <= 0:
        return (0.1, 10.0)
    mantissa, _, exponent = f"{least:.12e}".partition("e")
    start = float(f"{mantissa[0]}e{exponent}")
    return (start, max(float(most), start * 10.0))
