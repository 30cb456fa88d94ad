"""Stores a kept cluster at the site's keepers, which the texts call "the server"."""

from __future__ import annotations

import asyncio
import time
from math import inf
from typing import TYPE_CHECKING, Any, Final

from wraft.core import RaftError
from wraft.transport.keeper import OtherCopy
from wraft.web._shell.leader_placement import LeaderPlacement
from wraft.web._shell.page.messages import Question, error_text
from wraft.web._shell.storage.cluster_store import has_data

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.web._shell.document import Document

RETRY_INTERVAL: Final = 60.0
"""Seconds between two automatic attempts to give a copy to the keepers."""

CONNECT_TIME: Final = 3.0
"""Seconds before a disconnected keeper is reported."""


class Keeping:
    """Hands the votes of a kept cluster to the keepers, and reports their failures.

    A cluster starts on one device, so that it can be created offline, and its leader stores it at
    the keepers as soon as it is used. The same happens after a new link or a forced recovery.

    :param empty: the app's state before any change
    """

    def __init__(
        self, document: Document, node: Node[Any], transport: KeeperTransport, empty: object
    ) -> None:
        self.placement = LeaderPlacement(document, node, transport.ping)
        self._document = document
        self._noun = document.settings.noun
        self._node = node
        self._transport = transport
        self._empty = empty
        self._has_invited = False
        self._one_at_a_time = asyncio.Lock()
        self._storing: asyncio.Task[None] | None = None
        self._failure = ""
        self._started = self._next_attempt = time.monotonic()

    def on_invite(self) -> None:
        """Call this when the invite dialog opens."""
        self._failure, self._has_invited, self._next_attempt = "", True, 0.0
        self.poll(self._node.status())

    async def keep(self, *, replace: bool = False) -> None:
        """Store a copy at the keepers now. See `KeeperTransport.keep`."""
        async with self._one_at_a_time:
            await self._transport.keep(self._node.admin, replace=replace)

    def poll(self, status: Status) -> None:
        """As the leader, give a copy to each keeper that needs one. Call this periodically."""
        keepers = self._transport.keepers
        may_decide = status.leader == status.node_id and has_data(status) and not status.closed
        is_due = may_decide and self.is_ready and time.monotonic() >= self._next_attempt
        lacks_copy = any(one.keeper_id not in status.keepers for one in keepers)
        is_possible = is_due and lacks_copy and all(one.connected for one in keepers)
        if is_possible and self._is_used(status):
            self._next_attempt = time.monotonic() + RETRY_INTERVAL
            self._start()

    def _is_used(self, status: Status) -> bool:
        """Whether the data is worth a copy. A visitor who only looks costs the keepers nothing."""
        is_shared = len({*status.voters, *status.learners, *status.configuration.tombstones}) > 1
        return self._has_invited or is_shared or self._node.state != self._empty

    @property
    def is_ready(self) -> bool:
        """Whether no copy is being stored. Until then, the invite dialog has no link to send."""
        return self._storing is None

    def progress(self, status: Status) -> str:
        """Say whether the keepers have their copies, and for how long."""
        keepers = self._transport.keepers
        if not self.is_ready:
            return "Storing the encrypted copy…"
        if not status.keepers:
            why = next((f"{one.error} " for one in keepers if one.error), self._failure)
            return f"The server has no copy yet. {why}This page keeps trying to store one."
        days = min((one.days for one in keepers if one.keeper_id and one.days), default=0)
        unused = f"if nobody opens the edit link for {days} days"
        return f"The server deletes its copy of the {self._noun} {unused}." if days else ""

    def is_out_of_reach(self, status: Status) -> bool:
        """Whether keepers vote, but too few of them are connected to say what they have."""
        keepers = self._transport.keepers
        return bool(status.keepers) and 2 * sum(one.connected for one in keepers) <= len(keepers)

    def is_gone(self, status: Status) -> bool:
        """Whether a majority of the keepers says that it no longer has a copy."""
        keepers = self._transport.keepers
        lacking = sum(one.connected and one.keeper_id is None for one in keepers)
        waits = status.leader is None and status.error is None
        return bool(status.keepers) and waits and 2 * lacking > len(keepers)

    def notice(self, status: Status) -> str:
        """Say why a majority of the keepers stores no changes; "" if that is not known."""
        keepers = self._transport.keepers
        is_closed = status.closed or any(one.is_closed for one in keepers)  # A banner says that.
        if not status.keepers or status.error is not None or is_closed:
            return ""
        if self.is_gone(status):
            return f"The server no longer has this {self._noun}. This device still has a copy."
        errors = [one.error for one in keepers if one.error]
        return errors[0] if 2 * len(errors) > len(keepers) else ""

    def opening_error(self) -> str:
        """Say why this device cannot know whether the keepers have the data; "" if it can."""
        keepers = self._transport.keepers
        if time.monotonic() - self._started < CONNECT_TIME or any(one.connected for one in keepers):
            return ""
        silent = (
            f"The server that stores this {self._noun} cannot be reached. This page tries again."
        )
        return next((one.error for one in keepers if one.error), silent)

    def _ask_to_replace(self) -> None:
        lines = (
            f"The server has another version of this {self._noun}.",
            "To see it, open the link on a device that has never had it.",
            "If you replace it, the changes that only that version has are deleted on the server.",
        )
        self._document.dialog.ask(
            Question("Replace the copy on the server?", lines, "Replace it", "Change nothing"),
            lambda: self._start(replace=True),
        )

    def _start(self, *, replace: bool = False) -> None:
        async def store() -> None:
            try:
                await self.keep(replace=replace)
            except OtherCopy:
                self._next_attempt = inf  # Ask only once.
                self._ask_to_replace()
            except RaftError as error:
                self._failure = f"The last attempt failed: {error_text(error)}. "
            finally:
                self._storing = None
                self._document.redraw()

        self._failure, self._storing = "", self._document.spawn(store())
        self._document.redraw()
