"""Runs the member of a session in this window, from its journal to the app."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from wraft.core import Config, Node, RaftError, Status, StorageFailed
from wraft.core.journal.recovery import recover_from_survivor
from wraft.core.journal.startup import prepare_bootstrap
from wraft.storage.localstorage import free_space, lock_member
from wraft.web.administration.panel import AdministrationPanel, AfterStop, PageFunctions
from wraft.web.administration.panel_view import PanelView
from wraft.web.app import RefusalPage
from wraft.web.notices.always_there import keep_command
from wraft.web.notices.cloned_profile import clone_notice
from wraft.web.notices.connection import ConnectionProblems, authentication_notice
from wraft.web.notices.failed_writes import failed_write
from wraft.web.notices.versions import link_version_notice
from wraft.web.page.device import voter_priority
from wraft.web.page.page_urls import introducer_urls, other_links, own_link
from wraft.web.page.text import error_text
from wraft.web.page.window_name import identify_member
from wraft.web.presence.member_names import MemberNames
from wraft.web.presence.presence import Presence
from wraft.web.runtime.freezable_transport import FreezableTransport
from wraft.web.shell.internals import WindowInternals
from wraft.web.shell.invitation import Invitation
from wraft.web.shell.member_display import MemberDisplay
from wraft.web.shell.opening_screen import OpeningScreen
from wraft.web.shell.replaced_data_banner import ReplacedDataBanner
from wraft.web.shell.session_bookmark import SessionBookmark
from wraft.web.shell.status_bar import StatusBar
from wraft.web.shell.window_member import WindowMember
from wraft.web.storage.browser_storage import BrowserStorage
from wraft.web.storage.stored_sessions import clear_session
from wraft.web.storage.waiting_changes import WaitingChanges

if TYPE_CHECKING:
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.transport.webrtc.events import TransportEvent
    from wraft.web.app import Page
    from wraft.web.dom import JsElement, JsWindow
    from wraft.web.shell.services import Services
    from wraft.web.storage.storage_choice import MemberStorage, SessionStore


class MemberSession:
    """One member and its app.

    :param page: the app
    :param store: the session's data in this browser
    :param route: the route in the URL's fragment
    :param connect: makes the `BrowserTransport`
    """

    def __init__(
        self,
        services: Services,
        page: Page,
        key: str,
        store: SessionStore,
        route: str,
        *,
        window: JsWindow,
        connect: Callable[..., BrowserTransport],
    ) -> None:
        self.key = key
        self.route = route
        self._services = services
        self._page = page
        self._store = store
        self._window = window
        self._connect = connect
        self._node: Node[Any, Any]
        self._member: WindowMember
        self._panel: AdministrationPanel
        self._display: MemberDisplay | None = None  # while the member runs
        self._connection = ConnectionProblems()
        self._names = MemberNames(store.area, store.app, store.session)
        self._asked_to_keep = False
        self._bookmark = SessionBookmark(services, store, key)
        self._replaced_data = ReplacedDataBanner(services.document, store)
        self.transport: BrowserTransport | None = None
        self._storage: MemberStorage | None = None
        self._storage_loss: Exception | None = None
        self._stop = asyncio.Event()
        self._after_stop: AfterStop | None = None

    async def run(self, *, bootstrap: bool, entered: Callable[[], None]) -> bool:
        """Run the member until the page is closed or the user stops it.

        Raises the error that keeps the member from starting, or from what the user decided.

        :param entered: called when the member has started
        :returns: whether to start the member again at once
        """
        store = self._store
        member = identify_member(self._window, await store.find_member())
        lock = await lock_member(store.app, store.session, member)
        try:
            await self._run_member(member, bootstrap=bootstrap, entered=entered)
            if self._after_stop is not None:
                await self._finish(self._after_stop)
        finally:
            lock.release()
        return self._after_stop is not None

    async def _run_member(
        self, member: str, *, bootstrap: bool, entered: Callable[[], None]
    ) -> None:
        urls = introducer_urls(self._services.settings.introducer, self._services.address)
        transport = self.transport = self._connect(urls, self.key, on_event=self._on_event)
        priority = await voter_priority(self._window)
        self._make_member(member, transport, priority, bootstrap=bootstrap)
        async with self._node as node:
            entered()
            self._display = display = self._make_display(transport, is_new=bootstrap)
            self._stop_if_storage_lost()
            self._member.continue_changes()
            node.observe_status(self._on_status)
            node.observe_state(display.on_state)
            display.choose_screen()
            self._replaced_data.show_saved()
            try:
                await self._stop.wait()
            finally:
                display.close()
                self._display = None

    def _make_member(
        self, member: str, transport: BrowserTransport, priority: int, *, bootstrap: bool
    ) -> None:
        store, settings = self._store, self._services.settings
        storage = self._storage = store.open(member, on_lost=self._on_storage_lost)
        freezable = FreezableTransport(transport, time.monotonic)
        page = self._page
        node = self._node = Node(
            page.make_state(),
            node_id=member,
            storage=storage,
            transport=freezable,
            # All windows may share one busy machine, and a message costs them half a millisecond.
            # So messages that can wait do, for less time than between two drawings.
            config=Config(
                target_size=settings.target_size,
                voter_priority=priority,
                thrifty=True,
                thrifty_delay=0.025,
                # A window that opens alone shows the entries up to its stored commit index. It may
                # be killed, and a browser may drop what a page writes to disk while it closes.
                commit_save_delay=0.1,
            ),
            bootstrap=bootstrap,
            queue=WaitingChanges(store.area, store.app, store.session, self._on_change_not_stored),
            refusal=page.refusal if isinstance(page, RefusalPage) else lambda _command, _result: "",
            clock=freezable.clock,
        )
        internals = WindowInternals(
            node,
            freezable=freezable,
            transport=transport,
            storage=storage,
            durability=store.durability,
            stop=self._stop.set,
        )
        self._member = WindowMember(
            *(node, self.key, self.route, self._on_failed_write, internals),
            on_propose=self._on_propose,
            on_title=self._services.document.set_data_title,
            keeps_refused=isinstance(page, RefusalPage),
        )
        self._member.presence = Presence(
            node,
            self._services.document,
            store.area,
            call_later=asyncio.get_running_loop().call_later,
            clock=time.time,
            changed=self._on_people,
        ).people

    def _make_display(self, transport: BrowserTransport, *, is_new: bool) -> MemberDisplay:
        services, durability = self._services, self._store.durability
        settings, address, document = services.settings, services.address, services.document
        self._panel = panel = AdministrationPanel(
            self._node,
            PanelView(document),
            messages=services.messages,
            dialog=services.dialog,
            storage_manager=services.storage_manager,
            page=PageFunctions(
                clock=time.monotonic,
                spawn=services.spawn,
                call_later=asyncio.get_running_loop().call_later,
                redraw=self._redraw,
                restart=self._restart,
                request_persistence=services.request_persistence,
                local_space=self._local_space,
                with_names=self._names.put_into,
            ),
        )
        return MemberDisplay(
            services,
            self._page,
            self._member,
            transport=transport,
            panel=panel,
            connection=self._connection,
            opening_screen=OpeningScreen(document, settings.noun, time.monotonic),
            status_bar=StatusBar(document, panel, self._member.internals, durability),
            invitation=Invitation(
                document,
                own_link(address, self.key),
                other_links(address, settings.hosts, self.key),
                command=self._keep_command(),
                can_share=services.can_share,
                call_later=asyncio.get_running_loop().call_later,
            ),
            is_new=is_new,
            on_shown=self._bookmark.save,
        )

    def _keep_command(self) -> str:
        settings = self._services.settings
        urls = introducer_urls(settings.introducer, self._services.address)
        return keep_command(settings, self.key, urls)

    async def _finish(self, after_stop: AfterStop) -> None:
        """Carry out what the user decided, now that the member has stopped."""
        store = self._store
        if after_stop is AfterStop.RECOVER:
            member = self._node.node_id
            await recover_from_survivor(store.open(member), member, others_are_gone_for_ever=True)
        else:
            await clear_session(store.area, store.browser, store.app, store.session)
        if after_stop is AfterStop.START:
            member = identify_member(self._window, None)
            await prepare_bootstrap(store.open(member), member)

    # --- called by the shell --------------------------------------------------------------------

    def on_page_close(self) -> None:
        """The page is being closed: tell the other members at once."""
        if self._display is not None:
            self._member.presence.leave()
            self._node.admin.step_down()
        if self.transport is not None:
            self.transport.leave()
        if isinstance(self._storage, BrowserStorage):
            self._storage.stop()  # last, so that its mark is behind all records

    def stop(self) -> None:
        """Stop the member cleanly, so that `run` returns."""
        self._keep_title()
        self._stop.set()

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self.route = route
        if self._display is not None:
            self._member.route = route
            self._display.on_change()

    def on_panel_opened(self) -> None:
        """The user has opened the status panel."""
        if self._display is not None:
            self._display.on_panel_opened()

    def act(self, action: str, target: JsElement) -> None:
        """The user has clicked something that only a running member offers."""
        if action == "delete-replaced-data":
            self._replaced_data.delete()
        elif self._display is None:
            return
        elif action == "invite":
            self._display.invitation.open()
        elif action == "close-invite":
            self._display.invitation.close()
        else:
            self._panel.act(action, lambda name: str(getattr(target.dataset, name)))

    def poll(self) -> None:
        """Update what no event reports. Call it now and then."""
        if self._display is not None:
            self._display.poll()
            self._keep_title()

    def _keep_title(self) -> None:
        if self._display is not None and self._display.app_shown:
            self._bookmark.update_title()

    # --- called by the member and its parts -----------------------------------------------------

    def _on_status(self, status: Status) -> None:
        if status.replaced_by and self._after_stop is None:
            self._join_other_part()
        self._panel.on_status(status)
        if self._display is None:
            return
        if self._display.app_shown:
            self._display.on_change()
        else:
            # Not now: this may mount the app, and the node is in the middle of its work.
            asyncio.get_running_loop().call_soon(self._display.choose_screen)

    def _join_other_part(self) -> None:
        """Another part of the split session was chosen."""
        if self._replaced_data.save(self._node.state, self._page.make_state()):
            self._restart(AfterStop.REJOIN)
        # Otherwise the user decides when it is cleared, and can save a file before.

    def _on_event(self, event: TransportEvent) -> None:
        self._connection.on_event(event)
        warning = authentication_notice(event) or clone_notice(event) or link_version_notice(event)
        if warning:
            self._services.messages.show(warning)
        self._redraw()

    def _on_people(self) -> None:
        if self._display is not None:
            self._names.learn(self._member.people)
            self._display.on_state()

    def _on_propose(self) -> None:
        if self._display is not None:
            self._display.on_proposal()
        # Now there is something to keep, and the browser may ask the user about it.
        if not self._asked_to_keep:
            self._asked_to_keep = True
            self._services.request_persistence()

    def _on_failed_write(self, error: RaftError) -> None:
        if self._display is not None:
            self._display.on_state()
        if all(change.error is not error for change in self._member.changes):  # The app shows them.
            self._services.messages.show(failed_write(error))

    def _on_change_not_stored(self, error: Exception) -> None:
        self._services.messages.show(
            "This browser has no space for your latest changes. Keep this page open until they are "
            f"saved ({error_text(error)})."
        )

    def _on_storage_lost(self, error: Exception) -> None:
        """The browser deleted the journal. The member's promises are gone, so it must stop."""
        self._storage_loss = error
        if self._display is not None:
            self._stop_if_storage_lost()

    def _stop_if_storage_lost(self) -> None:
        if self._storage_loss is not None:
            self._node.halt(StorageFailed(str(self._storage_loss)))

    def _redraw(self) -> None:
        if self._display is not None:
            self._display.redraw_frame()

    def _restart(self, after_stop: AfterStop) -> None:
        self._after_stop = after_stop
        self._stop.set()

    def _local_space(self) -> int | None:
        store = self._store
        if not isinstance(self._storage, BrowserStorage):
            return None
        return free_space(store.area, store.app, store.session, self._storage.used)
