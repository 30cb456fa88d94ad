"""The host of a built page: opens what the address asks for, and handles the page's events."""

from __future__ import annotations

import asyncio
import importlib
import logging
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import msgspec
from js import history, location, window

from wraft.core import InvalidConfig, StorageError
from wraft.storage.indexeddb import this_browser
from wraft.storage.localstorage import local_area
from wraft.transport.common import JsonDecoder
from wraft.transport.common.cluster_key import LINK_QUERY
from wraft.web._i18n import _
from wraft.web._i18n.language import Language, use
from wraft.web._shell.hosts.parent_page import Instruction, ParentPage
from wraft.web._shell.hosts.tab import Ending, Tab, last_used
from wraft.web._shell.model.consent import claim_person
from wraft.web._shell.model.link_rotation import choose_kind
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.page.urls import (
    OVERVIEW,
    THREE_WINDOWS,
    find_owner_secret,
    find_personal_secret,
    format_fragment,
    parse_fragment,
    repair_link,
)
from wraft.web._shell.runtime.pyodide_event_loop import install
from wraft.web._shell.storage.catalogue import delete_cluster, last_bookmark
from wraft.web._shell.storage.durable_area import DurableArea
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.errors import error_screen, moved_screen, stopped_screen
from wraft.web._shell.ui.overview import Overview
from wraft.web.app import Page


def start(settings: str, ticker: Any, screens: Any, language: str = "") -> None:
    """Start the shell. `boot.mjs` calls this.

    :param settings: the JSON of the page and of the site together
    :param ticker: the worker that runs `ticker.js`
    :param screens: see `Document`
    :param language: the JSON of the page's `Language`; "" if the app declares none
    """
    logging.basicConfig(level=logging.WARNING, format="%(name)s: %(message)s")
    loop = install()
    if language:
        use(JsonDecoder(Language).decode(language))
    try:
        known = JsonDecoder(Settings).decode(settings)
    except msgspec.DecodeError as error:
        screens.showError(*error_screen(InvalidConfig(str(error)), ""))
        return
    loop.use_ticker(ticker, window.document, is_framed=_is_framed())
    AppHost(Document(known, window, screens)).begin()


