"""Follows the changes of keys."""

from __future__ import annotations

from collections import deque
from typing import Self

from wraft.coordination.client.connection import MemberConnection
from wraft.coordination.errors import Compacted
from wraft.coordination.state.queries import GetChanges, GetRevision
from wraft.coordination.state.store import Entry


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
