"""A browser for the real shell: the modules `js` and `wraft_view`, and the job of `boot.mjs`."""

from __future__ import annotations

import asyncio
import importlib
import json
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from types import SimpleNamespace as Js
from typing import Any, cast

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.product import pseudo_language
from tests.product.versions import Version
from tests.product.virtual import network
from tests.product.virtual.processes import CURRENT, Machine, Process
from tests.product.world import Connectivity, Element
from wraft.core.errors import StorageInUse
from wraft.storage import indexeddb, localstorage
from wraft.storage.localstorage import MemberLock
from wraft.web._i18n import cldr

_LOAD_TIME = 0.3  # seconds
_FOOT = ("messages", "old-version", "bar")
_READ_ATTRIBUTES = ("alt", "aria-label", "placeholder", "title")
_DISK_QUOTA = 2**30  # bytes
"""Only the step that fills the disk may exhaust it, because that fault ends."""


def _ignore(*_: object, **_options: object) -> None: ...


def _read(text: str) -> str:
    """Return a shown text in English. Every page runs in the pseudo-language."""
    if words := pseudo_language.untranslated_words(text):
        CURRENT.get().machine.errors.append(f"{words} untranslated: {pseudo_language.decode(text)}")
    return pseudo_language.decode(text)


_SOME_ROW = Js(
    getClientRects=lambda: Js(length=1), hasAttribute=bool, focus=_ignore, scrollIntoView=_ignore
)
"""What the shell scrolls to. A virtual screen shows all rows anyway."""


class _Region:
    """An element into which `view.mjs` would render."""

    def __init__(self) -> None:
        self.children: list[Element | str] = []
        self.firstChild = self
        self.replaceChildren = self.children.clear

    def mount(self, on_event: Callable[..., bool]) -> Callable[[str], None]:
        known: dict[int, Element] = {}

        def convert(nodes: list[Any]) -> Iterator[Element | str]:
            for node in filter(None, nodes):
                if isinstance(node, str):
                    yield _read(node)
                elif isinstance(node, list):
                    yield from convert(node)
                elif not (element := element_of(node)).attributes.get("hidden"):
                    yield element

        def element_of(node: Any) -> Element:
            if isinstance(node, int):
                return known[node]
            props = node["props"]
            props |= {name: _read(props[name]) for name in _READ_ATTRIBUTES if name in props}
            element = Element(node["tag"], props, [*convert(node["children"])])
            if element.attributes.get("type") == "file":
                self.file_input = element
            if "id" in node:
                known[node["id"]] = element
                element.reference = {
                    event: partial(fire, element, node["id"]) for event in node["events"]
                }
            return element

        def fire(element: Element, number: int, *event: Any) -> bool:
            """A removed element gets no events, although another one may have its id by now."""
            return known[number] is not element or on_event(number, *event)

        def show(text: str) -> None:
            self.children[:] = convert(json.loads(text)[1])

        return show


class _LazyArea(FakeArea):
    """A localStorage that can lose its latest writes."""

    def __init__(self) -> None:
        super().__init__(before_change=self._remember)
        self._history: list[tuple[float, dict[str, str]]] = []

    def _remember(self, *_: str) -> None:
        self._history.append((time.monotonic(), dict(self.items)))

    def roll_back(self, seconds: float) -> None:
        since = time.monotonic() - seconds
        self.items = next((items for when, items in self._history if when > since), self.items)
        self._history.clear()


class _Location:
    protocol, hostname, port, pathname = "https:", "example.org", "", "/app/"

    def __init__(self, page: _Page, address: str) -> None:
        self._page = page
        self.search = ""
        self.is_reloading = False
        self.replace(None, "", address)

    def replace(self, _state: None, _title: str, address: str) -> None:
        search, mark, fragment = address.partition("#")
        self.search, self._hash = search or self.search, mark + fragment

    @property
    def href(self) -> str:
        return self.search + self._hash

    @property
    def hash(self) -> str:
        return self._hash

    @hash.setter  # noqa: A003  (the name is JavaScript's)
    def hash(self, fragment: str) -> None:
        self._hash = fragment
        self._page.call_soon(self._page.dispatch, "hashchange")

    def reload(self) -> None:
        self.is_reloading = True
        self._page.call_soon(self._page.device.replace_page, self._page)


class AppProcess(Process):
    """A page or a bot."""

    def __init__(self, machine: Machine, version: Version) -> None:
        super().__init__(machine)
        self.version = version

    def activate(self) -> None:
        self.version.activate()


