"""Draws the results of a run, the raw state of this member, and their downloads."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, Final

from js import URL, Array, Blob, Object, document
from pyodide.ffi import to_js

from bench.view.dom import Text, button, panel
from bench.view_models.formatting import NONE
from wraft.web.elements import listen, make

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


class RawStateView:
    """A text that the user can unfold. `make_text` is called only while it is unfolded."""

    def __init__(self, make_text: Callable[[], str]) -> None:
        self._make_text = make_text
        self._text = Text(
            make(
                "pre",
                "",
                tabindex="0",
                role="region",
                aria_label="All values",
                data_testid="raw-state",
            )
        )
        self._details = make(
            "details",
            "",
            make("summary", "", "Show all values"),
            self._text.element,
            data_testid="raw-details",
        )
        listen(self._details, "toggle", lambda _event: self.show())
        self.element = panel("Raft state", self._details, id_="raw")

    def show(self) -> None:
        """Update the text if it is unfolded."""
        if self._details.open:
            self._text.set(self._make_text())


class Downloads:
    """Buttons that download the last result, and the Raft state. The arguments make the files."""

    def __init__(
        self, json: Callable[[], str], csv: Callable[[], str], state: Callable[[], str]
    ) -> None:
        self._results = [
            _download("Result as JSON", "bench-result.json", "application/json", json),
            _download("Result as CSV", "bench-result.csv", "text/csv", csv),
        ]
        state_button = _download("Raft state as JSON", "raft-state.json", "application/json", state)
        self.element = make("p", "buttons downloads", *self._results, state_button)
        self.show(has_result=False)

    def show(self, *, has_result: bool) -> None:
        """Enable the buttons for results only if there is one."""
        for each in self._results:
            if bool(each.disabled) == has_result:
                each.disabled = not has_result


def _download(label: str, name: str, kind: str, content: Callable[[], str]) -> Any:
    def save() -> None:
        options = to_js({"type": kind}, dict_converter=Object.fromEntries)
        url = URL.createObjectURL(Blob.new(Array.of(content()), options))
        link = make("a", "", href=url, download=name)
        document.body.append(link)
        link.click()
        link.remove()
        URL.revokeObjectURL(url)

    return button(label, save, "plain", data_testid=name.replace(".", "-"))
