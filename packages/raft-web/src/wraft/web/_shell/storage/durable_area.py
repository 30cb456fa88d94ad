"""Makes the shell's items in local storage survive a killed browser.

Local storage can be read and written without waiting, even before Python runs and while a page
closes. But it has no fsync: a killed browser returns to an earlier moment. So every change is also
written to a *redo log* in IndexedDB, and stays there until the browser must have caught up.

Items are logged by *scope*: those of one cluster, or those that all clusters share. Each entry has
a *stamp*, which goes into local storage at the same moment. The stamp that is found there later
tells which entries were lost. `docs/explanation/durability.md` has the resulting guarantees.
"""

# ruff: noqa: N802  (the names are JavaScript's)

from __future__ import annotations

import asyncio
import secrets
import time
from collections import defaultdict
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, Final

import msgspec

from wraft.core import InvalidConfig, MsgpackDecoder, StorageError
from wraft.core.errors import StorageFull
from wraft.storage import localstorage
from wraft.storage.indexeddb import Browser
from wraft.storage.indexeddb.unstable import SharedStore, Update
from wraft.storage.localstorage import Area, keys_under
from wraft.transport.common import cluster_name

REDO_LOG: Final = "raft-web-redo"
"""The database, for all apps of an origin. A key consists of a scope, a stamp and a random part."""
STAMP: Final = "raft-web-stamp:"
"""Followed by a scope: the stamp of its last entry."""
SHARED: Final = ""
"""The scope of the items that belong to no cluster. That of a cluster is `{app}/{name}`."""

LOG_DELAY: Final = 0.2
"""Seconds for which changes are collected, so that the log does not compete with the journal."""
_LIFETIME: Final = 600_000
"""Milliseconds. Far longer than a browser takes to write local storage to disk."""

_JOURNALS: Final = "raft/"
_SUBMITTED: Final = "raft-web-submitted/"
_NO_SPACE: Final = "this browser has no space to restore its data"


class _Entry(msgspec.Struct, array_like=True):
    scope: str
    stamp: int  # Unix time in milliseconds. It grows even if the clock is set back.
    items: dict[str, bytes | None]  # UTF-8 with lone surrogates; None if the item was removed
    is_complete: bool  # The cluster had no other items.


_decode: Final = MsgpackDecoder(_Entry).decode


