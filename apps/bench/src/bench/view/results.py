"""Draws the results of a run as large numbers."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from bench.view.dom import Text
from bench.view_models.formatting import NONE
from wraft.web.elements import make

_TILES: Final = (
    ("rate", "operations/s"),
    ("p50", "p50"),
    ("p95", "p95"),
    ("p99", "p99"),
    ("max", "max"),
    ("errors", "errors"),
)


class ResultsView:
    """One tile for each number, a summary, and the check of the last run."""

    def __init__(self) -> None:
        self._texts = {
            name: Text(make("dd", "", data_testid=f"figure-{name}")) for name, _ in _TILES
        }
        self._summary = Text(make("p", "summary", data_testid="summary"))
        self._verdict = Text(make("p", "verdict", role="status", data_testid="verdict"))
        tiles = [
            make("div", "tile", make("dt", "", label), self._texts[name].element)
            for name, label in _TILES
        ]
        self.element = make(
            "div",
            "figures",
            make("dl", "tiles", *tiles),
            self._summary.element,
            self._verdict.element,
        )
        self.show({}, "")

    def show(self, figures: Mapping[str, str], summary: str, verdict: str = "") -> None:
        """Draw the figures by their names; a dash stands for a missing one."""
        for name, text in self._texts.items():
            text.set(figures.get(name, NONE))
        self._summary.set(summary or "This window has not run a benchmark yet.")
        self._verdict.set(verdict)
