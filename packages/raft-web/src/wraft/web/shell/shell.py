"""The page shell: opens what the address asks for, and handles the page's events."""

from __future__ import annotations

import asyncio
import importlib
import logging
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, Final

import msgspec
from js import BroadcastChannel, Date, Object, document, history, location, navigator, window
from pyodide.ffi import JsException, to_js

from wraft.core import StorageInUse
from wraft.storage.indexeddb import Browser, this_browser
from wraft.storage.localstorage import Area, MemberLock, local_area, lock_member
from wraft.transport.common import LinkSettings
from wraft.transport.common.cluster_key import LINK_QUERY, new_key
from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.keeper.browser import BrowserKeeperTransport
from wraft.transport.webrtc import MeshSettings
from wraft.transport.webrtc.browser.transport import BrowserTransport
from wraft.web.app import Page
from wraft.web.dom import JsElement
from wraft.web.elements import listen, make
from wraft.web.notices.errors import (
    CODE_PASSED_ON,
    STOPPED,
    ErrorScreen,
    error_screen,
    moved_screen,
)
from wraft.web.page.document import ShellDocument
from wraft.web.page.messages import error_text
from wraft.web.page.qr_scanner import QrScanner
from wraft.web.page.settings import Settings
from wraft.web.page.urls import OVERVIEW, PageAddress, format_fragment, parse_fragment, repair_link
from wraft.web.runtime.pyodide_event_loop import FastWebLoop, install
from wraft.web.services import Services
from wraft.web.shell.code_dialog import CodeDialog
from wraft.web.shell.member_runner import MemberRunner
from wraft.web.shell.overview import Overview
from wraft.web.storage.cluster_store import ClusterStore, last_bookmark
from wraft.web.storage.storage_manager import StorageManager

POLL_INTERVAL: Final = 1.0  # seconds
HIDDEN_POLL_INTERVAL: Final = 5.0
"""Seconds in a hidden window. Nobody sees it, and each poll takes power."""

TRANSPORT_SETTINGS: Final = MeshSettings(link=LinkSettings(ping_interval=2.0))
"""Each ping wakes an idle page, which takes power."""


def start(settings: str, ticker: Any) -> None:
    """Start the shell. `boot.mjs` calls this.

    :param settings: the JSON of the page and of the site together
    :param ticker: the worker that runs `ticker.js`
    """
    logging.basicConfig(level=logging.WARNING, format="%(name)s: %(message)s")
    loop = install()
    shell_document = ShellDocument(document, make, listen)
    try:
        known = JsonDecoder(Settings).decode(settings)
    except msgspec.DecodeError as error:
        sentence = f"This site has a wrong setting: {error}."
        shell_document.show_error(sentence, "The owner of the site can correct its site.json.")
        return
    loop.use_ticker(ticker, document)
    Shell(known, shell_document, loop).begin()