class AppHost:
    """Decides which screen is shown, and follows the page's address."""

    def __init__(self, document: Document) -> None:
        self._settings = document.settings
        self._document = document
        self._messages = document.messages
        self._tab = Tab(document)

    def begin(self) -> None:
        """Listen to the page's events, then show what the URL asks for."""
        self._tab.listeners.add(window, "hashchange", self._on_hash_change)
        self._tab.listeners.add(window, "pageshow", self._on_page_show)
        self._document.draw("messages")
        self._tab.open()
        self._document.spawn(self._begin())

    async def _begin(self) -> None:
        await DurableArea(local_area(), this_browser()).restore_all()
        if self._settings.parent_page and _is_framed():
            instruction = await ParentPage(self._document, self._tab).connect()
            fragment = str(location.hash)
            if self._settings.is_demo or not fragment or fragment.startswith("#/"):
                await self._open_for_parent(instruction)
            else:
                await self._open_address()
        elif self._settings.is_demo:
            location.replace("..")
        else:
            await self._open_address()

    async def _open_for_parent(self, instruction: Instruction) -> None:
        """Open the cluster that the three windows share."""
        known = instruction.key
        if not (known or instruction.is_new):
            last = last_bookmark(local_area(), self._settings.name)
            known = last.key if last else ""
        key = known or self._settings.new_key()
        if self._settings.is_demo:  # It has no overview in which to delete its earlier clusters.
            for old in self._tab.store(key).others():
                with suppress(StorageError):  # Another tab still shows it.
                    async with old.lock():
                        await delete_cluster(old.area, old.browser, old.app, old.name)
        _set_address(f"#{instruction.route}")
        await self._enter(key, bootstrap=not known)

    async def _open_address(self) -> None:
        text = repair_link(str(location.search), str(location.hash))
        if text is None:
            self._messages.show(
                _(
                    "This link is not complete: its end was cut off. Copy the whole link and paste "
                    "it here, or ask for it again."
                )
            )
            await self._show_overview()
            return
        secret = find_owner_secret(f"{location.search}{location.hash}")
        if secret is not None and (key := parse_fragment(text).key):
            Ownership(self._tab.store(key)).claim(secret)
            text = format_fragment(key, "/")
        secret = find_personal_secret(f"{location.search}{location.hash}")
        if secret is not None and (key := parse_fragment(text).key):
            claim_person(self._tab.store(key), secret)
            text = format_fragment(key, "/")
        fragment = parse_fragment(text)
        if text != location.hash:  # People copy the address to invite others.
            _set_address(LINK_QUERY + text)
        if fragment.key is not None:
            _set_address(_with_query(text))
            await self._run(fragment.key, fragment.route, bootstrap=False)
        elif fragment.view_key is not None:
            _set_address(_with_query(text))
            await self._tab.view(_load(self._settings.entry), fragment.view_key, fragment.route)
        elif fragment.overview:
            await self._show_overview()
        elif text == f"#{THREE_WINDOWS}" and last_bookmark(local_area(), self._settings.name):
            self._messages.show(_("Choose what to open in three windows."), "note")
            await self._show_overview(done=self._offer_windows)
        elif fragment.new is not None:
            key = self._settings.new_key(fragment.new)
            choose_kind(self._tab.store(key))
            done = self._offer_windows if text == f"#{THREE_WINDOWS}" else lambda: None
            await self._enter(key, bootstrap=True, is_visit=True, done=done)
        else:
            await self._open_last()

    def _offer_windows(self) -> None:
        def offer() -> None:
            if (presenter := self._tab.presenter) is not None:
                presenter.invitation.offer_windows()

        asyncio.get_running_loop().call_soon(offer)  # The member has started, but is not shown yet.

    async def _open_last(self) -> None:
        """Open what was used last, or something new in a new browser. `last_view.js` agrees."""
        async with last_used(self._settings.name) as (last, release):
            if last is None or (last.used and last.is_chosen):
                key = last.key if last else self._settings.new_key()
                await self._enter(key, bootstrap=last is None, done=release)
            else:  # It may be a stranger's, who has talked the user into one tap.
                await self._show_overview()

    async def _show_overview(self, *, done: Callable[[], None] = lambda: None) -> None:
        """Show what this browser stores.

        :param done: called when the member of the chosen cluster runs
        """
        await Overview(
            self._document,
            local_area(),
            this_browser(),
            enter=lambda key, new: self._document.spawn(self._enter(key, bootstrap=new, done=done)),
            make_state=lambda: _load(self._settings.entry).make_state(),
        ).show()

    # --- clusters -------------------------------------------------------------------------------

    async def _enter(
        self,
        key: str,
        *,
        bootstrap: bool,
        is_visit: bool = False,
        done: Callable[[], None] = lambda: None,
    ) -> None:
        """Open what the address does not name, and put its key into the address.

        :param is_visit: the address asks for it, which need not be the user's wish
        :param done: called when its member runs
        """
        self._messages.clear()
        route = parse_fragment(str(location.hash)).route

        def entered() -> None:
            # Not earlier: after an error, "try again" must not lead into the same one.
            fragment = _with_query(format_fragment(key, route))
            if self._document.screen == "overview":
                # With another query, "back" would cause no `hashchange`.
                _set_address(_with_query(f"#{OVERVIEW}"))
                history.pushState(None, "", fragment)
            else:
                _set_address(fragment)
            if (store := self._tab.store(key)).find_bookmark() or bootstrap:  # It has data.
                store.note_use(is_chosen=True, used=0 if is_visit else time.time())
            done()

        await self._run(key, route, bootstrap=bootstrap, entered=entered)

    async def _run(
        self, key: str, route: str, *, bootstrap: bool, entered: Callable[[], None] = lambda: None
    ) -> None:
        """Run a member of the cluster until the page is closed or the user stops the member."""
        page = _load(self._settings.entry)
        # A tab that the browser restores or reloads in the background must not stop the one in use.
        take_over = not self._document.is_hidden()
        ending = await self._tab.run(
            page, key, route, bootstrap=bootstrap, entered=entered, take_over=take_over
        )
        if ending is Ending.RESTART:
            if (newest := self._tab.store(key).newest_key()) != key:
                route = parse_fragment(str(location.hash)).route
                _set_address(_with_query(format_fragment(newest, route)))
            location.reload()
        elif parse_fragment(str(location.hash)).overview:
            self._tab.other_tabs.close()
            self._document.remove_app()
            await self._show_overview()
        elif ending is Ending.MOVED:
            self._messages.clear()
            self._document.show_error(moved_screen(self._settings.noun))
        else:
            self._document.show_error(stopped_screen())

    # --- events ---------------------------------------------------------------------------------

    def _on_hash_change(self, _event: Any) -> None:
        text = str(location.hash)
        fragment = parse_fragment(text)
        runner = self._tab.runner
        viewer = self._tab.viewer
        if find_owner_secret(text) is not None or find_personal_secret(text) is not None:
            location.reload()
        elif viewer is not None and (fragment.view_key == viewer.key or text.startswith("#/")):
            _set_address(format_fragment(str(viewer.key), fragment.route))
            viewer.set_route(fragment.route)
        elif runner is None or fragment.view_key or fragment.key not in {None, runner.store.key}:
            location.reload()
        elif fragment.key is not None:
            runner.set_route(fragment.route)
        elif fragment.overview and not self._settings.is_demo:
            runner.stop()  # then `_run` shows the overview, without another start of Python
        elif fragment.invalid:
            _set_address(format_fragment(runner.store.key, runner.route))
            self._messages.show(_("This app has no page with the address that you typed."), "note")
        elif text.startswith("#/") or str(location.href).endswith("#"):
            # The user or an app's link gave a route without the key. Replace this entry of the
            # history, so that neither "back" nor a reload leaves the cluster.
            _set_address(format_fragment(runner.store.key, fragment.route))
            runner.set_route(fragment.route)
        else:
            location.reload()

    def _on_page_show(self, event: Any) -> None:
        if event.persisted:  # restored from the back/forward cache, after its member had left
            location.reload()


def _is_framed() -> bool:
    return bool(window.parent != window)


def _set_address(address: str) -> None:
    """Change the current history entry, whose state belongs to `dismiss.mjs`."""
    history.replaceState(history.state, "", address)


def _with_query(fragment: str) -> str:
    """Return the address to show. People also share it instead of the invite link."""
    return (str(location.search) or LINK_QUERY) + fragment


def _load(entry: str) -> Page:
    """Make the app's page from "module:name"."""
    module, _colon, name = entry.partition(":")
    page: Page = getattr(importlib.import_module(module), name)()
    return page
