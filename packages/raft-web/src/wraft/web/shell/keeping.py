"""The choice in the dialog "Invite": always available, or only on people's devices.

The first stores an encrypted copy at the site's keepers, which the texts call "the server".
"""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import RaftError, is_keeper
from wraft.transport.keeper import OtherCopy
from wraft.web import html as h
from wraft.web.page.messages import Question, choice, error_text, line

if TYPE_CHECKING:
    from wraft.core import Admin, Node, Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.web.document import Document

REPAIR_INTERVAL: Final = 60.0
"""Seconds between two attempts to give a new copy to a keeper that has lost its own."""

CONNECT_TIME: Final = 3.0
"""Seconds after which a keeper that is not connected is worth a word."""


class Keeping:
    """Shows the choice, and carries it out. Only for a site with keepers.

    :param on_devices: called when the user chooses the devices
    """

    def __init__(
        self,
        document: Document,
        node: Node[Any, Any],
        transport: KeeperTransport,
        on_devices: Callable[[], object],
    ) -> None:
        self._document = document
        self._noun = document.settings.noun
        self._node = node
        self._transport = transport
        self._on_devices = on_devices
        self._chose_devices = False
        self._under_way: bool | None = None
        """Whether keeping is being turned on or off; None if neither."""
        self._failure = ""
        self._started = self._next_repair = time.monotonic()

    def on_invite(self) -> None:
        """The dialog opens. Turn keeping on if the site has made the choice."""
        self._failure = ""
        if self._document.settings.always_keep:
            self._keep()

    async def keep(self) -> None:
        """Store a copy at the keepers without the dialog. See `KeeperTransport.keep`."""
        await self._transport.keep(self._node.admin)

    def poll(self, status: Status) -> None:
        """As the leader, replace a keeper that has lost its copy. Call it now and then."""
        is_due = status.leader == status.node_id and time.monotonic() >= self._next_repair
        keepers = self._transport.keepers
        is_lost = status.keepers and any(one.keeper_id not in status.keepers for one in keepers)
        if is_due and is_lost and all(one.connected for one in keepers):
            self._next_repair = time.monotonic() + REPAIR_INTERVAL
            self._start(self._transport.keep, keeps=True)

    def _is_kept(self, status: Status) -> bool:
        return bool(status.keepers) if self._under_way is None else self._under_way

    def _is_on_devices(self, status: Status) -> bool:
        is_shared = len({*status.voters, *status.learners}) > 1
        return not self._is_kept(status) and (self._chose_devices or is_shared)

    def is_ready(self, status: Status) -> bool:
        """Whether the choice is carried out. Until then the dialog has no link to send."""
        on_devices = self._is_on_devices(status) and not self._document.settings.always_keep
        return self._under_way is None and (bool(status.keepers) or on_devices)

    def view(self, status: Status) -> h.Child:
        """Return the choice, and how far it is carried out."""
        may_choose = not self._document.settings.always_keep
        if self._under_way is not None:
            state = "Storing the encrypted copy…" if self._under_way else "Deleting the copy…"
        elif status.keepers:
            state = self._expiry()
        else:
            state = "Choose one to get the link." * (may_choose and not self.is_ready(status))
        # A click also counts on what is checked. With `on_change`, the view decides what that is.
        radio = partial(choice, name="keeping", on_change=lambda _: None)
        choices = h.fieldset(
            h.legend(f"Where is this {self._noun} stored?"),
            radio(
                "Always available",
                "An encrypted copy stays on this site's server, which cannot read it.",
                checked=self._is_kept(status),
                on_click=self._keep,
                data_testid="keep-on-server",
            ),
            radio(
                "Only on our devices",
                "Works while most of them are open.",
                checked=self._is_on_devices(status),
                on_click=self._ask_to_stop,
                data_testid="keep-on-devices",
            ),
            class_="choice",
        )
        return (
            may_choose and choices,
            line("keeping-state", state, "quiet", "status"),
            line("keeping-problem", self._failure, "problem", "alert"),
        )

    def _expiry(self) -> str:
        keepers = self._transport.keepers
        days = min((one.days for one in keepers if one.keeper_id and one.days), default=0)
        unused = f"if nobody opens the link to edit for {days} days"
        return f"The server deletes its copy of the {self._noun} {unused}." if days else ""

    def is_gone(self, status: Status) -> bool:
        """Whether a majority of the keepers says that it has no copy at all of a kept cluster."""
        keepers = self._transport.keepers
        empty = sum(one.connected and one.keeper_id is None for one in keepers)
        waits = status.leader is None and status.problem is None
        return bool(status.keepers) and waits and 2 * empty > len(keepers)

    def notice(self, status: Status) -> str:
        """Say why a majority of the keepers stores no changes; "" if that is not known."""
        keepers = self._transport.keepers
        is_closed = status.closed or any(one.is_closed for one in keepers)  # `NewLink` says that.
        if not status.keepers or status.problem is not None or is_closed:
            return ""
        if self.is_gone(status):
            return (
                f"The server has no copy of this {self._noun} any more. This device has one. If "
                "somebody chose “Only on our devices”, open it at the same time as they do."
            )
        problems = [one.problem for one in keepers if one.problem]
        return problems[0] if 2 * len(problems) > len(keepers) else ""

    def opening_problem(self) -> str:
        """Say why this device cannot know whether the keepers have the data; "" if it can."""
        keepers = self._transport.keepers
        if time.monotonic() - self._started < CONNECT_TIME or any(one.connected for one in keepers):
            return ""
        server = f"The server, which may have this {self._noun},"
        silent = f"{server} cannot be reached. This page tries again."
        return next((one.problem for one in keepers if one.problem), silent)

    def _keep(self) -> None:
        if not self._node.status().keepers:
            self._start(self._transport.keep, keeps=True)

    def _ask_to_stop(self) -> None:
        self._on_devices()
        status = self._node.status()
        if not status.keepers:
            self._chose_devices, self._failure = self._under_way is None, ""
            if any(map(is_keeper, status.learners)):  # "Always available" was interrupted.
                self._start(self._transport.stop_keeping, keeps=False)
            return
        lines = (
            f"The {self._noun} stays on this device.",
            "The others get changes again when they open it while this device is here.",
            "From then on, people must be here at the same time, and links to view stop working.",
        )
        self._document.dialog.ask(
            Question("Delete the copy on the server?", lines, "Delete it there", "Keep it"),
            lambda: self._start(self._transport.stop_keeping, keeps=False),
        )

    def _ask_to_replace(self) -> None:
        lines = (
            f"The server has another version of this {self._noun}.",
            "To see it, open the link on a device that has never had it.",
            "If you replace it, the changes that only that version has are deleted on the server.",
        )
        self._document.dialog.ask(
            Question("Replace the copy on the server?", lines, "Replace it", "Change nothing"),
            lambda: self._start(partial(self._transport.keep, replace=True), keeps=True),
        )

    def _start(self, change: Callable[[Admin], Awaitable[object]], *, keeps: bool) -> None:
        async def run() -> None:
            try:
                await change(self._node.admin)
                self._chose_devices = not keeps
            except OtherCopy:
                self._ask_to_replace()
            except RaftError as error:
                self._failure = f"This did not work: {error_text(error)}. Nothing is lost."
                if not keeps and not self._node.status().keepers:
                    self._chose_devices = True
                    self._failure = "The server does not answer. Its copy is deleted when it does."
            finally:
                self._under_way = None
                self._document.redraw()

        if self._under_way is None:
            self._under_way, self._failure = keeps, ""
            self._document.spawn(run())
            self._document.redraw()
