"""Draws the log: strips coloured by term, their borders, and a bar for each other member."""

from __future__ import annotations

from typing import Any

from bench.view.dom import Attributes, Text, panel
from bench.view_models.formatting import count
from bench.view_models.log import LogModel, Position, Strip
from wraft.web.elements import make

_BORDERS = (("snapshot", "in the snapshot"), ("applied", "applied"), ("committed", "committed"))


class _StripView:
    """The log in one scale."""

    def __init__(self, name: str) -> None:
        self._segments = make("div", "segments")
        self._borders = {kind: make("i", f"border {kind}") for kind, _ in _BORDERS}
        self._uncommitted = make("div", "uncommitted")
        bar = make("div", f"bar {name}", self._segments, self._uncommitted, *self._borders.values())
        self._first, self._last = Text(make("span", "")), Text(make("span", ""))
        scale = make("div", "scale", self._first.element, self._last.element)
        self.element = make("div", "", bar, scale, aria_hidden="true")
        self._shown: object = None
        self._attributes = Attributes()

    def show(self, strip: Strip) -> None:
        self._first.set(count(strip.first))
        self._last.set(count(strip.last))
        if strip.segments != self._shown:
            self._shown = strip.segments
            self._segments.replaceChildren(
                *(
                    make(
                        "span",
                        f"term t{segment.colour}",
                        f"{segment.term}" if segment.width > 8 else "",
                        style=f"left: {segment.left}%; width: {segment.width}%",
                        title=f"term {segment.term}",
                    )
                    for segment in strip.segments
                )
            )
        for kind, place in (
            ("snapshot", strip.snapshot),
            ("applied", strip.applied),
            ("committed", strip.committed),
        ):
            style = "display: none" if place is None else f"left: {place}%"
            self._attributes.set(kind, self._borders[kind], "style", style)
        committed = 0.0 if strip.committed is None else strip.committed
        self._attributes.set("uncommitted", self._uncommitted, "style", f"left: {committed}%")


class LogView:
    """The newest entries, the position of each other member in them, and the whole log."""

    def __init__(self, *more: Any) -> None:
        self._newest, self._whole = _StripView("newest"), _StripView("whole")
        self._positions = make("ul", "positions", data_testid="positions")
        self._description = Text(make("p", "unseen", data_testid="log-description"))
        self._shape: object = None
        self._texts: dict[str, tuple[Text, Text, Any]] = {}
        self._attributes = Attributes()
        key = make(
            "ul",
            "key",
            *(make("li", "", make("i", f"border {kind}"), text) for kind, text in _BORDERS),
            make("li", "", make("i", "uncommitted"), "not committed"),
            aria_hidden="true",
        )
        self.element = panel(
            "Replicated log",
            self._description.element,
            make("p", "caption", "Newest entries, coloured by term"),
            self._newest.element,
            self._positions,
            make("p", "caption", "All entries in memory"),
            self._whole.element,
            key,
            *more,
            id_="log",
        )

    def show(self, log: LogModel) -> None:
        """Draw the log."""
        self._description.set(log.description)
        self._newest.show(log.newest)
        self._whole.show(log.whole)
        shape = [(position.member, position.name) for position in log.positions]
        if shape != self._shape:
            self._shape = shape
            self._texts.clear()
            self._attributes = Attributes()
            self._positions.replaceChildren(*(self._make(each) for each in log.positions))
        for position in log.positions:
            text, source, bar = self._texts[position.member]
            text.set(position.text)
            source.set(position.source)
            self._attributes.set(position.member, bar, "style", f"width: {position.percent}%")

    def _make(self, position: Position) -> Any:
        text, source = Text(make("b", "")), Text(make("small", ""))
        bar = make("i", "")
        self._texts[position.member] = (text, source, bar)
        name = make("span", "", position.name)
        return make(
            "li",
            "",
            make("span", "position-text", name, text.element, source.element),
            make("span", "position-bar", bar, aria_hidden="true"),
        )
