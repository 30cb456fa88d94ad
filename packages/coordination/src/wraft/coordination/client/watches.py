"""Follows the changes of keys: one by one with `Watch`, or in a local copy with `Mirror`."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterator, Mapping
from types import TracebackType
from typing import Final, Self

from wraft.coordination.client.connection import MemberConnection
from wraft.coordination.errors import Compacted
from wraft.coordination.state.queries import GetChanges, GetEntries, GetRevision
from wraft.coordination.state.store import Entry
from wraft.core import RaftError, Stopped


class Watch:
    """Each change of keys with a prefix, in order and without gaps: `async for change in watch`.

    A deleted key has the value None.
    """

    def __init__(self, connection: MemberConnection, prefix: str, after: int | None) -> None:
        self._connection = connection
        self._prefix = prefix
        self._after = after
        self._events: deque[Entry] = deque()

    def __aiter__(self) -> Self:
        """Return the watch."""
        return self

    async def __anext__(self) -> Entry:
        """Wait for the next change.

        :raises Compacted: the cluster no longer has all changes since the last one
        """
        if self._after is None:
            self._after = await self._connection.query(GetRevision())
        while not self._events:
            changes = await self._connection.wait(GetChanges(self._prefix, self._after))
            if changes.compacted:
                raise Compacted(
                    f"the changes after revision {self._after} are gone: read the entries again, "
                    "and watch after their revision"
                )
            self._events.extend(changes.events)
            self._after = changes.revision
        return self._events.popleft()


_RETRY_DELAY: Final = 1.0


class Mirror(Mapping[str, str]):
    """Follows all changes of keys: `async with cluster.mirror("settings/") as settings`.

    It maps the keys with a prefix to their values. Reads never wait or fail, also in other threads.
    They may be a little old: while this program reaches no working member, nothing changes here.
    What one transaction has changed appears at once. To write, use the calls of the cluster.
    """

    def __init__(self, connection: MemberConnection, prefix: str) -> None:
        self._connection = connection
        self._prefix = prefix
        self._values: dict[str, str] = {}
        self._following: asyncio.Task[None] | None = None

    def __getitem__(self, key: str) -> str:
        """Return a value."""
        return self._values[key]

    def __iter__(self) -> Iterator[str]:
        """Iterate over the keys that exist now."""
        return iter(self._values)

    def __len__(self) -> int:
        """Return the number of keys."""
        return len(self._values)

    async def acquire(self) -> None:
        """Read all keys, and follow their changes. Raises what `Cluster.entries` raises."""
        revision = await self._read()
        self._following = asyncio.create_task(self._follow(revision))

    async def __aenter__(self) -> Self:
        """See `acquire`."""
        await self.acquire()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Follow the changes no longer."""
        if self._following is not None:
            self._following.cancel()
            await asyncio.wait([self._following])

    async def _read(self) -> int:
        found = await self._connection.query(GetEntries(self._prefix))
        self._values = _changed({}, found.entries)
        return found.revision

    async def _follow(self, revision: int) -> None:
        while True:
            try:
                changes = await self._connection.wait(GetChanges(self._prefix, revision))
                if changes.compacted:
                    revision = await self._read()
                else:
                    self._values = _changed(self._values, changes.events)
                    revision = changes.revision
            except Stopped:
                return
            except RaftError:  # There is no leader, or this member cannot apply an entry.
                await asyncio.sleep(_RETRY_DELAY)


def _changed(values: dict[str, str], changes: tuple[Entry, ...]) -> dict[str, str]:
    # A copy: other threads may be reading the old values.
    values = values.copy()
    for entry in changes:
        if entry.value is None:
            values.pop(entry.key, None)
        else:
            values[entry.key] = entry.value
    return values