class Shell:
    """Decides which screen is shown, and passes the page's events on."""

    def __init__(
        self, settings: Settings, shell_document: ShellDocument, loop: FastWebLoop
    ) -> None:
        self._settings = settings
        self._document = shell_document
        self._loop = loop
        self._services = Services(
            settings,
            shell_document,
            PageAddress(
                str(location.protocol),
                str(location.hostname),
                str(location.port),
                str(location.pathname),
            ),
            StorageManager(
                getattr(navigator, "storage", None), getattr(navigator, "permissions", None)
            ),
            _object(name="persistent-storage"),
            tab_area=window.sessionStorage,
            can_share=hasattr(navigator, "share"),
        )
        self._messages = self._services.messages
        self._codes = CodeDialog(
            self._services, lambda: self._runner, follow=_follow, scanner=QrScanner()
        )
        self._area: Area
        self._browser: Browser
        self._overview: Overview | None = None
        self._entering = False
        self._runner: MemberRunner | None = None
        self._other_tabs: OtherTabs | None = None
        self._left_to_other_tab = False
        self._next_poll: asyncio.TimerHandle

    def begin(self) -> None:
        """Listen to the page's events, then show what the URL asks for."""
        self._document.on_action(self._act)
        listen(window, "hashchange", self._on_hash_change)
        # Firefox may abort the first listener of a tab that is being closed, without an exception.
        # The second one then does the work; to do it twice is harmless.
        for _ in range(2):
            listen(window, "pagehide", self._on_page_hide)
        listen(window, "pageshow", self._on_page_show)
        listen(document, "visibilitychange", self._on_visibility_change)
        self._services.spawn(self._begin())
        self._poll()

    async def _begin(self) -> None:
        self._area, self._browser = local_area(), this_browser()
        text = repair_link(str(location.search), str(location.hash))
        if text is None:
            self._messages.show(
                "This link is not complete: its end was cut off. Copy the whole link and paste it "
                "here, or ask for it again."
            )
            await self._show_overview()
            return
        if text != location.hash:
            history.replaceState(None, "", LINK_QUERY + text)
        fragment = parse_fragment(text)
        if fragment.key is not None:
            history.replaceState(None, "", _with_query(text))
            await self._run(
                fragment.key, fragment.route, bootstrap=False, entered=self._use_code_in_address
            )
        elif fragment.overview:
            await self._show_overview()
        else:
            await self._open_last()

    async def _open_last(self) -> None:
        """Open what was used last, or something new in a new browser."""
        app = self._settings.name
        # Otherwise two tabs that open at once would both start something new.
        lock = await lock_first(app)
        release = lock.release if lock else lambda: None
        try:
            last = last_bookmark(self._area, app)
            key = new_key(self._settings.durability) if last is None else last.key
            await self._enter(key, bootstrap=last is None, done=release)
        finally:
            release()

    async def _show_overview(self) -> None:
        """Show what this browser stores."""
        self._overview = Overview(
            self._services,
            self._area,
            self._browser,
            enter=lambda key, bootstrap: self._services.spawn(
                self._enter(key, bootstrap=bootstrap)
            ),
            make_state=lambda: _load(self._settings.entry, self._settings.name).make_state(),
            date_text=_date_text,
        )
        self._entering = False
        await self._overview.show()

    # --- clusters -------------------------------------------------------------------------------

    async def _enter(
        self, key: str, *, bootstrap: bool, done: Callable[[], None] = lambda: None
    ) -> None:
        """Open what the address does not name, and put its key into the address.

        :param done: called when its member runs
        """
        if self._entering:  # a double click
            return
        self._entering = True
        self._messages.clear()
        route = parse_fragment(str(location.hash)).route

        def entered() -> None:
            # Not earlier: after an error, "try again" must not lead into the same one.
            fragment = _with_query(format_fragment(key, route))
            if self._document.screen == "overview":
                # With another query, "back" would cause no `hashchange`.
                history.replaceState(None, "", _with_query(f"#{OVERVIEW}"))
                history.pushState(None, "", fragment)
            else:
                history.replaceState(None, "", fragment)
            done()

        await self._run(key, route, bootstrap=bootstrap, entered=entered)

    async def _run(
        self, key: str, route: str, *, bootstrap: bool, entered: Callable[[], None] = lambda: None
    ) -> None:
        """Run a member of the cluster until the page is closed or the user stops the member."""
        app = self._settings.name
        store = ClusterStore(self._area, self._browser, app, key)
        self._other_tabs = OtherTabs(app, store.name, self._leave_to_other_tab, self._codes.use)
        # Lock the cluster before looking for a journal: two tabs that open at once would both find
        # none, and both create one.
        try:
            lock = await self._other_tabs.lock()
        except StorageInUse as error:
            if parse_fragment(text := str(location.hash)).code:
                self._other_tabs.pass_on(text)
                self._document.show_error(*CODE_PASSED_ON, title="Almost there", button="Close")
                self._document.find("testid", "try-again").dataset.action = "close-tab"
                return
            self._offer_to_take_over(error_screen(error, self._settings.noun))
            return
        try:
            page = _load(self._settings.entry, app)
            url = self._settings.token_url
            token = partial(_fetch_token, url) if url else None
            self._runner = MemberRunner(
                *(self._services, page, store, route),
                window=window,
                connect=partial(BrowserTransport, settings=TRANSPORT_SETTINGS, access_token=token),
                connect_keepers=partial(BrowserKeeperTransport, token=token),
            )
            restart = await self._runner.run(bootstrap=bootstrap, entered=entered)
        finally:
            self._runner = None
            lock.release()
        if restart:
            location.reload()
        elif parse_fragment(str(location.hash)).overview:
            self._other_tabs.close()
            self._messages.clear()
            self._document.remove_app()
            await self._show_overview()
        elif self._left_to_other_tab:
            self._offer_to_take_over(moved_screen(self._settings.noun))
        else:
            self._document.show_error(*STOPPED, title="This device has stopped", button="Continue")

    def _leave_to_other_tab(self) -> None:
        if self._runner is not None:
            self._left_to_other_tab = True
            self._runner.stop()

    def _offer_to_take_over(self, screen: ErrorScreen) -> None:
        self._document.show_error(*screen, title="Open in another tab", button="Use it here")
        self._document.find("testid", "try-again").dataset.action = "take-over"

    async def _take_over(self) -> None:
        if self._other_tabs is not None and await self._other_tabs.take_over():
            location.reload()
        else:
            self._messages.show("The other tab does not answer. Close it, then try again.", "note")

    def _use_code_in_address(self) -> None:
        """Use the connection code in the address, if any. It works once, so it is removed there."""
        text = str(location.hash)
        fragment = parse_fragment(text)
        if fragment.key is not None and fragment.code:
            history.replaceState(None, "", format_fragment(fragment.key, fragment.route))
            self._codes.use(text)

    # --- events ---------------------------------------------------------------------------------

    def _poll(self) -> None:
        if self._runner is not None:
            self._runner.poll()
            self._codes.poll()
        interval = HIDDEN_POLL_INTERVAL if self._document.is_hidden() else POLL_INTERVAL
        self._next_poll = self._loop.call_later(interval, self._poll)

    def _on_visibility_change(self, _event: Any) -> None:
        if not self._document.is_hidden():
            self._next_poll.cancel()
            self._poll()

    def _on_hash_change(self, _event: Any) -> None:
        text = str(location.hash)
        fragment = parse_fragment(text)
        runner = self._runner
        if runner is None or fragment.key not in {None, runner.key}:
            location.reload()
        elif fragment.code:
            self._use_code_in_address()
        elif fragment.key is not None:
            runner.set_route(fragment.route)
        elif fragment.overview:
            runner.stop()  # then `_run` shows the overview, without another start of Python
        elif fragment.invalid:
            history.replaceState(None, "", format_fragment(runner.key, runner.route))
            self._messages.show("This app has no page with the address that you typed.", "note")
        elif text or str(location.href).endswith("#"):
            # The user or an app's link gave a route without the key. Replace this entry of the
            # history, so that neither "back" nor a reload leaves the cluster.
            history.replaceState(None, "", format_fragment(runner.key, fragment.route))
            runner.set_route(fragment.route)
        else:
            location.reload()

    def _on_page_hide(self, _event: Any) -> None:
        if self._runner is not None:
            self._runner.on_page_close()

    def _on_page_show(self, event: Any) -> None:
        if event.persisted:  # from the browser's cache: its member had left the cluster
            location.reload()

    def _act(self, action: str, target: JsElement) -> None:
        spawn, data = self._services.spawn, target.dataset
        match action:
            case "confirmed" | "cancelled":
                self._services.dialog.answer(confirmed=action == "confirmed")
            case "copy":
                spawn(self._copy(str(data.text), target))
            case "share":
                spawn(self._share(str(self._document.find("testid", "invite-link").value)))
            case "panel":
                self._document.expand("panel", expanded=not self._document.is_shown("panel"))
                if self._runner is not None:
                    self._runner.on_panel_opened()
            case "close-tab":
                window.close()
            case "take-over":
                spawn(self._take_over())
            case "dismiss":
                self._messages.dismiss(str(data.text))
            case _ if self._codes.act(action):
                pass
            case _ if self._runner is not None:
                self._runner.act(action, target)
            case _ if self._overview is not None:
                self._overview.act(action, target)

    async def _share(self, url: str) -> None:
        """Open the device's dialog that sends a link. Closing it is no error."""
        with suppress(JsException):
            await navigator.share(_object(title=self._document.title, url=url))

    async def _copy(self, text: str, button: JsElement) -> None:
        label = button.textContent
        button.disabled = True  # a second click would take "Copied" for the label
        try:
            await navigator.clipboard.writeText(text)
        except JsException as error:
            button.disabled = False
            self._messages.show(f"The browser refused to copy: {error_text(error)}.", "note")
            return
        button.textContent = "Copied"
        await asyncio.sleep(1.5)
        button.textContent = label
        button.disabled = False


