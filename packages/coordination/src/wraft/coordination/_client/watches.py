"""Follows the changes of keys: one by one with `Watch`, or in a local copy with `Mirror`."""

import asyncio
import os
from collections import defaultdict, deque
from collections.abc import ItemsView, Iterator, Mapping, ValuesView
from typing import Final, Self

from wraft.coordination._client.connection import MemberConnection
from wraft.coordination._client.leases import SingleStart
from wraft.coordination._errors import Compacted, MirrorStopped
from wraft.coordination._state.queries import GetChanges, GetEntries, GetRevision
from wraft.coordination._state.store import Entry
from wraft.core import RaftError, Stopped, TooLarge
from wraft.core.errors import StateFailed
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


_RETRY_DELAY: Final = 1.0


class Mirror(Mapping[str, str]):
    """A live, read-only copy of some keys: `async with cluster.mirror("settings/") as settings`.

    It maps the keys with the prefix to their values. Reads never block, and are safe from any
    thread. Values may be stale, for example while no majority is reachable, but never revert to an
    earlier revision. The changes of a transaction appear atomically. After the cluster is restored
    from a backup, the mirror reloads all keys. To write, use the methods of `Cluster`.

    Reads raise `MirrorStopped` if the mirror cannot catch up by waiting: the member has stopped or
    cannot apply the log, the client is closed, there are too many keys to reload, or this process
    was forked from the one that created the mirror.
    """

    def __init__(self, connection: MemberConnection, prefix: str) -> None:
        self._connection = connection
        self._prefix = prefix
        self._values: dict[str, str] = {}
        self._following: asyncio.Task[None] | None = None
        self._start = SingleStart()
        self._process = 0
        self._error = "it has not started: use it in a `with` block"

    def __getitem__(self, key: str) -> str:
        return self._current()[key]

    def __iter__(self) -> Iterator[str]:
        """Iterate over the keys that exist now."""
        return iter(self._current())

    def __len__(self) -> int:
        return len(self._current())

    def items(self) -> ItemsView[str, str]:
        """Return the keys and values as they are now. Later changes do not appear in them."""
        return self._current().items()

    def values(self) -> ValuesView[str]:
        """Return the values as they are now."""
        return self._current().values()

    def _current(self) -> dict[str, str]:
        error = self._error
        if not error and os.getpid() != self._process:
            error = "it belongs to the process that this one was forked from: create a new one here"
        if error:
            raise MirrorStopped(f"the mirror of {self._prefix!r} is not following changes: {error}")
        return self._values

    async def acquire(self) -> None:
        """Read all keys, and follow their changes. Raises the errors of `Cluster.entries`."""
        with self._start.alone(is_held=self._following is not None):
            self._process = os.getpid()
            revision = await self._read()
        self._following = asyncio.create_task(self._follow(revision))

    async def __aenter__(self) -> Self:
        """See `acquire`."""
        await self.acquire()
        return self

    async def __aexit__(self, *_: object) -> None:
        """Stop following changes. The last values remain readable."""
        following, self._following = self._following, None
        if following is not None and self._process == os.getpid():
            following.cancel()
            await asyncio.wait([following])

    async def _read(self) -> int:
        found = await self._connection.query(GetEntries(self._prefix))
        self._values = _changed({}, found.entries)
        self._error = ""
        return found.revision

    async def _follow(self, revision: int) -> None:
        must_read = False
        try:
            while True:
                try:
                    if must_read:
                        revision = await self._read()
                    changes = await self._connection.wait(GetChanges(self._prefix, revision))
                except Stopped as error:
                    self._error = str(error)
                    return
                except Exception as error:  # noqa: BLE001 - reads raise it
                    is_lasting = isinstance(error, StateFailed | TooLarge)
                    if is_lasting or not isinstance(error, RaftError):
                        self._error = f"{type(error).__name__}: {error}"
                    must_read = True
                    await asyncio.sleep(_RETRY_DELAY)
                else:
                    must_read, revision = bool(changes.gap), changes.revision
                    if changes.events:
                        self._values = _changed(self._values, changes.events)
        finally:
            if self._following is not None and not self._error:
                self._error = "its event loop has ended"


def _changed(values: dict[str, str], changes: tuple[Entry, ...]) -> dict[str, str]:
    # A copy: other threads may be reading the old values.
    values = values.copy()
    for entry in changes:
        if entry.value is None:
            values.pop(entry.key, None)
        else:
            values[entry.key] = entry.value
    return values
