"""Stores a kept cluster at the site's keepers."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final

from wraft.core import RaftError, is_keeper
from wraft.transport.keeper import NewerCopy, OtherCopy
from wraft.web._shell.model.leader_placement import LeaderPlacement
from wraft.web._shell.model.link_rotation import EARLIER
from wraft.web._shell.storage.cluster_store import has_data

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.web._shell.model.scheduler import Scheduler

RETRY_INTERVAL: Final = 60.0
"""Seconds between two automatic attempts to give a copy to the keepers."""

STORE_TIME: Final = 10.0
"""Seconds for which an invitation waits for keepers that neither connect nor fail."""

CONNECT_TIME: Final = 3.0
"""Seconds before a disconnected keeper is reported."""


class KeeperHandover:
    """Hands the votes of a kept cluster to the keepers.

    A cluster starts on one device, so that it can be created offline, and its leader stores it at
    the keepers as soon as it is used. The same happens after a new link or a forced recovery.

    :param empty: the app's state before any change
    :param on_other_copy: called if the keepers have another version, with a function to replace it
    """

    def __init__(
        self,
        scheduler: Scheduler,
        node: Node[Any],
        transport: KeeperTransport,
        empty: object,
        on_other_copy: Callable[[Callable[[], None]], None],
    ) -> None:
        self.placement = LeaderPlacement(scheduler, node, transport.ping)
        self._scheduler = scheduler
        self._node = node
        self.transport = transport
        self._empty = empty
        self._invited_at = -inf
        self._one_at_a_time = asyncio.Lock()
        self._storing: asyncio.Task[None] | None = None
        self._on_other_copy = on_other_copy
        self.error: RaftError | None = None
        """Why the last attempt to store a copy failed."""
        self.has_newer_copy = False
        """Whether that was a `NewerCopy`. Unlike `error`, this stays set during a retry."""
        self._started = self._next_attempt = time.monotonic()

    def on_invite(self) -> None:
        """Call this when the invite dialog opens."""
        self.error = None
        self._invited_at = time.monotonic()
        self._next_attempt = 0.0
        self.poll(self._node.status())

    async def keep(self, *, replace: bool = False) -> None:
        """Store a copy at the keepers now. See `KeeperTransport.keep`."""
        async with self._one_at_a_time:
            await self.transport.keep(self._node.admin, replace=replace)

    def poll(self, status: Status) -> None:
        """As the leader, give a copy to each keeper that needs one. Call this periodically."""
        keepers = self.transport.keepers
        may_decide = status.leader == status.node_id and has_data(status) and not status.closed
        is_due = may_decide and self._storing is None and time.monotonic() >= self._next_attempt
        lacks_copy = any(keeper.keeper_id not in status.keepers for keeper in keepers)
        # Without their majority, an empty copy could get no vote, and would only hide the loss.
        voting = [voter for voter in status.voters if is_keeper(voter)]
        can_commit = not voting or 2 * sum(keeper.keeper_id in voting for keeper in keepers) > len(
            voting
        )
        is_possible = (
            is_due and lacks_copy and can_commit and all(keeper.connected for keeper in keepers)
        )
        if is_possible and self._is_used(status):
            self._next_attempt = time.monotonic() + RETRY_INTERVAL
            self._start()

    def _is_used(self, status: Status) -> bool:
        """Whether the data is worth a copy. A visitor who only looks costs the keepers nothing."""
        is_shared = len({*status.voters, *status.learners, *status.configuration.tombstones}) > 1
        is_shared |= EARLIER in self._node.admin.metadata  # Closing the old link waits for a copy.
        return self._invited_at > -inf or is_shared or self._node.state != self._empty

    def is_storing(self, status: Status) -> bool:
        """Whether a copy is being stored, or is about to be. Until then, a link would not work."""
        has_failed = self.error or any(keeper.error for keeper in self.transport.keepers)
        is_expected = time.monotonic() < self._invited_at + STORE_TIME and not has_failed
        return self._storing is not None or (is_expected and not status.keepers)

    def is_out_of_reach(self, status: Status) -> bool:
        """Whether keepers vote, but too few of them are connected to say what they have."""
        keepers = self.transport.keepers
        return bool(status.keepers) and 2 * sum(keeper.connected for keeper in keepers) <= len(
            keepers
        )

    def is_gone(self, status: Status, *, has_waited: bool) -> bool:
        """Whether a majority of the keepers says that it no longer has this device's copy.

        :param has_waited: the device has had time to learn of a copy that succeeds its own
        """
        keepers = self.transport.keepers
        is_stranded = has_waited and not status.peers.other_clusters
        ids = [keeper.keeper_id for keeper in keepers if keeper.connected]
        lacking = sum(
            keeper_id is None or (is_stranded and keeper_id not in status.keepers)
            for keeper_id in ids
        )
        waits = status.leader is None and status.error is None
        return bool(status.keepers) and waits and 2 * lacking > len(keepers)

    @property
    def is_unreachable(self) -> bool:
        """Whether no keeper is connected, although there has been time to connect."""
        has_waited = time.monotonic() - self._started >= CONNECT_TIME
        return has_waited and not any(keeper.connected for keeper in self.transport.keepers)

    def _start(self, *, replace: bool = False) -> None:
        async def store() -> None:
            try:
                await self.keep(replace=replace)
            except OtherCopy:
                self._next_attempt = inf  # Ask only once.
                self._on_other_copy(partial(self._start, replace=True))
            except RaftError as error:
                self.error = error
            finally:
                self.has_newer_copy = isinstance(self.error, NewerCopy)
                self._storing = None
                self._scheduler.redraw()

        self._storing = self._scheduler.spawn(store())
        self.error = None
        self._scheduler.redraw()
