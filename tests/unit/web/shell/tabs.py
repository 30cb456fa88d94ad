"""The tabs of one browser, each with the whole shell, on fakes of the modules that need Pyodide."""

from __future__ import annotations

import asyncio
import importlib
import sys
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock, patch

import msgspec

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.unit.web.fake_page import FakePage
from tests.unit.web.shell.browser import Counter, CounterApp, Transport
from tests.waiting import eventually
from wraft.core.errors import StorageInUse
from wraft.core.memory import MemoryNetwork
from wraft.storage import indexeddb, localstorage
from wraft.storage.localstorage import MemberLock
from wraft.transport.keeper.native import NativeKeeperTransport, NativePlatform
from wraft.web import join
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.ui import document

_SHELL = "wraft.web._shell.hosts.app_host"
_EVENT_LOOP = "wraft.web._shell.runtime.pyodide_event_loop"


class _Proxy(partial[Any]):
    def destroy(self) -> None: ...


class Tab:
    """One load of a page."""

    def __init__(self, tabs: Tabs, fragment: str) -> None:
        self.app = CounterApp()
        self.page = FakePage(tabs.settings)
        self.hears_other_tabs = True
        """False stands for a frozen tab."""
        self._tabs = tabs
        self._listeners: defaultdict[str, list[Callable[[Any], object]]] = defaultdict(list)
        window = self.page.window
        window.parent = window
        self.location = window.location
        self.location.search = ""
        self._set_address(None, "", fragment)
        window.history = Mock(replaceState=self._set_address, pushState=self._set_address)
        window.addEventListener = lambda kind, listener: self._listeners[kind].append(listener)
        window.removeEventListener = lambda kind, listener: self._listeners[kind].remove(listener)

    @property
    def error(self) -> str:
        """The text of the error screen; "" if it is not shown."""
        return self.page.screens.showError.call_args[0][0] if self.page.screen == "error" else ""

    async def shows_app(self) -> None:
        await eventually(lambda: self.page.screen == "running")

    def dispatch(self, kind: str, **event: object) -> None:
        for listener in list(self._listeners[kind]):
            listener(SimpleNamespace(**event))

    def _set_address(self, _state: object, _title: str, address: str) -> None:
        self.location.href, self.location.hash = address, "".join(address.partition("#")[1:])

    def _connect(self, *_: object, **_options: object) -> Transport:
        self.transport = Transport(self._tabs.network, 1024 * 1024)
        return self.transport

    def _channel(self, name: str) -> SimpleNamespace:
        def post(_message: str) -> None:
            for tab in self._tabs.all:
                if tab is not self and tab.hears_other_tabs:
                    asyncio.get_running_loop().call_soon(tab.dispatch, name)

        return SimpleNamespace(
            addEventListener=lambda _, listener: self._listeners[name].append(listener),
            removeEventListener=lambda _, listener: self._listeners[name].remove(listener),
            postMessage=post,
            close=lambda: None,
        )

    @contextmanager
    def imports(self) -> Iterator[None]:
        """Bind the modules that are imported meanwhile to this tab, and then forget them."""
        tabs, window = self._tabs, self.page.window
        fakes: dict[str, Any] = {
            "js": Mock(
                window=window,
                location=window.location,
                history=window.history,
                BroadcastChannel=Mock(new=self._channel),
            ),
            "pyodide.ffi": Mock(create_proxy=_Proxy),
            "pyodide.code": Mock(),
            _EVENT_LOOP: Mock(FastWebLoop=object),
            "wraft.transport.webrtc.browser": Mock(BrowserTransport=self._connect),
            "wraft.transport.keeper.browser": Mock(
                BrowserKeeperTransport=NativeKeeperTransport, BrowserPlatform=NativePlatform
            ),
        }
        known = {*sys.modules, *fakes}
        sys.modules.update(fakes)
        try:
            with (
                patch.object(localstorage, "lock_member", tabs.lock),
                patch.object(localstorage, "local_area", lambda: tabs.area),
                patch.object(indexeddb, "this_browser", lambda: fake_browser(tabs.databases)),
            ):
                yield
        finally:
            for name in sorted(sys.modules.keys() - known, reverse=True):
                if name.startswith("wraft.web."):
                    package, _, module = name.rpartition(".")
                    vars(sys.modules[package]).pop(module, None)
                    del sys.modules[name]
            for name in fakes:
                del sys.modules[name]


class Tabs:
    """A browser. Its tabs share the storages and the locks."""

    def __init__(self) -> None:
        self.settings = Settings("counter", f"{__name__}:next_app", "counter", target_size=1)
        self.area, self.databases, self.network = FakeArea(), FakeIndexedDb(), MemoryNetwork()
        self.all: list[Tab] = []
        self.releases_late = False
        """Whether a released lock stays taken for a moment."""
        self._locks: dict[tuple[str, ...], MemberLock] = {}

    async def lock(self, *names: str, wait: float = 0.5, steal: bool = False) -> MemberLock:
        def free() -> None:
            if self._locks.get(names) is lock:
                del self._locks[names]

        loop = asyncio.get_running_loop()
        deadline = loop.time() + wait
        await asyncio.sleep(0)
        while names in self._locks and loop.time() < deadline:  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        if names in self._locks:
            if not steal:
                raise StorageInUse("another tab has the lock")
            self._locks[names].on_stolen()
        release = partial(loop.call_later, 0.05, free) if self.releases_late else free
        lock = self._locks[names] = MemberLock("", release)
        return lock

    def open(self, fragment: str = "", *, hidden: bool = False) -> Tab:
        """Open the app's site in a new tab."""
        self.all.append(tab := Tab(self, fragment))
        tab.page.window.document.hidden = hidden
        with tab.imports(), patch.object(document, "Document", lambda *_: tab.page):
            shell = importlib.import_module(_SHELL)
        shell.importlib = Mock(import_module=lambda _: Mock(next_app=lambda: tab.app))  # type: ignore[attr-defined]
        shell.start(msgspec.json.encode(self.settings).decode(), None, tab.page.screens)
        return tab

    async def join(self, key: str | None = None) -> tuple[Tab, Any]:
        """Open a page that calls `join`, and return its room as well."""
        self.all.append(tab := Tab(self, ""))
        with tab.imports():
            return tab, await join(Counter, introducer="ws://a.localhost", key=key, target_size=1)