class _Page(AppProcess):
    """One load of the app, which is also its `window`."""

    RTCPeerConnection = True
    origin = "https://example.org"
    JSON = Js(parse=json.loads)
    Array = Js(of=str)
    Blob = Js(new=lambda text, _: text)
    URL = Js(createObjectURL=str, revokeObjectURL=None)
    setTimeout = _ignore

    def __init__(self, device: VirtualDevice, address: str, before: _Page | None = None) -> None:
        super().__init__(device, device.cached or device.deployed())
        device.cached = self.version
        self._is_reload = before is not None
        self.device = self.navigator = device
        self.window = self
        self.parent = sys.modules["js"].window  # It is not in a frame.
        self.name: str = before.name if before else ""
        self.sessionStorage: FakeArea = before.sessionStorage if before else FakeArea()
        self.location = _Location(self, address)
        self.history = Js(
            state=None, replaceState=self.location.replace, pushState=self.location.replace
        )
        self.BroadcastChannel = Js(new=self._channel)
        self.screen = "loading"
        self.saved = Js(href=None, click=_ignore)
        self.regions: defaultdict[str, _Region] = defaultdict(_Region)
        self._listeners: defaultdict[str, list[Callable[[object], object]]] = defaultdict(list)
        self.document = Js(
            title="App",
            hidden=False,
            getElementById=lambda _: self.regions["running"],
            querySelector=lambda selector: self.regions[selector.split('"')[1]],
            querySelectorAll=lambda _: [_SOME_ROW],
            createElement=lambda _: self.saved,
            addEventListener=self.addEventListener,
        )
        asyncio.get_running_loop().call_later(_LOAD_TIME, self._boot, context=self.context)

    def _boot(self) -> None:
        screens = Js(
            showScreen=partial(setattr, self, "screen"),
            showError=self._show_error,
            requestUpdate=lambda _: self._request_update(),
            checkLogin=lambda: None,
        )
        if self.device.update_cache() and self._is_reload:
            self._request_update()
        host = sys.modules["wraft.web._shell.hosts.app_host"]
        host.start(json.dumps(self.device.settings), None, screens)

    def _request_update(self) -> str:
        is_current = self.device.update_cache()
        if self.device.cached is self.version:
            return "stale" if is_current else "failed"
        self.location.reload()
        return "checking"

    def _show_error(self, *texts: str) -> None:
        message, *_ = map(_read, texts)
        self.screen = "error"
        retry = {"click": lambda *_: self.location.reload()}
        self.regions["error"].children[:] = (
            Element("p", {"data-testid": "error-text"}, [message]),
            Element("button", {"data-testid": "try-again"}, [], retry),
        )

    def addEventListener(self, kind: str, listener: Callable[[object], object]) -> None:
        self._listeners[kind].append(listener)

    def dispatch(self, kind: str) -> None:
        for listener in list(self._listeners[kind]):
            listener(None)

    def _channel(self, name: str) -> Js:
        def post(_message: str) -> None:
            for page in self.device.pages:
                if page is not self:
                    page.call_soon(page.dispatch, name)

        return Js(
            addEventListener=lambda _, listener: self.addEventListener(name, listener),
            removeEventListener=lambda _, listener: self._listeners[name].remove(listener),
            postMessage=post,
            close=_ignore,
        )


