"""The form of a run: reads the fields into a plan, or finds what is wrong with each field."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final, NamedTuple

from bench.plan import InvalidPlan, Plan
from bench.view.parts import button, number_field
from wraft.web import html as h

MAX_ISOLATION: Final = 120
"""The longest time in seconds that a user can isolate the member."""

_GROUPED: Final = re.compile(r"\d{1,3}(,\d{3})+(\.\d*)?")


class Field(NamedTuple):
    """A number that the user can change."""

    name: str  # of the plan's setting
    label: str
    unit: str
    whole: bool = False
    percent: bool = False  # of a share from 0 to 1
    loop: str = ""  # the loop that has this field; "": both


FIELDS: Final = (
    Field("outstanding", "Concurrency", "", whole=True, loop="closed"),
    Field("rate", "Rate", "operations/s", loop="open"),
    Field("payload", "Command size", "bytes", whole=True),
    Field("reads", "Reads", "%", percent=True),
    Field("seconds", "Duration", "seconds"),
    Field("warm_up", "Warm-up", "seconds"),
)

DEFAULTS: Final = {
    "loop": "closed",
    "outstanding": "1",
    "rate": "500",
    "payload": "60",
    "reads": "0",
    "seconds": "20",
    "warm_up": "2",
}
"""The first texts of the fields."""

PRESETS: Final = {
    "One at a time": {"loop": "closed", "outstanding": "1", "reads": "0"},
    "256 at a time": {"loop": "closed", "outstanding": "256", "reads": "0"},
    "50 % reads": {"loop": "closed", "outstanding": "256", "reads": "50"},
    "500 per second": {"loop": "open", "rate": "500", "reads": "0"},
}
"""Texts for some of the fields; the others keep theirs."""

_LOOPS: Final = {"closed": "Fixed number at a time", "open": "Fixed rate"}


class RunForm:
    """Calls `start` with a valid plan, and `stop`."""

    def __init__(self, start: Callable[[Plan], None], stop: Callable[[], None]) -> None:
        self._start = start
        self._stop = stop
        self._texts = dict(DEFAULTS)
        self._submissions = 0
        self._focused = ""  # the first invalid field of the last submission; "": the button

    def view(self, *, running: bool, can_start: bool) -> h.Element:
        """The form."""
        action = h.button(
            "Stop" if running else "Start with these settings",
            class_=["main", running and "stop"],
            disabled=not (running or can_start),
            autofocus=not self._focused and self._submissions,
            data_testid="bench-stop" if running else "bench-start",
        )
        settings = self._settings(tuple(self._texts.items()), self._submissions)
        return h.form(
            h.fieldset(settings, disabled=running, aria_label="Settings"),
            action,
            on_submit=lambda **_: self._stop() if running else self._submit(),
        )

    @h.memo
    def _settings(self, items: tuple[tuple[str, str], ...], submissions: int) -> h.Element:
        texts = dict(items)
        errors = read_form(texts).errors

        def preset(name: str) -> h.Element:
            fill = partial(self._texts.update, PRESETS[name])
            selected = PRESETS[name].items() <= texts.items()
            return button(name, class_="chip", aria_pressed=selected, on_click=fill)

        def loop(name: str) -> h.Element:
            choose = partial(self._set, "loop")
            chosen = name == texts["loop"]
            radio = h.input(type="radio", name="loop", value=name, checked=chosen, on_change=choose)
            return h.label(radio, _LOOPS[name])

        def setting(field: Field) -> h.Element:
            name = f"field-{field.name}"
            entry = number_field(
                name,
                errors.get(field.name, ""),
                value=texts[field.name],
                inputmode="numeric" if field.whole else "decimal",
                autofocus=field.name == self._focused and submissions,
                on_input=partial(self._set, field.name),
                data_testid=name,
            )
            label = h.label(field.label, h.small(f" {field.unit}"), for_=f"bench-{name}")
            return h.div(label, entry, class_="field", hidden=field.loop not in {"", texts["loop"]})

        return h.div(
            h.div(map(preset, PRESETS), class_="chips", role="group", aria_label="Presets"),
            h.div(map(loop, _LOOPS), class_="loops", role="radiogroup", aria_label="Pacing"),
            h.div(map(setting, FIELDS), class_="fields"),
            key="settings",
        )

    def _set(self, name: str, text: str) -> None:
        self._texts[name] = text

    def _submit(self) -> None:
        """Start a run with the current settings, or show which of them is invalid."""
        plan, errors = read_form(self._texts)
        self._submissions += 1
        self._focused = next(iter(errors), "")
        if plan is not None:
            self._start(plan)


class Form(NamedTuple):
    """A plan, or the error messages by field name."""

    plan: Plan | None
    errors: dict[str, str]


def read_form(texts: Mapping[str, str]) -> Form:
    """Read the fields of the selected loop."""
    loop = "open" if texts["loop"] == "open" else "closed"
    values: dict[str, float] = {}
    errors: dict[str, str] = {}
    for field in FIELDS:
        if field.loop in {"", loop}:
            try:
                values[field.name] = _read(field, texts[field.name])
            except InvalidPlan as error:
                errors[field.name] = f"{str(error).replace(field.name, field.label, 1)}."
    if errors:
        return Form(None, errors)
    return Form(Plan(loop=loop, **values), {})  # type: ignore[arg-type]  # whole numbers are ints


def read_isolation_seconds(text: str) -> float:
    """Read for how long to isolate the member.

    :raises ValueError: the text is not a number, or is out of bounds
    """
    value = _number("Seconds", text)
    if not 0.1 <= value <= MAX_ISOLATION:
        raise ValueError(f"Seconds must be 0.1 to {MAX_ISOLATION}, not {text.strip()}")
    return value


def _read(field: Field, text: str) -> float:
    value = _number(field.name, text)
    if field.whole:
        if not value.is_integer():
            raise InvalidPlan(f"{field.name} must be a whole number, not {text.strip()}")
        value = int(value)
    if field.percent:
        if not 0 <= value <= 100:
            raise InvalidPlan(f"{field.name} must be 0 to 100 %, not {text.strip()}")
        return value / 100
    Plan(**{field.name: value})  # type: ignore[arg-type]  # checks the bounds of this setting
    return value


def _number(name: str, text: str) -> float:
    text = text.strip()
    # A comma anywhere else could be a decimal separator, so it is rejected.
    plain = text.replace(",", "") if _GROUPED.fullmatch(text) else text
    try:
        return float(plain)
    except ValueError:
        found = f", not {text!r}" if text else ""
        raise InvalidPlan(f"{name} must be a number{found}") from None
