"""Draws the members as cards, and the links between them as a table."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from bench.view.dom import Attributes, Text, panel
from bench.view_models.members import SELF, Card, Cell
from wraft.web.elements import make


class MembersView:
    """A list of cards. It makes new elements only when the members or the rows change."""

    def __init__(self) -> None:
        self._list = make("ul", "cards", data_testid="cards")
        self.element = panel("Members", self._list, id_="members")
        self._shape: object = None
        self._texts: dict[tuple[str, str], Text] = {}
        self._meters: dict[str, Any] = {}
        self._lamps: dict[str, Any] = {}
        self._attributes = Attributes()

    def show(self, cards: Sequence[Card]) -> None:
        """Draw the cards."""
        shape = [(card.member, [label for label, _ in card.rows]) for card in cards]
        if shape != self._shape:
            self._shape = shape
            self._texts.clear()
            self._attributes = Attributes()
            self._list.replaceChildren(*(self._make(card) for card in cards))
        for card in cards:
            self._fill(card)

    def _make(self, card: Card) -> Any:
        lamp = self._lamps[card.member] = make("span", "lamp", aria_hidden="true")
        meter = self._meters[card.member] = make("span", "")
        facts = make("dl", "")
        for label, _ in card.rows:
            facts.append(make("dt", "", label), self._text(card, label, "dd"))
        title, role = self._text(card, "title"), self._text(card, "role", "span", "role")
        return make(
            "li",
            "card",
            make("h3", "", lamp, title, role),
            self._text(card, "note", "p", "quiet"),
            facts,
            make("div", "meter", meter, aria_hidden="true"),
            self._text(card, "run", "p", "card-run"),
            data_member=card.member,
        )

    def _text(self, card: Card, name: str, tag: str = "span", class_name: str = "") -> Any:
        text = Text(make(tag, class_name, data_fact=name.lower()))
        self._texts[card.member, name] = text
        return text.element

    def _fill(self, card: Card) -> None:
        member = card.member
        for name, text in (
            ("title", card.title),
            ("role", card.role),
            ("note", card.note),
            ("run", card.run),
            *card.rows,
        ):
            self._texts[member, name].set(text)
        self._attributes.set(member, self._lamps[member], "class", f"lamp {card.level}")
        share = f"width: {card.storage * 100:.1f}%"
        self._attributes.set(member, self._meters[member], "style", share)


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
