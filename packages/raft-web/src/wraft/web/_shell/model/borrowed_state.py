"""The state of another device, which a newcomer shows until it has its own."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

from wraft.core import RaftError, is_keeper
from wraft.core.errors import UnsupportedVersion

if TYPE_CHECKING:
    from wraft.core import Admin, Status
    from wraft.web._shell.model.scheduler import Scheduler

_log = logging.getLogger("wraft.web")

BORROW_AFTER: Final = 0.9
"""Seconds for which a newcomer waits for a leader, which would send it the state anyway."""


class Stopwatch:
    """Measures how long a condition has held."""

    _since: float | None = None

    def seconds(self, *, holds: bool) -> float:
        """Return the seconds for which the condition has held continuously."""
        now = time.monotonic()
        if not holds:
            self._since = None
        elif self._since is None:
            self._since = now
        return 0.0 if self._since is None else now - self._since


class BorrowedState:
    """The newest state of a connected device, which a newcomer shows while no leader can add it.

    It is neither stored nor replicated.

    :param changed: called with each newer state
    """

    def __init__(
        self,
        scheduler: Scheduler,
        admin: Admin,
        make_state: Callable[[], Any],
        changed: Callable[[Any], None],
    ) -> None:
        self.error: UnsupportedVersion | None = None
        """Why this page cannot read the newest state that it has received."""
        self._scheduler = scheduler
        self._admin = admin
        self._make_state = make_state
        self._changed = changed
        self._index = 0
        self._asked: set[str] = set()
        """Peers that have yet to answer, or whose state this page cannot read."""
        self._without_leader = Stopwatch()

    def poll(self, status: Status) -> None:
        """Ask for a newer state. Call it once a second."""
        self._asked.intersection_update(status.connected)
        waits = bool(status.connected) and status.leader is None and status.error is None
        if self._without_leader.seconds(holds=waits) < BORROW_AFTER:
            return
        for peer in sorted(set(status.connected) - {*self._asked, *status.peers.other_clusters}):
            if not is_keeper(peer):
                self._asked.add(peer)
                self._scheduler.spawn(self._fetch(peer))

    async def _fetch(self, peer: str) -> None:
        state = self._make_state()
        try:
            index, contents = await self._admin.fetch_state(peer, state, newer_than=self._index)
        except UnsupportedVersion as error:
            _log.info("The state of %s cannot be shown: %s", peer, error)
            self.error = error
            return
        except RaftError:
            index = 0
            contents = None  # The next poll asks again.
        self._asked.discard(peer)
        if index > self._index:
            self._index = index
            self.error = None
            self._changed(contents)
