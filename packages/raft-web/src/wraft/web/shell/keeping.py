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
from wraft.web.notices.keepers import (
    expiry_text,
    is_gone,
    keeper_notice,
    lost_copies,
    silent_keepers,
)
from wraft.web.page.messages import Question, error_text

if TYPE_CHECKING:
    from wraft.core import Admin, Node, Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.web.services import Services

REPAIR_INTERVAL: Final = 60.0
"""Seconds between two attempts to give a new copy to a keeper that has lost its own."""


class Keeping:
    """Draws the choice, and carries it out. Only for a site with keepers.

    :param redraw: calls `draw` soon
    """

    def __init__(
        self,
        services: Services,
        node: Node[Any, Any],
        transport: KeeperTransport,
        redraw: Callable[[], None],
    ) -> None:
        self._services = services
        self._document = services.document
        self._noun = services.settings.noun
        self._node = node
        self._transport = transport
        self._redraw = redraw
        self._chose_devices = False
        self._under_way: bool | None = None
        """Whether keeping is being turned on or off; None if neither."""
        self._failure = ""
        self._started = self._next_repair = time.monotonic()

    def on_invite(self) -> None:
        """The dialog opens. Turn keeping on if the site has made the choice."""
        self._failure = ""
        if self._services.settings.always_keep:
            self._keep()
        self.draw(self._node.status())

    def act(self, action: str) -> bool:
        """Handle a click. Returns False if the action is not one of the choice."""
        if action == "keep-on-server":
            self._keep()
        elif action == "keep-on-devices":
            self._ask_to_stop()
        else:
            return False
        self.draw(self._node.status())
        return True

    def poll(self, status: Status) -> None:
        """As the leader, replace a keeper that has lost its copy. Call it now and then."""
        is_due = status.leader == status.node_id and time.monotonic() >= self._next_repair
        keepers = self._transport.keepers
        if is_due and lost_copies(status, keepers) and all(one.connected for one in keepers):
            self._next_repair = time.monotonic() + REPAIR_INTERVAL
            self._start(self._transport.keep, keeps=True)

    def draw(self, status: Status) -> None:
        """Show what is chosen. The link is shown once that is so: nobody sends it too early."""
        document, settings = self._document, self._services.settings
        is_kept = bool(status.keepers) if self._under_way is None else self._under_way
        is_shared = len({*status.voters, *status.learners}) > 1
        on_devices = not is_kept and (self._chose_devices or is_shared)
        document.show_part("keeping", shown=not settings.always_keep)
        document.find("testid", "keep-on-server").checked = is_kept
        document.find("testid", "keep-on-devices").checked = on_devices
        is_ready = is_kept or (on_devices and not settings.always_keep)
        is_ready = is_ready and self._under_way is None
        document.show_part("invite-ways", shown=is_ready)
        document.show_part("share", shown=is_ready and self._services.can_share)
        for part in "on-devices", "process":
            document.show_part(part, shown=not is_kept)
        is_open = not (is_kept or on_devices or settings.always_keep)
        hint = "Choose one to get the link." if is_open else ""
        document.show_text("keeping-state", self._state(status) or hint)
        document.show_text("keeping-problem", self._failure)
        document.show_text("keeper-problem", self.notice(status))
        can_go_on = is_gone(status, self._transport.keepers) and document.is_shown("new-cluster")
        document.show_part("copy-gone", shown=can_go_on)

    def notice(self, status: Status) -> str:
        """Say why the keepers store no changes; "" if that is not known."""
        return keeper_notice(status, self._transport.keepers, self._noun)

    def opening_problem(self) -> str:
        """Say why this device cannot know whether the keepers have the data; "" if it can."""
        return silent_keepers(self._transport.keepers, self._noun, time.monotonic() - self._started)

    def _state(self, status: Status) -> str:
        if self._under_way is not None:
            return "Storing the encrypted copy…" if self._under_way else "Deleting the copy…"
        return expiry_text(self._transport.keepers, self._noun) if status.keepers else ""

    def _keep(self) -> None:
        if not self._node.status().keepers:
            self._start(self._transport.keep, keeps=True)

    def _ask_to_stop(self) -> None:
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
        self._services.dialog.ask(
            Question("Delete the copy on the server?", lines, "Delete it there", "Keep it"),
            lambda: self._start(self._transport.stop_keeping, keeps=False),
        )

    def _ask_to_replace(self) -> None:
        lines = (
            f"The server has another version of this {self._noun}.",
            "To see it, open the link on a device that has never had it.",
            "If you replace it, the changes that only that version has are deleted on the server.",
        )
        self._services.dialog.ask(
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
                self._redraw()

        if self._under_way is None:
            self._under_way, self._failure = keeps, ""
            self._services.spawn(run())
            self._redraw()
