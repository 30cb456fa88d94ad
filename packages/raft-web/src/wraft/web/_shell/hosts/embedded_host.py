"""Runs a member in a page that the shell does not own. `wraft.web.join` documents the API.

It reuses the shell's member and bar. The bar is in a shadow tree, which isolates its styles from
the page's. If no bar is wanted, that tree is never attached.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable
from contextlib import AsyncExitStack
from functools import partial
from importlib import resources
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from js import Array, CSSStyleSheet, Worker, console, location, window
from pyodide.code import run_js

from wraft.core import Stopped
from wraft.core.unstable import Level
from wraft.transport.common.cluster_key import LINK_QUERY, parse_invitation
from wraft.web._i18n import _
from wraft.web._shell.hosts.tab import Ending, Tab, last_used
from wraft.web._shell.page.urls import introducer_urls, own_link, parse_fragment, repair_link
from wraft.web._shell.runtime.pyodide_event_loop import FastWebLoop, allow_late_timers, install
from wraft.web._shell.storage.catalogue import delete_cluster
from wraft.web._shell.ui.document import Document, Region
from wraft.web._shell.ui.errors import error_screen, moved_screen
from wraft.web._shell.ui.saving import CONNECTING
from wraft.web._view.rendering import App
from wraft.web.app import CannotJoin, PageOptions, Saving

if TYPE_CHECKING:
    from wraft.web._shell.page.settings import Settings
    from wraft.web.app import FullRoom, JsElement

_RESERVE_SPACE: Final = """(host, foot) => new ResizeObserver(() => {
  host.style.setProperty("--raft-foot", `${foot.offsetHeight}px`);
}).observe(foot)"""


class EmbeddedHost:
    """A `wraft.web.JoinedRoom`. Other attributes are delegated to the running member's room."""

    def __init__(
        self,
        make_state: Callable[[], Any],
        settings: Settings,
        *,
        bar: bool,
        on_message: Callable[[str], object] | None,
        fast_loop: bool,
    ) -> None:
        self._make_state = make_state
        self._settings = settings
        self._has_bar = bar
        self._document = _EmbeddedDocument(settings, window)
        _prepare_loop(self._document, fast=fast_loop)
        self._tab = Tab(self._document)
        self._messages = self._document.messages
        self._messages.on_show = on_message or (None if bar else console.warn)
        self._room: FullRoom[Any]
        self._task: asyncio.Task[None]
        self._shown: asyncio.Future[None] = asyncio.Future()
        self._observers: list[Callable[[], object]] = []
        self._receivers: list[Callable[[str, bytes], None]] = []
        self._closing = False
        self.key = ""
        self.saving = CONNECTING
        self.error = ""

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_room"), name)

    # --- start and end --------------------------------------------------------------------------

    async def enter(
        self, key: str | None, *, create: bool, take_over: bool, wait: float | None
    ) -> None:
        """Choose the cluster, and run its member until it has a state to show."""
        if self._has_bar:  # first, so that no member runs if the page forbids the script
            await self._document.import_view()
        if key is not None:
            key = parse_invitation(key)
        elif create:
            key = self._settings.new_key()
        elif not self._settings.link:
            key = _invitation_in_address()
        async with AsyncExitStack() as stack:
            if key is None:
                last, _release = await stack.enter_async_context(last_used(self._settings.name))
                key = last.key if last and last.used else None  # There is no overview to ask in.
                create = key is None
            self.key = key or self._settings.new_key()
            options = PageOptions(bar=self._has_bar)
            page: Any = _EmbeddedPage(self._make_state, self._mount, self._refresh, options)
            run = partial(self._tab.run, page, entered=lambda: None)
            self._task = asyncio.ensure_future(self._run(run, create=create, take_over=take_over))
            try:
                await asyncio.wait([self._shown], timeout=wait)
                if not self._shown.done():
                    raise CannotJoin(self._why_no_data())
                self._shown.result()
                if create:
                    self._tab.store(self.key).note_use(is_chosen=True)
            except BaseException:
                await self.close()
                raise
        self._poll()
        if self._has_bar:
            await self._document.attach(bar=True)

    async def _run(self, run: Callable[..., Any], *, create: bool, take_over: bool) -> None:
        tab = self._tab
        noun = self._settings.noun
        tab.listeners.add(window, "hashchange", self._on_hash_change)
        tab.listeners.add(window, "pageshow", self._on_page_show)
        tab.open(on_poll=self._poll)
        try:
            await tab.store(self.key).area.restore_all()
            ending = await run(*self._destination(), bootstrap=create, take_over=take_over)
            while ending is Ending.RESTART and not self._closing:
                tab.other_tabs.close()
                ending = await run(*self._destination(), bootstrap=False)
            if self._closing:
                self._end(_("This {noun} is closed.", noun=noun))
            elif ending is Ending.MOVED:
                self._end(moved_screen(noun).message)
            else:
                self._end(_("This device has stopped. Reload the page to continue."))
        except Exception as error:  # noqa: BLE001  (`join` raises it, or the user learns of it)
            if self._shown.done():
                self._end(error_screen(error, noun).message)
            else:
                self._shown.set_exception(error)
        finally:
            tab.close()

    def _destination(self) -> tuple[str, str]:
        """Return the key to run, and the route. The page may still be passing an old key."""
        old, self.key = self.key, self._tab.store(self.key).newest_key()
        page, mark, fragment = str(location.href).partition("#")
        if old != self.key and old in fragment:  # The rest of the address reaches the server.
            address = page + mark + fragment.replace(old, self.key)
            window.history.replaceState(window.history.state, "", address)
        link = parse_fragment(repair_link(str(location.search), str(location.hash)) or "")
        return self.key, link.route if link.key == self.key else "/"

    def _end(self, why: str) -> None:
        self.saving = Saving(Level.HALTED, why)
        self.error = why
        self._document.clear("bar")
        if not self._closing:
            self._messages.show(why)
        self._notify()

    async def close(self, *, delete: bool = False) -> None:
        self._closing = True
        while not self._task.done():  # It may still wait for its lock, and have no runner.
            if self._tab.runner is not None:
                self._tab.runner.stop()
            await asyncio.wait([self._task], timeout=0.1)
        self._document.detach()
        self._observers.clear()
        if delete:
            store = self._tab.store(self.key)
            lock = await self._tab.other_tabs.lock()
            try:
                # No tab runs the member of an old link: `join` follows it to the new one.
                for old in *store.earlier(), store:
                    await delete_cluster(old.area, old.browser, old.app, old.name)
            finally:
                lock.release()

    def _why_no_data(self) -> str:
        self._poll()
        urls = introducer_urls(self._settings.introducer, self._document.address)
        return f"{self.error or 'The member has not started.'} (introducer: {', '.join(urls)})"

    # --- what the page calls --------------------------------------------------------------------

    @property
    def invitation(self) -> str:
        return own_link(self._document.address, self.key, self._settings.link)

    def observe(self, callback: Callable[[], object]) -> Callable[[], None]:
        callback()
        return _subscribe(self._observers, callback)

    def observe_messages(self, callback: Callable[[str, bytes], None]) -> Callable[[], None]:
        """See `wraft.web.Room`. The subscription lasts if the member starts again."""
        return _subscribe(self._receivers, callback)

    async def render(self, view: Callable[[Any, Any], Any], into: str | JsElement) -> None:
        root = window.document.querySelector(into) if isinstance(into, str) else into
        if not root:
            raise LookupError(f"The page has no element {into!r}")
        await self._document.import_view()
        page: Any = App(self._make_state, view)()
        page.mount(self, root)
        self._observers.append(page.refresh)

    def cancel_refresh(self) -> None:
        """Do nothing: if one view draws itself, the other observers still need the refresh."""

    def navigate(self, route: str, *, replace: bool = False) -> None:
        if self._settings.link:
            raise ValueError("With join(..., link=...) the page has its own routes: use its router")
        self._room.navigate(route, replace=replace)

    async def ask_name(self) -> bool:
        """See `wraft.web.Room`. Without the bar, only the dialogs are put into the page."""
        await self._document.attach(bar=self._has_bar)
        return await self._room.ask_name()

    async def confirm(self, question: str, yes: str = "") -> bool:
        """See `wraft.web.Room`, and `ask_name`."""
        await self._document.attach(bar=self._has_bar)
        return await self._room.confirm(question, yes)

    def invite(self) -> None:
        self._document.spawn(self._document.attach(bar=self._has_bar))
        self._room.invite()

    def open_menu(self) -> None:
        self._document.spawn(self._document.attach(bar=self._has_bar))
        self._room.open_menu()

    async def keep(self) -> None:
        presenter = self._tab.presenter
        if presenter is None:
            raise Stopped(self.error)
        if presenter.handover is None:
            raise ValueError("This room is devices-only. Create one with join(..., keepers=[...])")
        await presenter.handover.keep()

    # --- events ---------------------------------------------------------------------------------

    def _mount(self, room: FullRoom[Any], _root: JsElement) -> None:
        self._room = room
        room.observe_messages(self._on_message)
        if not self._shown.done():
            self._shown.set_result(None)

    def _on_message(self, sender: str, data: bytes) -> None:
        for receiver in list(self._receivers):
            receiver(sender, data)

    def _read_screen(self) -> bool:
        """Copy the bar's messages, and return whether they have changed."""
        before = self.saving, self.error
        if self._tab.presenter is not None:
            screen = self._tab.presenter.screen()
            self.saving = CONNECTING if screen.opening else screen.saving
            self.error = screen.error
        return before != (self.saving, self.error)

    def _poll(self) -> None:
        if not self._read_screen():
            return
        if self._shown.done():
            self._notify()
        elif self._messages.on_show is not None and self.error:
            self._messages.on_show(self.error)

    def _refresh(self) -> None:
        self._read_screen()
        self._notify()

    def _notify(self) -> None:
        for observer in list(self._observers):
            try:
                observer()
            except Exception as error:  # noqa: BLE001  (the page's code; the others must hear)
                self._room.report(error)

    def _on_hash_change(self, _event: Any) -> None:
        fragment = parse_fragment(str(location.hash))
        runner = self._tab.runner
        if runner is None or self._settings.link:
            return
        if fragment.key in {None, self.key}:  # Back can lead to an address without a key.
            runner.set_route(fragment.route if fragment.key else "/")
        else:
            noun = self._settings.noun
            self._messages.show(_("Reload the page to open this other {noun}.", noun=noun))

    def _on_page_show(self, event: Any) -> None:
        if event.persisted and self._tab.runner:  # from the cache: the member had left the cluster
            self._tab.runner.stop()


