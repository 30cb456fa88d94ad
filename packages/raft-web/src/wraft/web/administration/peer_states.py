"""Fetches the states of other devices, to show them. Nothing here is stored or replicated.

A newcomer shows one while no leader can add it. A choice between two versions shows their items.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from wraft.core import RaftError, UnsupportedVersion, is_keeper

if TYPE_CHECKING:
    from wraft.core import Admin, Status

_log = logging.getLogger("wraft.web")

BORROW_AFTER: Final = 0.9
"""Seconds for which a newcomer waits for a leader, which would send it the state anyway."""

_OWN: Final = ""
"""In place of the id of the cluster that a newcomer waits for."""


class _Copy(NamedTuple):
    applied_index: int
    state: Any


class PeerStates:
    """The newest state that a connected device has given, of each cluster that is of interest.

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
        self._copies: dict[str, _Copy] = {}
        self._asked: set[str] = set()
        """Peers that have yet to answer, or whose state this page cannot read."""
        self._waits_since: float | None = None

    @property
    def borrowed(self) -> Any:
        """The state for a newcomer; None if no device has given it."""
        return self.of_cluster(_OWN)

    def of_cluster(self, cluster: str) -> Any:
        """The state of another cluster; None if none of its devices has given it."""
        copy = self._copies.get(cluster)
        return None if copy is None else copy.state

    def poll(self, status: Status, *, is_newcomer: bool, compares: bool) -> None:
        """Ask for newer states. Call it once a second.

        :param is_newcomer: this device has no data of its own
        :param compares: the app can compare two versions
        """
        clusters = {peer: other.cluster for peer, other in status.other_clusters.items()}
        wanted = clusters if compares else {}
        if is_newcomer and status.connected and status.leader is None:
            now = self._clock()
            if self._waits_since is None:
                self._waits_since = now
            if now - self._waits_since >= BORROW_AFTER:
                wanted = {
                    peer: clusters.get(peer, _OWN)
                    for peer in status.connected
                    if not is_keeper(peer)
                }
        else:
            self._waits_since = None
        kept = {*clusters.values(), *([_OWN] if is_newcomer else [])}
        self._copies = {cluster: copy for cluster, copy in self._copies.items() if cluster in kept}
        self._asked.intersection_update(status.connected)
        for peer in sorted(wanted.keys() - self._asked) if status.problem is None else ():
            self._asked.add(peer)
            self._spawn(self._fetch(peer, wanted[peer]))

    async def _fetch(self, peer: str, cluster: str) -> None:
        state = self._make_state()
        try:
            index = await self._admin.fetch_state(peer, state, newer_than=self._index_of(cluster))
        except UnsupportedVersion as error:
            _log.info("The state of %s cannot be shown: %s", peer, error)
            return
        except RaftError:
            index = 0  # The next poll asks again.
        self._asked.discard(peer)
        if index > self._index_of(cluster):
            self._copies[cluster] = _Copy(index, state)
            self._changed()

    def _index_of(self, cluster: str) -> int:
        copy = self._copies.get(cluster)
        return 0 if copy is None else copy.applied_index
