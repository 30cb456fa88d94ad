"""Moves the leadership of a kept cluster to a writer that is much nearer to the keepers."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from math import inf
from typing import Any, Final

from wraft.core import Node, RaftError, Status
from wraft.web._shell.model.scheduler import Scheduler

_PROBES: Final = 3  # All must agree, so that jitter moves nothing.
_FACTOR: Final = 6  # On equal lines, the path through the leader is 3 times as long.
_NOTICEABLE: Final = 0.25  # seconds
_PROBE_INTERVAL: Final = 5.0
_FIRST_BACKOFF: Final = 30.0  # It doubles, in case the leader's line was not the cause.


class LeaderPlacement:
    """Compares a read, which travels like a write, with a `ping` that goes to the keepers."""

    def __init__(self, scheduler: Scheduler, node: Node[Any], ping: Callable[[], Any]) -> None:
        self._scheduler = scheduler
        self._node = node
        self._ping = ping
        self._next_probe = 0.0
        self._backoff = _FIRST_BACKOFF

    def poll(self, status: Status) -> None:
        """Call this periodically while a change is pending and the page is visible."""
        follows = status.leader not in (None, status.node_id)
        if status.keepers and follows and time.monotonic() >= self._next_probe:
            self._next_probe = inf
            self._scheduler.spawn(self._attempt(status.term))

    async def _attempt(self, term: int) -> None:
        node = self._node
        pause = _PROBE_INTERVAL
        with suppress(RaftError):
            for _ in range(_PROBES):
                read = node.admin.confirm_leader()
                detour, direct = await asyncio.gather(_time(read), _time(self._ping()))
                is_nearer = detour > _FACTOR * direct + _NOTICEABLE
                if not is_nearer or node.status().term != term or self._scheduler.is_hidden():
                    break
            else:
                pause, self._backoff = self._backoff, 2 * self._backoff
                # Too short for a retry, which could depose another writer that has just taken over.
                await node.admin.transfer_leadership(node.node_id, timeout=_NOTICEABLE)
        self._next_probe = time.monotonic() + pause


async def _time(work: Awaitable[object]) -> float:
    started = time.monotonic()
    await work
    return time.monotonic() - started
