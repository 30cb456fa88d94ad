"""Buttons that cause faults in the member of this window."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from bench.view.dom import Text, button, panel
from bench.view_models.form import read_isolation_seconds
from wraft.core import RaftError
from wraft.web.elements import make

if TYPE_CHECKING:
    from wraft.web.internals import Internals


class FaultsView:
    """Acts on `internals`.

    :param name_of: returns a member's name by its id
    :param leaving: called before the member leaves
    """

    def __init__(
        self,
        internals: Internals,
        name_of: Callable[[str | None], str],
        leaving: Callable[[], None],
    ) -> None:
        self._internals = internals
        self._name_of = name_of
        self._leaving = leaving
        self._message = Text(make("p", "message", role="status", data_testid="fault-message"))
        self._error = Text(make("p", "form-error", id="bench-isolate-error", role="alert"))
        self._countdown = Text(make("p", "countdown", role="timer", data_testid="countdown"))
        self._link_buttons = make("p", "buttons")
        self._peers: object = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._seconds = make(
            "input",
            "",
            id="bench-isolate",
            value="5",
            inputmode="decimal",
            autocomplete="off",
            aria_describedby="bench-isolate-error",
            data_testid="isolate-seconds",
        )
        rows = make("div", "fault-rows", *self._rows())
        self.element = panel("Cause faults", rows, self._message.element, id_="faults")

    def _rows(self) -> list[Any]:
        isolate = make(
            "p",
            "buttons",
            make("label", "unseen", "Seconds of isolation", for_="bench-isolate"),
            self._seconds,
            button("Isolate", self._isolate, data_testid="isolate"),
        )
        return [
            _row(
                button("Step down", self._step_down, data_testid="step-down"),
                "The leader transfers leadership to another member.",
            ),
            _row(
                self._link_buttons,
                "Drops the connection to a member. It reconnects automatically.",
            ),
            _row(
                isolate,
                "Cuts this member off from all others for some seconds.",
                self._error.element,
                self._countdown.element,
            ),
            _row(
                button("Leave", self._leave, data_testid="leave"),
                "Stops this member. It remains part of the cluster and continues when this page is "
                "opened again.",
            ),
        ]

    def show(self, peers: Mapping[str, str]) -> None:
        """Show a button for each connected member; `peers` are their names by id."""
        model = tuple(sorted(peers.items(), key=lambda one: one[1]))
        if model != self._peers:
            self._peers = model
            none = make("button", "", "Not connected", type="button", disabled="")
            buttons = [self._link_button(peer, name) for peer, name in model]
            self._link_buttons.replaceChildren(*(buttons or [none]))
        left = self._internals.isolated_for
        self._countdown.set(f"Isolated for {left:.0f} more seconds." if left else "")

    def _link_button(self, peer: str, name: str) -> Any:
        label = f"Drop the connection to {name}"
        return button(
            name, lambda: self._drop_link(peer), aria_label=label, data_testid="drop-link"
        )

    def _step_down(self) -> None:
        self._message.set("Transferring leadership\N{HORIZONTAL ELLIPSIS}")
        task = asyncio.get_running_loop().create_task(self._transfer_leadership())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _transfer_leadership(self) -> None:
        try:
            leader = await self._internals.step_down()
        except RaftError as error:
            self._message.set(f"The leader has not changed: {error}.")
        else:
            self._message.set(f"{self._name_of(leader)} is the leader now.")

    def _drop_link(self, peer: str) -> None:
        name = self._name_of(peer)
        dropped = self._internals.drop_link(peer)
        self._message.set(
            f"The connection to {name} was dropped."
            if dropped
            else f"There is no connection to {name}."
        )

    def _isolate(self) -> None:
        failure = ""
        try:
            seconds = read_isolation_seconds(str(self._seconds.value))
        except ValueError as error:
            failure = f"{error}."
            self._seconds.focus()
        else:
            self._internals.isolate(seconds)
            self._countdown.set(f"Isolated for {seconds:g} more seconds.")
        self._error.set(failure)
        self._seconds.setAttribute("aria-invalid", "true" if failure else "false")

    def _leave(self) -> None:
        self._leaving()
        self._internals.stop()


def _row(control: Any, explanation: str, *more: Any) -> Any:
    return make("div", "fault-row", control, make("p", "quiet", explanation), *more)