def _object(**fields: str) -> Any:
    """Make a JavaScript object."""
    return to_js(fields, dict_converter=Object.fromEntries)


def _with_query(fragment: str) -> str:
    """Return the address to show. People also send that, in place of the invitation."""
    return (str(location.search) or LINK_QUERY) + fragment


def _follow(fragment: str) -> None:
    location.hash = fragment


def _date_text(seconds: float) -> str:
    date = Date.new(seconds * 1000)
    today = date.toDateString() == Date.new().toDateString()
    style = _object(timeStyle="short") if today else _object(dateStyle="medium")
    return str(date.toLocaleString([], style))


def _load(entry: str, name: str) -> Page:
    """Make the app's page from "module:Class"."""
    module, _, class_name = entry.partition(":")
    page: Page = getattr(importlib.import_module(module), class_name)()
    if page.name != name:
        raise ValueError(f"{entry} has the name {page.name!r}, but the site calls it {name!r}")
    return page


async def _fetch_token(url: str) -> str:
    """Get a token for the introducers; "" if the site's server gives this visitor none."""
    response = await window.fetch(url, _object(cache="no-store", credentials="include"))
    return str(await response.text()).strip() if response.ok else ""


# --- other tabs -----------------------------------------------------------------------------------

_FIRST: Final = "0" * 16
"""The lock has the form of a member's, and no cluster has this name."""
_RELEASE: Final = "release"
_ATTEMPTS: Final = 50
_INTERVAL: Final = 0.1
"""Seconds between two attempts. The other tab needs a moment to store everything."""