class VirtualDevice(Machine):
    """A `Device`, which is also the `navigator` of its pages."""

    userAgent = ""

    def __init__(self, settings: dict[str, Any], deployed: Callable[[], Version]) -> None:
        super().__init__()
        self.settings, self.deployed = settings, deployed
        self.cached: Version | None = None
        """What the service worker serves."""
        self.pages: list[_Page] = []
        self.area, self.databases = _LazyArea(), FakeIndexedDb(_DISK_QUOTA)
        self._shown = Element("html")
        self._locks: dict[str, tuple[Process, MemberLock]] = {}

    @property
    def onLine(self) -> bool:
        return self.connectivity != "offline"

    def update_cache(self) -> bool:
        """Return whether the host could be reached."""
        if is_reachable := self.connectivity in {"online", "slow"}:
            self.cached = self.deployed()
        return is_reachable

    async def lock(self, *names: str, wait: float = 0.5, steal: bool = False) -> MemberLock:
        await asyncio.sleep(0)
        name = "/".join(names)
        for _ in range(round(wait / 0.1)):
            if name in self._locks and not self._locks[name][0].is_dead:
                await asyncio.sleep(0.1)
        if name in self._locks and not (owner := self._locks[name][0]).is_dead:
            if not steal:
                raise StorageInUse("Another tab of this browser already runs this member.")
            owner.call_soon(self._locks[name][1].on_stolen)

        def release() -> None:
            if self._locks.get(name) is held:
                del self._locks[name]

        held = self._locks[name] = CURRENT.get(), MemberLock(name, release)
        return held[1]

    def replace_page(self, page: _Page) -> None:
        self._close_pages(crash=False)
        self.pages = [_Page(self, page.location.href, page)]

    def _close_pages(self, *, crash: bool) -> None:
        for page in self.pages:
            if not (crash or page.is_frozen):
                page.call(page.dispatch, "pagehide")
            page.kill(crash=crash)
        self.pages = []
        for database in self.databases.stored.values():  # Only unfinished transactions are lost.
            database.flushed = database.data
        self.databases.lose_power()

    def _fire(self, element: Element, kind: str, value: object = None, event: Any = None) -> None:
        self.pages[-1].call(element.reference[kind], kind, json.dumps(value), event)

    # --- Device -----------------------------------------------------------------------------------

    @property
    def fragment(self) -> str | None:
        return self.pages[-1].location.hash if self.pages else None

    async def look(self) -> Element:
        page = self.pages[-1]
        if page.location.is_reloading:  # The address may already be that of the next page.
            return Element("html")
        children = [
            child for name in (page.screen, *_FOOT) for child in page.regions[name].children
        ]
        if children != self._shown.children:
            self._shown = Element("html", {}, children)
        return self._shown

    async def open(self, address: str) -> None:
        for page in self.pages:
            page.document.hidden = True
        self.pages.append(_Page(self, address))
        await asyncio.sleep(_LOAD_TIME + 0.05)

    async def close(self, *, crash: bool = False) -> None:
        self._close_pages(crash=crash)

    async def kill(self, seconds: float) -> None:
        self.databases.lose_power()
        self._close_pages(crash=True)
        self.area.roll_back(seconds)

    async def reload(self) -> None:
        self.replace_page(self.pages[-1])

    async def click(self, element: Element, *, double: bool = False) -> None:
        attributes = element.attributes
        if element.tag == "a":
            self.pages[-1].location.hash = attributes["href"]
        elif element.tag == "input":
            self._fire(element, "change", attributes.get("value", not attributes.get("checked")))
        else:
            self._fire(element, "dblclick" if double else "click")

    async def enter(self, field: Element, text: str) -> None:
        for form in (await self.look()).all("<form"):
            if field in (inputs := form.all("<input")):
                checked = [field.attributes for field in inputs if field.attributes.get("checked")]
                values = {attributes["name"]: attributes["value"] for attributes in checked}
                self._fire(form, "submit", {**values, field.attributes["name"]: text})
                return
        self._fire(field, "input", text)
        redrawn = (await self.look()).all(f".{field.attributes['class']}")[0]
        self._fire(redrawn, "key", "Enter")

    async def press_key(self, element: Element, key: str) -> None:
        self._fire(element, "key", key)

    async def download(self, button: Element) -> str | None:
        self.pages[-1].saved.href = None
        await self.click(button)
        return cast("str | None", self.pages[-1].saved.href)

    async def upload(self, text: str) -> None:
        file = Js(name="saved.json", size=len(text), text=lambda: asyncio.sleep(0, text))
        event = Js(target=Js(files=Js(length=1, item=lambda _: file)))
        self._fire(self.pages[-1].regions["overview"].file_input, "change", None, event)

    async def set_frozen(self, *, frozen: bool) -> None:
        # A real browser finishes or aborts the transactions of a frozen page.
        while frozen and any(database.transactions for database in self.databases.stored.values()):  # noqa: ASYNC110
            await asyncio.sleep(0)
        for page in self.pages:
            if frozen:
                page.is_frozen = True
            else:
                page.thaw()

    async def set_connectivity(self, connectivity: Connectivity) -> None:
        self.connectivity = connectivity

    async def set_storage_full(self, *, full: bool) -> None:
        self.area.quota = self.area.used if full else localstorage.QUOTA
        self.databases.quota = self.databases.used if full else _DISK_QUOTA

    async def set_clock_error(self, seconds: float) -> None:
        self.clock_error = seconds

    async def wipe(self) -> None:
        self.cached = None
        self.area, self.databases = _LazyArea(), FakeIndexedDb()


def _page() -> _Page:
    return cast("_Page", CURRENT.get())


async def _lock_member(*names: str, **options: Any) -> MemberLock:
    return await _page().device.lock(*names, **options)


class _Global:
    """A global of JavaScript, such as `location`, in whichever page is running."""

    def __init__(self, name: str) -> None:
        vars(self)["_name"] = name

    def __getattr__(self, attribute: str) -> Any:
        return getattr(getattr(_page(), self._name), attribute)

    def __setattr__(self, attribute: str, value: object) -> None:
        setattr(getattr(_page(), self._name), attribute, value)


class _Proxy(partial[Any]):
    destroy = _ignore


def install() -> None:
    """Replace the modules that need a browser, and import the shell."""
    names = "BroadcastChannel", "document", "history", "location", "window"
    modules: dict[str, Any] = {
        "js": Js(**{name: _Global(name) for name in names}),
        "pyodide.ffi": Js(create_proxy=_Proxy),
        "wraft_view": Js(mount=_Region.mount),
        "wraft.web._shell.runtime.pyodide_event_loop": Js(install=lambda: Js(use_ticker=_ignore)),
        "wraft.transport.webrtc.browser": Js(BrowserTransport=network.VirtualTransport),
        "wraft.transport.keeper.browser": Js(
            BrowserKeeperTransport=network.VirtualKeeperTransport,
            BrowserPlatform=network.VirtualPlatform,
        ),
    }
    sys.modules.update(modules)
    patch = pytest.MonkeyPatch().setattr
    patch(localstorage, "local_area", lambda: _page().device.area)
    patch(localstorage, "lock_member", _lock_member)
    patch(indexeddb, "this_browser", lambda: fake_browser(_page().device.databases))
    patch(cldr, "instant", lambda *_: pseudo_language.encode("some day"))
    patch(cldr, "enumeration", lambda _tag, texts, _options: ", ".join(texts))
    importlib.import_module("wraft.web._shell.hosts.app_host")