class DurableArea:
    """An `Area` whose changes are on disk shortly after `LOG_DELAY`, except those to journals.

    Restore a scope before changing it. Otherwise its lost entries would count as applied.
    """

    def __init__(self, area: Area, browser: Browser) -> None:
        self.plain: Area = area.plain if isinstance(area, DurableArea) else area
        """Local storage itself."""
        self._log = SharedStore(browser, REDO_LOG)
        self._changed: set[str] = set()
        self._complete: set[str] = set()
        """The scopes whose next entry has all of their items."""
        self._forgotten: set[str] = set()
        """Those of them whose next entry also erases the earlier ones."""
        self._writing = asyncio.Lock()
        self._timer: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[bool]] = set()

    @property
    def length(self) -> int:
        return self.plain.length

    def key(self, index: int, /) -> Any:
        return self.plain.key(index)

    def getItem(self, key: str, /) -> Any:
        return self.plain.getItem(key)

    def setItem(self, key: str, value: str, /) -> None:
        self.plain.setItem(key, value)
        self.note_change(key)

    def removeItem(self, key: str, /) -> None:
        self.plain.removeItem(key)
        self.note_change(key)

    @property
    def object_keys(self) -> Any:
        """Pyodide's method that lists all keys at once, for `keys_under`; None without Pyodide."""
        return getattr(self.plain, "object_keys", None)

    # --- writing the log ------------------------------------------------------------------------

    def note_change(self, key: str) -> None:
        """Log an item soon. Call this for one that was set or removed by other means."""
        if key.startswith(_JOURNALS):
            return
        self._changed.add(key)
        if self._timer is None:
            with suppress(RuntimeError):  # Without an event loop, it waits for `sync`.
                self._timer = asyncio.get_running_loop().call_later(LOG_DELAY, self._start_sync)

    def _start_sync(self) -> None:
        task = asyncio.ensure_future(self.sync())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def sync(self) -> bool:
        """Wait until all changes are on disk. If the browser refuses, return False.

        Refused changes are tried again with the next one.
        """
        taken: set[str] = set()
        unstamped: set[str] = set()

        def prepare() -> Update:
            taken.update(self._changed)
            self._changed.clear()
            return self._next_update(taken, unstamped)

        async with self._writing:
            if self._timer is not None:
                self._timer.cancel()
                self._timer = None
            try:
                if self._changed or self._complete:
                    await self._log.update(prepare)
            except StorageError:
                self._changed |= taken
                return False
            self._changed |= unstamped
        return not unstamped

    async def sync_all(self, scope: str) -> bool:
        """Like `sync`, with all of a cluster's items, including a journal in local storage."""
        self._complete.add(scope)
        return await self.sync()

    async def forget(self, scope: str) -> None:
        """Erase a cluster from the log, and make the removal of its items durable."""
        self._forgotten.add(scope)
        await self.sync_all(scope)

    def _next_update(self, changed: Iterable[str], unstamped: set[str]) -> Update:
        """Stamp the changes, and add those whose stamp does not fit to `unstamped`."""
        complete, self._complete = self._complete, set()
        forgotten, self._forgotten = self._forgotten, set()
        keys = defaultdict(set, {scope: set(self._keys_of(scope)) for scope in complete})
        for key in changed:
            if (scope := _scope_of(key)) not in forgotten:
                keys[scope].add(key)
        expired, entries = [], {}
        for scope in keys:
            stamp = max(_now(), self._stamp_of(scope) + 1)
            expired.append(_up_to(scope, stamp if scope in forgotten else stamp - _LIFETIME))
            if not self._set_stamp(scope, stamp):  # The entry would seem lost, and undo later ones.
                unstamped.update(keys[scope])
                continue
            items = {key: _encode(self.plain.getItem(key)) for key in keys[scope]}
            entry = _Entry(scope, stamp, items, is_complete=scope in complete)
            entries[f"{scope} {stamp:016} {secrets.token_hex(4)}"] = msgspec.msgpack.encode(entry)
        return Update(expired, entries)

    def _keys_of(self, scope: str) -> list[str]:
        app, _, name = scope.partition("/")
        return keys_of(self.plain, app, name)

    def _stamp_of(self, scope: str) -> int:
        text = str(self.plain.getItem(STAMP + scope))
        return int(text) if text.isdecimal() else 0

    def _set_stamp(self, scope: str, stamp: int) -> bool:
        """All stamps have the same length, so only the first needs space."""
        return put_item(self.plain, STAMP + scope, f"{stamp:016}")

    # --- after a killed browser -----------------------------------------------------------------

    async def restore(self, *scopes: str) -> None:
        """Redo what local storage has lost of these scopes. The caller must hold their locks.

        :raises StorageError: the browser refuses; the next call starts again
        """
        entries = await self._read()
        for scope in scopes:
            self._redo(scope, entries[scope])
        await self.sync()

    async def restore_all(self) -> None:
        """Restore each scope that no tab is using, and drop expired entries. Call this first.

        Errors are left to `restore`, so that the user can still delete something.
        """
        with suppress(StorageError):
            expired = []
            for scope, entries in (await self._read()).items():
                newest = entries[-1].stamp
                if self._stamp_of(scope) < newest:
                    with suppress(StorageError, InvalidConfig):
                        await self._redo_unless_used(scope, entries)
                elif newest < _now() - _LIFETIME:
                    expired.append((scope, newest))
            await self.sync()
            if expired:
                await self._log.update(lambda: Update([_up_to(*last) for last in expired], {}))
            for scope, newest in expired:
                if self._stamp_of(scope) == newest and not self._keys_of(scope):
                    self.plain.removeItem(STAMP + scope)

    async def _redo_unless_used(self, scope: str, entries: list[_Entry]) -> None:
        """A tab that uses a cluster has restored it. This tab only sees its changes late."""
        app, _, name = scope.partition("/")
        lock = await localstorage.lock_member(app, name, name) if name else None
        try:
            self._redo(scope, entries)
        finally:
            if lock is not None:
                lock.release()

    async def _read(self) -> defaultdict[str, list[_Entry]]:
        """Return the entries by scope, oldest first."""
        entries = defaultdict(list)
        for value in await self._log.values():
            with suppress(msgspec.DecodeError):  # It must not keep the page from opening.
                entry = _decode(value)
                entries[entry.scope].append(entry)
        return entries

    def _redo(self, scope: str, entries: Iterable[_Entry]) -> None:
        reached = self._stamp_of(scope)
        if not (lost := [entry for entry in entries if entry.stamp > reached]):
            return
        items: dict[str, bytes | None] = {}
        for entry in lost:
            if entry.is_complete:
                others = [*self._keys_of(scope), *(key for key in items if _SUBMITTED not in key)]
                items |= dict.fromkeys(others)
            items |= entry.items
        write_items(self.plain, items)
        if not self._set_stamp(scope, lost[-1].stamp):
            raise StorageFull(_NO_SPACE)
        # The entries may be about to expire, and the browser may be killed again.
        self._changed.update(items)
        if any(entry.is_complete for entry in lost):
            self._complete.add(scope)


def write_items(area: Area, items: Mapping[str, bytes | None]) -> None:
    """Remove the items that are None, and then set the others. Raises `StorageFull`."""
    for key, value in sorted(items.items(), key=lambda item: item[1] is not None):
        if value is None:
            area.removeItem(key)
        elif not put_item(area, key, value.decode(errors="surrogatepass")):
            raise StorageFull(_NO_SPACE)


def put_item(area: Area, key: str, text: str) -> bool:
    """Store an item; return False if the browser refuses."""
    try:
        area.setItem(key, text)
    except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
        return False
    return True


def keys_of(area: Area, app: str, name: str) -> list[str]:
    """Return the keys of a cluster's items, except submitted forms."""
    return [key for key in keys_under(area, "raft") if key.split("/")[1:3] == [app, name]]


def _scope_of(key: str) -> str:
    parts = key.split("/")[1:3]
    if key.startswith(_SUBMITTED):  # They have the cluster key, or none, instead of the name.
        try:
            parts[1] = cluster_name(parts[1])
        except ValueError:
            return SHARED
    return "/".join(parts)


def _up_to(scope: str, stamp: int) -> tuple[str, str]:
    """Return the range of a scope's entries up to and including a stamp."""
    return f"{scope} ", f"{scope} {max(stamp, 0):016}~"


def _encode(text: object) -> bytes | None:
    return text.encode(errors="surrogatepass") if isinstance(text, str) else None


def _now() -> int:
    return int(time.time() * 1000)