class _EmbeddedPage(NamedTuple):
    """A `wraft.web.app.Page` that draws nothing itself."""

    make_state: Callable[[], Any]
    mount: Callable[[FullRoom[Any], JsElement], None]
    refresh: Callable[[], None]
    options: PageOptions


class _EmbeddedDocument(Document):
    """The bar's regions in a shadow tree. There are no screens, as the shell does not own the page.

    Nothing is drawn before `attach`.
    """

    _host: Any = None
    _listening: Any = None

    @property
    def shows_dialogs(self) -> bool:
        return self._host is not None

    async def attach(self, *, bar: bool) -> None:
        """Put the regions at the end of the page.

        :param bar: False for the dialogs alone
        """
        await self.import_view()
        if self._host is not None:
            return
        regions: tuple[Region, ...] = "messages", "old-version", "bar"
        foot = _div("class", "foot" if bar else "foot dialogs-only")
        foot.append(*(_div("data-region", region) for region in regions))
        sheet = CSSStyleSheet.new()
        sheet.replaceSync("".join(map(_static, ("shell.css", "member.css", "guest.css"))))
        self._host = window.document.createElement("wraft-bar")
        tree = self._host.attachShadow(self.js_object(mode="open"))
        tree.adoptedStyleSheets = Array.of(sheet)
        tree.append(_div("id", "raft-shell", foot))
        run_js(_RESERVE_SPACE)(self._host, foot)
        window.document.body.append(self._host)
        for region in regions:
            self.draw(region)
        dismiss = await run_js("url => import(url)")(self.script_url(_static("dismiss.mjs")))
        if self._host.isConnected:
            self._listening = dismiss.closeOnEscapeOrTap(foot)

    def detach(self) -> None:
        """Take the regions out of the page."""
        if self._host is not None:
            self._host.remove()
        if self._listening is not None:
            self._listening.abort()

    def _find(self, region: Region) -> Any:
        return self._host and self._host.shadowRoot.querySelector(f'[data-region="{region}"]')

    async def import_view(self) -> None:
        """Load what shows views, as `boot.mjs` does for a site."""
        if "wraft_view" not in sys.modules:
            preact = self.script_url(_static("preact.mjs"))
            url = self.script_url(_static("view.mjs").replace("./preact.mjs", preact))
            sys.modules["wraft_view"] = await run_js("url => import(url)")(url)

    def script_url(self, script: str) -> str:
        """Return a URL from which the browser loads this script."""
        return self.object_url(script, "text/javascript")