class OtherTabs:
    """Lets another tab of this browser go on with a cluster: only one may run its member.

    :param name: the cluster name
    :param release: called when another tab wants to go on: stop the member and release its lock
    :param use_code: called with the connection code that another tab was opened with
    """

    def __init__(
        self,
        app: str,
        name: str,
        release: Callable[[], None],
        use_code: Callable[[str], None],
    ) -> None:
        self._names = (app, name, name)
        self._channel = BroadcastChannel.new(f"raft-web/{app}/{name}")

        def take(event: Any) -> None:
            text = str(event.data)
            release() if text == _RELEASE else use_code(text)

        listen(self._channel, "message", take)

    async def lock(self) -> MemberLock:
        """Lock the cluster for this tab.

        :raises StorageInUse: another tab has it
        """
        # The lock has the name of a member with the cluster name.
        return await lock_member(*self._names)

    async def take_over(self) -> bool:
        """Ask the other tab to stop; return whether it did."""
        self._channel.postMessage(_RELEASE)
        return await _lock_soon(self._names) is not None

    def pass_on(self, code: str) -> None:
        """Give a connection code to the tab that runs the member."""
        self._channel.postMessage(code)

    def close(self) -> None:
        """Do not listen to the other tabs any more."""
        self._channel.close()


async def lock_first(app: str) -> MemberLock | None:
    """Lock what a tab does that opens `app` without a link; wait while another tab does it.

    :returns: None if the other tab takes too long
    """
    return await _lock_soon((app, _FIRST, _FIRST))


async def _lock_soon(names: tuple[str, str, str]) -> MemberLock | None:
    for _ in range(_ATTEMPTS):
        try:
            return await lock_member(*names)
        except StorageInUse:
            await asyncio.sleep(_INTERVAL)
    return None
