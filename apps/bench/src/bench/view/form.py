"""Draws the form of a run: presets, fields with their errors, and the buttons."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from bench.plan import Plan
from bench.view.dom import Text, button, panel
from bench.view_models.form import (
    DEFAULTS,
    FIELDS,
    PRESETS,
    Field,
    Form,
    read_form,
    selected_preset,
)
from wraft.web.elements import listen, make

_LOOPS = (("closed", "Fixed number at a time"), ("open", "Fixed rate"))


class FormView:
    """Calls `start` with a valid plan, and `stop`."""

    def __init__(self, start: Callable[[Plan], None], stop: Callable[[], None]) -> None:
        self._start = start
        self._running: bool | None = None
        self._inputs: dict[str, Any] = {}
        self._fields: dict[str, Any] = {}
        self._errors: dict[str, Text] = {}
        self._loops = {
            name: make(
                "input", "", type="radio", name="loop", value=name, data_testid=f"loop-{name}"
            )
            for name, _ in _LOOPS
        }
        self._presets = {
            preset.name: button(preset.name, partial(self._fill, preset.texts), "chip")
            for preset in PRESETS
        }
        self._start_button = make(
            "button", "main", "Start", type="submit", data_testid="bench-start"
        )
        self._stop_button = button("Stop", stop, "main stop", data_testid="bench-stop")
        self._settings = self._make_settings()
        self._form = make(
            "form",
            "",
            self._settings,
            make("p", "buttons", self._start_button, self._stop_button),
            novalidate="",
        )
        listen(self._form, "submit", self._on_submit)
        listen(self._form, "input", self._on_input)
        presets = self._presets.values()
        self.element = panel(
            "Run a benchmark",
            make("div", "chips", *presets, role="group", aria_label="Presets"),
            self._form,
            id_="run",
        )
        self._texts = dict(DEFAULTS)
        self._fill(DEFAULTS)
        self.show(running=False, complete=False)

    def show(self, *, running: bool, complete: bool) -> None:
        """Show the button to start or to stop.

        :param complete: the cluster has all its voters. A run of fewer would say nothing about it
        """
        if bool(self._start_button.disabled) == complete:
            self._start_button.disabled = not complete
        if running == self._running:
            return
        first, self._running = self._running is None, running
        had_focus = self._form.contains(self._form.ownerDocument.activeElement)
        self._start_button.hidden, self._stop_button.hidden = running, not running
        self._settings.disabled = running
        for preset in self._presets.values():
            preset.disabled = running
        if had_focus and not first:  # the element that had it is hidden or disabled now
            (self._stop_button if running else self._start_button).focus()

    def _make_settings(self) -> Any:
        loops = make(
            "div",
            "loops",
            *(make("label", "", self._loops[name], label) for name, label in _LOOPS),
            role="radiogroup",
            aria_label="When operations start",
        )
        fields = make("div", "fields", *(self._make_field(field) for field in FIELDS))
        return make("fieldset", "", make("legend", "unseen", "Settings"), loops, fields)

    def _make_field(self, field: Field) -> Any:
        name = f"bench-field-{field.name}"
        entry = make(
            "input",
            "",
            id=name,
            inputmode="numeric" if field.whole else "decimal",
            autocomplete="off",
            aria_describedby=f"{name}-error",
            data_testid=f"field-{field.name}",
        )
        error = Text(make("p", "form-error", id=f"{name}-error", role="alert"))
        self._inputs[field.name], self._errors[field.name] = entry, error
        label = make("label", "", field.label, make("small", "", f" {field.unit}"), for_=name)
        made = self._fields[field.name] = make("div", "field", label, entry, error.element)
        return made

    def _fill(self, texts: Mapping[str, str]) -> None:
        self._texts.update(texts)
        for name, entry in self._inputs.items():
            if name in texts:
                entry.value = texts[name]
        self._loops[self._texts["loop"]].checked = True
        self._check()

    def _on_input(self, _event: Any) -> None:
        self._texts = {name: str(entry.value) for name, entry in self._inputs.items()}
        self._texts["loop"] = "open" if self._loops["open"].checked else "closed"
        self._check()

    def _check(self) -> Form:
        """Read the form; show the fields of its loop, their errors, and the preset."""
        form = read_form(self._texts)
        for field in FIELDS:
            self._fields[field.name].hidden = field.loop not in {"", self._texts["loop"]}
            error = form.errors.get(field.name, "")
            self._errors[field.name].set(error)
            self._inputs[field.name].setAttribute("aria-invalid", "true" if error else "false")
        selected = selected_preset(self._texts)
        for name, preset in self._presets.items():
            preset.setAttribute("aria-pressed", "true" if name == selected else "false")
        return form

    def _on_submit(self, event: Any) -> None:
        event.preventDefault()
        form = self._check()
        if form.plan is not None and not self._running:
            self._start(form.plan)
        for name in form.errors:
            self._inputs[name].focus()
            return
