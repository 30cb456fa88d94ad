"""Answers the repeated heartbeats of idle leaders in batches, without a transaction for each.

A reply depends only on the request and the stored copy. A heartbeat that equals the previous one
therefore gets the previous reply, provided that the copy is unchanged. Another process may have
changed it, so one query checks the copies of a whole batch, *after* its heartbeats have arrived.
A reply is thus never stale: it is what a transaction would have returned at the time of that query.

In every other case, the heartbeat is handled like any other request.
"""

import asyncio
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

from wraft.core._keeper import Keeper
from wraft.keeper._group_commit import GroupCommit, Job
from wraft.keeper._stored_copy import RejectionError, Transaction, Version

BATCH_SECONDS: Final = 0.05
"""How long a repeated heartbeat waits for others. No read or write waits for its reply."""
_MAX_BATCH: Final = 500
"""Heartbeats per query, which delays the jobs of other rooms."""


@dataclass(slots=True, eq=False)
class Heartbeat:
    """An idle heartbeat that was the latest job of its room, and has changed nothing."""

    room: bytes
    keeper: Keeper
    frame: bytes
    reply: bytes
    version: Version
    expires: float
    """The monotonic time from which it needs a transaction again."""
    send: Callable[[bytes], None]
    submit: Callable[[], None]
    """Handles the heartbeat like any other request."""
    is_waiting: bool = False
    """Whether a repetition has arrived and is not answered yet."""


class Heartbeats:
    """The repeated heartbeats of all rooms that wait for their replies."""

    def __init__(self, jobs: GroupCommit) -> None:
        self._jobs = jobs
        self._batch: list[Heartbeat] = []
        self._timer: asyncio.TimerHandle | None = None

    def add(self, heartbeat: Heartbeat, frame: str | bytes) -> bool:
        """Answer a frame with the next batch. Return False if it is no mere repetition."""
        if frame != heartbeat.frame or heartbeat.is_waiting:
            return False
        if time.monotonic() >= heartbeat.expires:
            return False
        heartbeat.is_waiting = True
        self._batch.append(heartbeat)
        if len(self._batch) >= _MAX_BATCH:
            self._flush()
        elif self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(BATCH_SECONDS, self._flush)
        return True

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _flush(self) -> None:
        self.close()
        batch, self._batch = self._batch, []
        self._jobs.add(Job(None, partial(_find_unchanged, batch), partial(_answer, batch)))


def _find_unchanged(batch: Sequence[Heartbeat], transaction: Transaction) -> set[Heartbeat]:
    versions = transaction.versions([heartbeat.room for heartbeat in batch])
    now = time.monotonic()
    unchanged = set()
    for heartbeat in batch:
        if heartbeat.is_waiting and versions.get(heartbeat.room) == heartbeat.version:
            heartbeat.keeper.on_repeated_heartbeat(now)
            unchanged.add(heartbeat)
    return unchanged


def _answer(batch: Sequence[Heartbeat], unchanged: set[Heartbeat] | RejectionError) -> None:
    for heartbeat in batch:
        if not heartbeat.is_waiting:
            continue
        heartbeat.is_waiting = False
        if isinstance(unchanged, RejectionError) or heartbeat not in unchanged:
            heartbeat.submit()
        else:
            heartbeat.send(heartbeat.reply)
