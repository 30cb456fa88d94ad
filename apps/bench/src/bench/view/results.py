"""The results of a run, and the buttons that download them."""

from collections.abc import Callable
from typing import Any

from js import URL, Array, Blob, document

from bench.formatting import NONE
from bench.measurement.result import Result
from bench.run import RunModel
from bench.view.parts import button
from bench.view.raw_state import raw_state_json
from wraft.web import FullRoom
from wraft.web import html as h


def results(run: RunModel) -> h.Element | None:
    """One tile for each number, a summary, and the check of this window's last run, if any."""
    if not (figures := run.figures()):
        return None
    names = ("rate", "p50", "p95", "p99", "max", "errors")
    return h.div(
        h.dl((_tile(name, figures.get(name, NONE)) for name in names), class_="tiles"),
        h.p(run.summary(), class_="summary", data_testid="summary"),
        h.p(run.verdict() or None, class_="verdict", role="status", data_testid="verdict"),
        class_="figures",
    )


@h.memo
def _tile(name: str, value: str) -> h.Element:
    label = "operations/s" if name == "rate" else name
    return h.div(h.dt(label), h.dd(value, data_testid=f"figure-{name}"), class_="tile", key=name)


def downloads(result: Result | None, room: FullRoom[Any]) -> h.Element:
    """Buttons that download the last result and the Raft state."""
    return h.p(
        _download("Result as JSON", "bench-result.json", result.to_json if result else None),
        _download("Result as CSV", "bench-result.csv", result.to_csv if result else None),
        _download("Raft state as JSON", "raft-state.json", lambda: raw_state_json(room.status)),
        class_="buttons downloads",
    )


def _download(label: str, name: str, content: Callable[[], str] | None) -> h.Element:
    save = (lambda: _save(name, content())) if content else None
    test_id = name.replace(".", "-")
    return button(label, class_="plain", disabled=not save, on_click=save, data_testid=test_id)


def _save(name: str, text: str) -> None:
    link = document.createElement("a")
    link.href, link.download = URL.createObjectURL(Blob.new(Array.of(text))), name
    link.click()
    URL.revokeObjectURL(link.href)
