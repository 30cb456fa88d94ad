"""A view with each kind of handler. `test_view.py` changes its state as another person would."""

import asyncio
from datetime import UTC, date, datetime, time
from functools import cache, partial
from types import SimpleNamespace
from typing import Any

from js import document

from wraft.web import App
from wraft.web import html as h

state = SimpleNamespace(rows=["a", "b", "c"], title="Plan", done=False, editing=False, echo="")
state.joined = state.asking = state.grouped = False
state.trip = None
calls: list[object] = []


def change(**values: object) -> None:
    vars(state).update(values)


@cache
def row(text: str) -> h.Element:
    return h.li(h.input(aria_label=text), h.button(text, on_click=lambda: note(text)), key=text)


def note(value: object) -> None:
    calls.append(value)


def submit(**fields: object) -> object:
    note(fields)
    if fields["how"] == "add":
        return None
    refused = asyncio.get_running_loop().create_future()
    refused.set_exception(LookupError("no"))
    return refused


def share(amount: int, people: list[str]) -> object:
    return submit(amount=amount, people=people, how="other")


def second_form(*, joined: bool) -> h.Element:
    """Preact makes one of these forms of the other."""
    if not joined:
        return h.form(
            h.input(name="name", aria_label="Name"),
            on_submit=lambda name: change(joined=bool(name)),
        )
    box = partial(h.input, name="people", type="checkbox", checked=True)
    return h.form(
        h.input(name="amount", aria_label="Amount"),
        [box(value=value, aria_label=f"For {value}") for value in ("on", "off", "all")],
        h.button("Share"),
        on_submit=share,
    )


def plan() -> None:
    start = datetime(2026, 3, 4, 18, 0, 59, 123_456, UTC)
    change(trip={"day": date(26, 1, 2), "at": time(9, 30), "start": start, "seats": [2, 10]})


def save_trip(day: date | None, at: time, start: datetime, seats: list[int]) -> None:
    note([str(day), str(at), str(start), seats])
    change(trip={"day": day, "at": at, "start": start, "seats": seats})


def trip_form(day: date | None, at: time, start: datetime, seats: list[int]) -> h.Element:
    options = [h.option(seat, value=seat) for seat in (1, 2, 10)]
    return h.form(
        h.input(name="day", aria_label="Day", type="date", value=day, max=date(2030, 1, 1)),
        h.input(name="at", aria_label="Hour", type="time", value=at),
        h.input(name="start", aria_label="Start", type="datetime-local", value=start, min=start),
        h.select(options, name="seats", aria_label="Seats", multiple=True, value=seats),
        h.button("Save trip"),
        on_submit=save_trip,
    )


async def later() -> None:
    await asyncio.sleep(0)
    change(title="Later")


def view(state: Any, _room: Any) -> h.Element:
    editor = h.input(
        aria_label="Editor",
        autofocus=True,
        on_key={"Escape": lambda: change(editing=False)},
        on_blur=lambda: note("blur"),
        on_mount=lambda node: note(node.isConnected),
    )
    return h.main(
        state.editing and editor,
        h.input(aria_label="Title", value=state.title, on_change=note),
        h.input(aria_label="Echo", value=state.echo, on_input=lambda t: change(echo=t.upper())),
        h.input(aria_label="Done", type="checkbox", checked=state.done, on_change=note),
        h.input(aria_label="Long", value="", on_change=lambda _: 1 / 0),
        h.input(aria_label="Stuck", type="checkbox", checked=False, on_change=lambda _: 1 / 0),
        h.ul(map(row, state.rows), grouped=state.grouped),
        h.form(
            h.input(name="text", aria_label="Text"),
            h.input(name="count", type="number", value=2),
            h.input(name="urgent", type="checkbox"),
            h.button("Add", name="how", value="add"),
            h.button("Other", name="how", value="other"),
            on_submit=submit,
        ),
        second_form(joined=state.joined),
        state.trip and trip_form(**state.trip),
        h.button("Edit", on_click=lambda: change(editing=True)),
        h.button("Ask", on_click=lambda: change(asking=True)),
        h.dialog(
            state.asking and (h.button("Yes"), h.button("No", autofocus=True)),
            modal=state.asking,
            on_close=lambda: change(asking=False),
        ),
        h.button("Later", on_click=later),
        h.button("Fail", on_click=lambda: 1 / 0),
        h.figure(on_mount=lambda node: node.append("by hand")),
        h.svg(h.circle(r=9, cx=9, cy=9, on_pointerdown=h.with_event(lambda e: note(e.type)))),
    )


page = App(lambda: state, view)()
room: Any = SimpleNamespace(
    optimistic_state=state,
    refresh=lambda: asyncio.get_running_loop().call_soon(page.refresh),
    cancel_refresh=lambda: None,
    report=lambda error: note(repr(error)),
)
page.mount(room, document.querySelector("div"))
