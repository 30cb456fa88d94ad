"""The results of a run, and the buttons that download them."""

from collections.abc import Callable, Mapping
from datetime import datetime
from functools import partial
from typing import Any

from js import URL, Array, Blob, document

from bench.formatting import NONE, local_time
from bench.load.generator import Load
from bench.measurement.result import Result
from bench.run import RunModel
from bench.view.parts import button
from bench.view.raw_state import raw_state_json
from wraft.web import FullRoom
from wraft.web import html as h


def half_buttons(halves: Mapping[str, tuple[Load, Result]], run: RunModel) -> h.Element | None:
    """Buttons that choose which half of a standard run the figures and charts show."""
    if len(halves) < 2:
        return None
    buttons = (
        button(
            f"{name.capitalize()} writes",
            class_="chip",
            aria_pressed=run.shows(load),
            on_click=partial(run.show, load, result),
            data_testid=f"half-{name}",
        )
        for name, (load, result) in halves.items()
    )
    return h.div(buttons, class_="chips halves", role="group", aria_label="Results to show")


def results(run: RunModel) -> h.Element | None:
    """One tile for each number, a summary, and the check of this window's last run, if any."""
    if not (figures := run.figures()):
        return None
    names = ("rate", "p50", "p95", "p99", "max", "errors")
    started = local_time(datetime.fromisoformat(run.result.started)) if run.result else None
    return h.div(
        started and h.p(f"Started in this window, {started}.", class_="quiet"),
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
