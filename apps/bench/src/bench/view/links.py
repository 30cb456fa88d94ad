"""Draws the links between the members as a table."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from bench.view.dom import panel
from bench.view_models.links import SELF, Cell
from wraft.web.elements import make


class LinksView:
    """A table. It is small and seldom changes, so each change makes all cells again."""

    def __init__(self) -> None:
        self._table = make("table", "", data_testid="links")
        self.element = panel(
            "Connections",
            make(
                "div",
                "scroll",
                self._table,
                tabindex="0",
                role="region",
                aria_label="Connections between the members",
            ),
            id_="links",
        )
        self._shown: object = None

    def show(self, names: Sequence[str], rows: Sequence[Sequence[Cell]]) -> None:
        """Draw one row per member; `names` are the members' names."""
        model = (tuple(names), tuple(map(tuple, rows)))
        if model == self._shown:
            return
        self._shown = model
        head = make(
            "tr",
            "",
            make("th", "", "from \N{RIGHTWARDS ARROW} to", scope="col"),
            *(make("th", "", name, scope="col") for name in names),
        )
        body = [
            make("tr", "", make("th", "", name, scope="row"), *map(_cell, row))
            for name, row in zip(names, rows, strict=True)
        ]
        self._table.replaceChildren(make("thead", "", head), make("tbody", "", *body))


def _cell(cell: Cell) -> Any:
    if cell == SELF:
        return make("td", "self", make("span", "unseen", "itself"))
    state = make("span", f"state {cell.level}", cell.state)
    return make("td", "", state, f" {cell.round_trip}", make("small", "", cell.details))
