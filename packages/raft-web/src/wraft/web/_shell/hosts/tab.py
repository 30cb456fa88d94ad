"""Runs a member in this tab, for the shell and for `wraft.web.join`.

This module provides what a member needs from the browser, regardless of who owns the page.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import ExitStack, asynccontextmanager, closing, suppress
from enum import Enum, auto
from functools import partial
from typing import Any, Final

from js import BroadcastChannel, window
from pyodide.ffi import create_proxy

from wraft.core.errors import StorageInUse
from wraft.storage.indexeddb import this_browser
from wraft.storage.localstorage import MemberLock, local_area, lock_member
from wraft.transport.common import ConnectionSettings, Durability, ViewKey
from wraft.transport.keeper.browser import BrowserKeeperTransport, BrowserPlatform
from wraft.transport.webrtc.browser import BrowserTransport
from wraft.web._shell.page.urls import introducer_urls
from wraft.web._shell.session.presenter import Presenter
from wraft.web._shell.session.runner import MemberRunner
from wraft.web._shell.session.site_clock import read_site_clock
from wraft.web._shell.session.viewer_session import ViewerSession
from wraft.web._shell.storage.catalogue import last_bookmark
from wraft.web._shell.storage.cluster_store import Bookmark, ClusterStore
from wraft.web._shell.storage.durable_area import DurableArea
from wraft.web._shell.ui.document import Document
from wraft.web.app import Page

POLL_INTERVAL: Final = 1.0  # seconds
HIDDEN_POLL_INTERVAL: Final = 5.0
"""Seconds in a hidden window. Nobody sees it, and each poll takes power."""

TRANSPORT_SETTINGS: Final = ConnectionSettings(ping_interval=2.0)
"""Each ping wakes an idle page, which takes power."""


class Ending(Enum):
    """Why a member has stopped."""

    STOPPED = auto()  # the user or the app asked for it
    MOVED = auto()  # another tab has taken over
    RESTART = auto()  # its data was changed for a new start, with `ClusterStore.newest_key`


class Listeners:
    """Event listeners that end together."""

    def __init__(self) -> None:
        self._added: list[tuple[Any, str, Any]] = []

    def add(self, target: Any, kind: str, handler: Callable[[Any], object]) -> None:
        """Call `handler` with each event of this kind, until `clear`."""
        proxy = create_proxy(handler)
        target.addEventListener(kind, proxy)
        self._added.append((target, kind, proxy))

    def clear(self) -> None:
        """Remove all listeners. Do not call it from one of them."""
        for target, kind, proxy in self._added:
            target.removeEventListener(kind, proxy)
            proxy.destroy()
        self._added.clear()


class Tab:
    """Runs one member at a time, between `open` and `close`."""

    def __init__(self, document: Document) -> None:
        self.runner: MemberRunner | None = None
        self.viewer: ViewerSession | None = None
        self.listeners = Listeners()
        self.other_tabs: OtherTabs
        """Coordination with the tabs that have the cluster last passed to `run`."""
        self._document = document
        self._has_moved = False
        self._on_poll: Callable[[], None]
        self._next_poll: asyncio.TimerHandle

    @property
    def presenter(self) -> Presenter | None:
        """Exists while a member is running."""
        return None if self.runner is None else self.runner.presenter

    def open(self, *, on_poll: Callable[[], None] = lambda: None) -> None:
        """Listen to the page's events.

        :param on_poll: called about once a second while a member runs
        """
        self._on_poll = on_poll
        # Firefox may silently abort the first listener of a closing tab. The second one then does
        # the work, which is idempotent.
        for _ in range(2):
            self.listeners.add(window, "pagehide", self._on_page_hide)
        self.listeners.add(window, "blur", self._on_leave)
        self.listeners.add(window.document, "visibilitychange", self._on_visibility_change)
        self._poll()

    def close(self) -> None:
        """Leave nothing behind in the page. Call it after `run` has ended."""
        self._next_poll.cancel()
        self.listeners.clear()
        if hasattr(self, "other_tabs"):  # Without any storage, `run` ends before it makes them.
            self.other_tabs.close()

    async def run(
        self,
        page: Page,
        key: str,
        route: str,
        *,
        bootstrap: bool,
        entered: Callable[[], None],
        take_over: bool = False,
    ) -> Ending:
        """Run a member of the cluster until it stops. See `MemberRunner.run`.

        :param take_over: see `OtherTabs.take_over`
        :raises StorageInUse: another tab runs the member
        """
        store = self.store(key)
        self.other_tabs = OtherTabs(store, self._leave_to_other_tab)
        # Lock the cluster before looking for a journal. Otherwise two tabs that open concurrently
        # would both find none, and both create one.
        if take_over:
            lock = await self.other_tabs.take_over()
        else:
            lock = await self.other_tabs.lock()
        try:
            token = self._token()
            self.runner = MemberRunner(
                self._document,
                page,
                store,
                route,
                connect=partial(BrowserTransport, settings=TRANSPORT_SETTINGS, access_token=token),
                connect_keepers=partial(BrowserKeeperTransport, token=token),
                evict=_evict,
                platform=BrowserPlatform(),
                site_clock=partial(read_site_clock, self._document),
            )
            running = asyncio.ensure_future(self.runner.run(bootstrap=bootstrap, entered=entered))
            lock.on_stolen = partial(self._abandon, self.runner, running)
            if await running:
                return Ending.RESTART
        except asyncio.CancelledError:
            if not self._has_moved:
                raise
        finally:
            self.runner = None
            lock.release()
        return Ending.MOVED if self._has_moved else Ending.STOPPED

    async def view(self, page: Page, key: ViewKey, route: str) -> None:
        """Show the data of a view-only link until the page is closed."""
        keepers = introducer_urls(self._document.settings.keepers, self._document.address)
        self.viewer = ViewerSession(
            self._document, page, key, route, lambda: DurableArea(local_area(), this_browser())
        )
        await self.viewer.run(keepers, BrowserPlatform(), self._token())

    def store(self, key: str) -> ClusterStore:
        """Return what this browser stores about a cluster."""
        return ClusterStore(local_area(), this_browser(), self._document.settings.name, key)

    def _leave_to_other_tab(self) -> None:
        if self.runner is not None:
            self._has_moved = True
            self.runner.stop()

    def _abandon(self, runner: MemberRunner, running: asyncio.Future[bool]) -> None:
        """Another tab runs the member already, so do not even finish what the user has decided."""
        self._has_moved = True
        runner.abandon()
        running.cancel()

    def _poll(self) -> None:
        if self.presenter is not None:
            self.presenter.poll()
            self._on_poll()
        if self.viewer is not None:
            self.viewer.poll()
        self._document.flush()
        interval = HIDDEN_POLL_INTERVAL if self._document.is_hidden() else POLL_INTERVAL
        self._next_poll = asyncio.get_event_loop().call_later(interval, self._poll)

    def _on_visibility_change(self, event: Any) -> None:
        if self._document.is_hidden():
            if self.presenter is not None:  # A phone may end a hidden page without "pagehide".
                self.presenter.room.enqueue_held()
            self._on_leave(event)
        else:
            self._next_poll.cancel()
            self._poll()

    def _on_leave(self, _event: Any) -> None:
        if self.presenter is not None:
            self.presenter.on_leave()

    def _on_page_hide(self, event: Any) -> None:
        if self.runner is not None:
            self.runner.on_page_close()
        self._on_leave(event)

    def _token(self) -> Callable[[], Awaitable[str]] | None:
        """Return what gets a token for the introducers, if they need one."""
        document = self._document
        url = self._document.settings.token_url

        async def fetch() -> str:
            options = document.js_object(cache="no-store", credentials="include")
            response = await window.fetch(url, options)
            return str(await response.text()).strip() if response.ok else ""

        return fetch if url else None


# --- other tabs -----------------------------------------------------------------------------------

_FIRST: Final = "0" * 16
"""The lock has the form of a member's, and no cluster has this name."""
_RELEASE: Final = "release"
_LOCK_TIMEOUT: Final = 5.0
"""Seconds to wait for another tab, which needs a moment to store everything."""
_STEAL_AFTER: Final = 2.0  # seconds
_REQUEST_INTERVAL: Final = 0.1
"""Seconds between two requests to stop. A tab ignores them until its member has started."""


