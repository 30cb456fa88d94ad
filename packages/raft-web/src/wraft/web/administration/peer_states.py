"""Fetches the state of another device, which a newcomer shows while no leader can add it.

Nothing here is stored or replicated.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Final

from wraft.core import RaftError, UnsupportedVersion, is_keeper

if TYPE_CHECKING:
    from wraft.core import Admin, Status

_log = logging.getLogger("wraft.web")

BORROW_AFTER: Final = 0.9
"""Seconds for which a newcomer waits for a leader, which would send it the state anyway."""


class PeerStates:
    """The newest state that a connected device has given.

    :param spawn: runs a task
    :param changed: called when a state has arrived
    :param clock: returns seconds, and never goes back
    """

    def __init__(
        self,
        admin: Admin,
        make_state: Callable[[], Any],
        *,
        spawn: Callable[[Coroutine[Any, Any, None]], None],
        changed: Callable[[], None],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._admin = admin
        self._make_state = make_state
        self._spawn = spawn
        self._changed = changed
        self._clock = clock
        self.borrowed: Any = None
        """The state for a newcomer; None if no device has given it."""
        self._index = 0
        self._asked: set[str] = set()
        """Peers that have yet to answer, or whose state this page cannot read."""
        self._waits_since: float | None = None

    def poll(self, status: Status, *, is_newcomer: bool) -> None:
        """Ask for newer states. Call it once a second.

        :param is_newcomer: this device has no data of its own
        """
        self._asked.intersection_update(status.connected)
        if not is_newcomer:
            self.borrowed, self._index = None, 0
        if not is_newcomer or not status.connected or status.leader is not None:
            self._waits_since = None
            return
        now = self._clock()
        if self._waits_since is None:
            self._waits_since = now
        if now - self._waits_since < BORROW_AFTER or status.problem is not None:
            return
        for peer in sorted({*status.connected} - {*self._asked, *status.other_clusters}):
            if not is_keeper(peer):
                self._asked.add(peer)
                self._spawn(self._fetch(peer))

    async def _fetch(self, peer: str) -> None:
        state = self._make_state()
        try:
            index = await self._admin.fetch_state(peer, state, newer_than=self._index)
        except UnsupportedVersion as error:
            _log.info("The state of %s cannot be shown: %s", peer, error)
            return
        except RaftError:
            index = 0  # The next poll asks again.
        self._asked.discard(peer)
        if index > self._index:
            self.borrowed, self._index = state, index
            self._changed()
