"""`Watch` follows the changes of keys."""

import asyncio
import os
from collections import defaultdict, deque
from typing import Self

from wraft.coordination._client.connection import MemberConnection
from wraft.coordination._errors import Compacted
from wraft.coordination._state.queries import GetChanges, GetRevision
from wraft.coordination._state.store import Entry
from wraft.core.unstable import call_cancellable


class Watch:
    """Yields each change to keys with a prefix, once and in order: `async for change in watch`.

    A deleted key has the value None. After a cancellation or `NoLeader`, it resumes where it
    stopped.
    """

    def __init__(self, connection: MemberConnection, prefix: str, after: int | None) -> None:
        self._connection = connection
        self._prefix = prefix
        self._after = after
        self._events: deque[Entry] = deque()
        self._asking: defaultdict[int, asyncio.Lock] = defaultdict(asyncio.Lock)
        """One per process, because a forked child has a different event loop."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Entry:
        """Wait for the next change.

        :raises Compacted: the cluster no longer has all changes since the last one
        """
        await self._receive()
        return self._events.popleft()

    def wait_in_thread(self) -> Entry:
        """Block the calling thread until the next change. An interruption loses no changes."""
        while True:
            try:
                return self._events.popleft()
            except IndexError:
                pass
            call_cancellable(self._connection.call, self._receive)

    async def _receive(self) -> None:
        async with self._asking[os.getpid()]:
            if self._after is None:
                self._after = await self._connection.query(GetRevision())
            while not self._events:
                changes = await self._connection.wait(GetChanges(self._prefix, self._after))
                if changes.gap:
                    raise Compacted(
                        f"{changes.gap}: read the entries again, and watch after their revision"
                    )
                self._events.extend(changes.events)
                self._after = changes.revision
