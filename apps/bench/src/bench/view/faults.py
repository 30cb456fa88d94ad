"""Buttons that cause faults in the member of this window."""

from collections.abc import Callable
from functools import partial
from typing import Any

from bench.view.form import read_isolation_seconds
from bench.view.parts import button, number_field, panel
from wraft.core import RaftError
from wraft.web import FullRoom
from wraft.web import html as h


class Faults:
    """The panel. `name_of` returns a member's name by its id, and `leave` stops this member."""

    def __init__(
        self, room: FullRoom[Any], name_of: Callable[[str], str], leave: Callable[[], None]
    ) -> None:
        self._internals = room.internals
        self._name_of = name_of
        self._leave = leave
        self._seconds = "5"
        self._message = self._error = ""

    def view(self, peers: tuple[str, ...]) -> h.Element:
        """The buttons, including one for each connected peer."""
        seconds, error = number_field(
            "isolate",
            self._error,
            value=self._seconds,
            inputmode="decimal",
            autofocus=self._error,
            aria_label="Seconds of isolation",
            on_input=partial(setattr, self, "_seconds"),
            data_testid="isolate-seconds",
        )
        left = self._internals.isolated_for
        countdown = f"Isolated for {left:.0f} more seconds." if left else None
        links = [self._link_button(peer) for peer in sorted(peers, key=self._name_of)]
        rows = (
            _row(
                button("Step down", on_click=self._step_down, data_testid="step-down"),
                "The leader transfers leadership to another member.",
            ),
            _row(
                links or button("Not connected", disabled=True),
                "Drops the connection to a member. It reconnects automatically.",
            ),
            _row(
                (seconds, button("Isolate", on_click=self._isolate, data_testid="isolate")),
                "Cuts this member off from all others for some seconds.",
                error,
                h.p(countdown, class_="countdown", role="timer", data_testid="countdown"),
            ),
            _row(
                button("Leave", on_click=self._leave, data_testid="leave"),
                "Stops this member. It remains part of the cluster and continues when this page is "
                "opened again.",
            ),
        )
        message = h.p(self._message, class_="message", role="status", data_testid="fault-message")
        return panel("faults", "Cause faults", h.div(rows, class_="fault-rows"), message)

    def _link_button(self, peer: str) -> h.Element:
        name = self._name_of(peer)

        def drop() -> None:
            if self._internals.drop_link(peer):
                self._message = f"The connection to {name} was dropped."
            else:
                self._message = f"There is no connection to {name}."

        label = f"Drop the connection to {name}"
        return button(name, on_click=drop, aria_label=label, key=peer, data_testid="drop-link")

    async def _step_down(self) -> None:
        self._message = "Transferring leadership…"
        try:
            self._message = f"{self._name_of(await self._internals.step_down())} is the leader now."
        except RaftError as error:
            self._message = f"The leader has not changed: {error}."

    def _isolate(self) -> None:
        self._error = ""
        try:
            self._internals.isolate(read_isolation_seconds(self._seconds))
        except ValueError as error:
            self._error = f"{error}."


def _row(controls: h.Child, explanation: str, *more: h.Child) -> h.Element:
    buttons = h.p(controls, class_="buttons")
    return h.div(buttons, h.p(explanation, class_="quiet"), more, class_="fault-row")
