"""Passes a member from one tab to the next, together with what it has written to local storage.

Each tab reads its own cache of local storage, which receives the writes of other tabs in order, but
later than it gets their Web Lock. So each holder of the lock keeps a *marker* in local storage, and
sets it to `_DONE` after its last write. The next holder waits for that.

- The marker itself may not have arrived yet. So the holder also takes a Web Lock named after the
  marker, and keeps it for a while after it has finished.
- A tab that crashes never finishes, and a killed browser may lose the last writes. So if the holder
  is gone, the wait also ends when writes have stopped arriving.
"""

import asyncio
import secrets
from contextlib import ExitStack, suppress
from typing import Final

from wraft.core.errors import StorageFailed, StorageInUse
from wraft.storage.indexeddb.unstable import journal_prefix
from wraft.storage.localstorage._area import Area, keys_under, local_area
from wraft.storage.localstorage._web_locks import MemberLock, WebLocks, listen, on_page_hide

_MARKERS: Final = "wraft-lock/"
"""Followed by the name of the lock and a random token."""
_BUSY: Final = "busy"
_DONE: Final = "done"
"""As long as `_BUSY`, so that a full storage accepts it."""

_POLL_INTERVAL: Final = 0.01  # seconds
_QUIET_TIME: Final = 0.5
"""Seconds without a write from another tab, after which none is assumed to be in flight."""
_MAX_LAG: Final = 10.0
"""Seconds after which any write is assumed to have arrived."""


async def lock_member(
    app: str, cluster_name: str, member: str, *, wait: float = 0.5, steal: bool = False
) -> MemberLock:
    """Lock a member for this tab. Call this before loading its journal.

    When it returns, this tab sees what the previous holder wrote to local storage, under any key.
    If that tab has crashed, this takes about half a second longer. Add any `pagehide` listener that
    writes to local storage before this call, so that its writes are included.

    :param member: its id, or `cluster_name` for the lock that `LocalStorage.open` and pages take,
        which does not depend on the member
    :param wait: seconds to wait if another tab has the lock. The default is enough for a lock that
        was just released, which browsers free asynchronously
    :param steal: after that, take the lock from the tab that holds it. That tab may briefly
        continue to write; `IndexedDbStorage` reliably rejects such writes, but `LocalStorage` does
        not
    :raises StorageInUse: another tab of this browser has the lock
    :raises StorageError: the browser has no Web Locks for this page
    :raises InvalidConfig: the app's name, the cluster's name or the member's id is invalid
    """
    name = journal_prefix(app, cluster_name, member)
    locks = WebLocks()
    released = await locks.acquire(name, wait)
    web_lock = released or (await locks.steal(name) if steal else None)
    if web_lock is None:
        raise StorageInUse(
            "Another tab of this browser already runs this member. Use that tab, or close it and "
            "reload this one. A second member needs another host name, browser or profile."
        )
    try:
        area = local_area()
    except StorageFailed:  # A worker has none, so there is nothing to wait for.
        return web_lock
    cleanup = ExitStack()
    cleanup.callback(web_lock.release)
    lock = MemberLock(name, cleanup.close)
    is_stolen = asyncio.Event()
    web_lock.on_stolen = is_stolen.set
    with ExitStack() as on_error:
        on_error.callback(lock.release)
        handover = _Handover(area, locks, name)
        await handover.begin(cleanup)
        await handover.catch_up(was_released=released is not None)
        if is_stolen.is_set():
            raise StorageInUse("Another tab of this browser has just taken over this member.")
        on_error.pop_all()
    web_lock.on_stolen = lambda: lock.on_stolen()  # noqa: PLW0108  the caller sets it later
    return lock


class _Handover:
    """The markers of one lock, as seen by the tab that has just got it."""

    def __init__(self, area: Area, locks: WebLocks, name: str) -> None:
        self._area = area
        self._locks = locks
        self._prefix = _MARKERS + name
        self._marker = self._prefix + secrets.token_hex(8)
        self._has_marker = False

    async def begin(self, cleanup: ExitStack) -> None:
        """Make the next holder wait until `cleanup` is closed, or this page is."""
        if announcement := await self._locks.acquire(self._marker):
            cleanup.callback(self._finish, announcement, asyncio.get_running_loop())
        self._has_marker = self._mark(self._marker, _BUSY)
        on_page_hide(cleanup, lambda: self._mark(self._marker, _DONE))

    async def catch_up(self, *, was_released: bool) -> None:
        """Wait for the writes of earlier holders, then remove the markers that nobody needs.

        :param was_released: the lock was not stolen, so a holder that is still there has finished
        """
        known = {*await self._locks.held(), *keys_under(self._area, self._prefix)}
        earlier = {marker for marker in known if marker.startswith(self._prefix)} - {self._marker}
        await self._wait(earlier, was_released=was_released)
        finished = {marker for marker in keys_under(self._area, _MARKERS) if self._is_done(marker)}
        announced = await self._locks.held()
        for marker in (earlier & announced) - finished:
            self._mark(marker, _DONE)  # A frozen tab must not delay every later holder.
        for marker in (earlier | finished) - announced:
            self._area.removeItem(marker)

    async def _wait(self, markers: set[str], *, was_released: bool) -> None:
        """Wait until each marker is done, or will never be."""
        loop = asyncio.get_running_loop()
        deadline = loop.time() + _MAX_LAG
        quiet_polls = 0  # Time alone proves nothing if this tab was blocked meanwhile.
        last_write = loop.time()

        def on_write() -> None:
            nonlocal quiet_polls, last_write
            quiet_polls, last_write = 0, loop.time()

        with ExitStack() as cleanup:
            listen(cleanup, "storage", on_write)
            while loop.time() < deadline:
                markers = {marker for marker in markers if not self._is_done(marker)}
                # If the storage is too full for our marker, the last holder may have had none.
                if self._has_marker and not markers:
                    return
                if quiet_polls > 1 and loop.time() - last_write >= _QUIET_TIME:
                    if not was_released or markers.isdisjoint(await self._locks.held()):
                        return
                    on_write()  # Its tab is still there, so the marker is on its way.
                quiet_polls += 1
                await asyncio.sleep(_POLL_INTERVAL)

    def _finish(self, announcement: MemberLock, loop: asyncio.AbstractEventLoop) -> None:
        if self._mark(self._marker, _DONE):
            loop.call_later(_MAX_LAG, announcement.release)
            # Later still, because a tab that has just seen the announcement looks for the marker.
            loop.call_later(2 * _MAX_LAG, self._area.removeItem, self._marker)
        else:
            announcement.release()

    def _is_done(self, marker: str) -> bool:
        return bool(self._area.getItem(marker) == _DONE)

    def _mark(self, marker: str, value: str) -> bool:
        """Return False if the browser refuses. A full storage must still open, to be cleared."""
        with suppress(Exception):  # JsException exists only inside Pyodide
            self._area.setItem(marker, value)
            return True
        return False