class OtherTabs:
    """Hands a cluster over between this browser's tabs, since only one may run its member.

    :param release: called when another tab wants to take over; must stop the member and unlock
    """

    def __init__(self, store: ClusterStore, release: Callable[[], None]) -> None:
        self._names = (store.app, store.name, store.name)  # like a member with the cluster name
        # Each tab has a cache of local storage, so a thawed one could overwrite a journal there.
        self._may_steal = store.durability is Durability.DISK
        self._channel = BroadcastChannel.new(f"raft-web/{store.app}/{store.name}")
        self._listeners = Listeners()
        self._listeners.add(self._channel, "message", lambda _event: release())

    async def lock(self) -> MemberLock:
        """Lock the cluster for this tab.

        :raises StorageInUse: another tab has it
        """
        return await lock_member(*self._names)

    async def take_over(self) -> MemberLock:
        """Lock the cluster for this tab. If another tab has it, ask that one to stop.

        :raises StorageInUse: it does not stop, for example if frozen, and stealing is not safe
        """
        asking = asyncio.ensure_future(self._ask_to_stop())
        try:
            wait = _STEAL_AFTER if self._may_steal else _LOCK_TIMEOUT
            return await lock_member(*self._names, wait=wait, steal=self._may_steal)
        finally:
            asking.cancel()

    async def _ask_to_stop(self) -> None:
        while True:
            self._channel.postMessage(_RELEASE)
            await asyncio.sleep(_REQUEST_INTERVAL)

    def close(self) -> None:
        """Stop listening to the other tabs."""
        self._channel.close()
        self._listeners.clear()


@asynccontextmanager
async def _evict(store: ClusterStore) -> AsyncIterator[None]:
    with closing(OtherTabs(store, lambda: None)) as tabs:
        lock = await tabs.take_over()
    try:
        yield
    finally:
        lock.release()


@asynccontextmanager
async def last_used(app: str) -> AsyncIterator[tuple[Bookmark | None, Callable[[], None]]]:
    """Find the cluster for a page without a link.

    Other tabs wait meanwhile, so that two that open concurrently do not both create a cluster.

    :returns: the `last_bookmark`, and a function that lets the other tabs continue
    """
    with ExitStack() as cleanup:
        with suppress(StorageInUse):  # A frozen tab must not keep this one from opening.
            lock = await lock_member(app, _FIRST, _FIRST, wait=_LOCK_TIMEOUT)
            cleanup.callback(lock.release)
        yield last_bookmark(local_area(), app), cleanup.close