def _div(attribute: str, value: str, *children: JsElement) -> JsElement:
    element = window.document.createElement("div")
    element.setAttribute(attribute, value)
    element.append(*children)
    return element


def _invitation_in_address() -> str | None:
    """Return the key in the page's address; None if that is not an invite link."""
    query = str(location.search)
    text = str(location.hash)
    repaired = repair_link(query, text)
    if repaired is None and query == LINK_QUERY:
        raise CannotJoin(_("This link is not complete: its end was cut off. Ask for it again."))
    fragment = parse_fragment(repaired or "")
    if fragment.key is not None and fragment.key in query.lower():  # There it reaches the server.
        window.history.replaceState(window.history.state, "", f"{LINK_QUERY}{repaired}")
    if fragment.view_key is not None:
        raise CannotJoin(_("This page cannot open a view-only link. Ask for an edit link."))
    return fragment.key


def _prepare_loop(document: _EmbeddedDocument, *, fast: bool) -> None:
    loop = asyncio.get_running_loop()
    if isinstance(loop, FastWebLoop):
        return
    if fast:
        install().use_ticker(Worker.new(document.script_url(_static("ticker.js"))), window.document)
    else:
        allow_late_timers(loop)


def _subscribe(callbacks: list[Any], callback: Any) -> Callable[[], None]:
    callbacks.append(callback)
    return lambda: callbacks.remove(callback) if callback in callbacks else None


def _static(name: str) -> str:
    return (resources.files("wraft.web") / "_static" / name).read_text(encoding="utf-8")
