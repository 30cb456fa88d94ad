"""Runs the member of a cluster in this window, from its journal to the app."""

from __future__ import annotations

import asyncio
import re
import secrets
import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import (
    Config,
    Node,
    RaftError,
    Refused,
    Status,
    StorageFailed,
    StorageFull,
    Superseded,
    is_keeper,
    name_of,
    prepare_bootstrap,
)
from wraft.core.journal.forcing import force_new_cluster
from wraft.storage.localstorage import free_space, lock_member
from wraft.transport.common import (
    CombinedTransport,
    new_member_id,
)
from wraft.web.administration.new_link import NewLink, offer_new_link
from wraft.web.administration.panel import AdministrationPanel, AfterStop
from wraft.web.administration.peer_states import PeerStates
from wraft.web.notices.connection import (
    ConnectionProblems,
    event_notice,
)
from wraft.web.notices.errors import failed_write
from wraft.web.page.messages import error_text
from wraft.web.page.urls import introducer_urls
from wraft.web.presence.people import People
from wraft.web.presence.people_bar import PeopleBar
from wraft.web.presence.profile import Profile, load_profile, save_profile
from wraft.web.runtime.freezable_transport import FreezableTransport
from wraft.web.shell.invitation import Invitation
from wraft.web.shell.keeping import Keeping
from wraft.web.shell.member_display import MemberDisplay
from wraft.web.shell.old_versions import OldVersions, Reason
from wraft.web.shell.opening_screen import has_data
from wraft.web.shell.window_member import WindowInternals, WindowMember
from wraft.web.storage.browser_storage import BrowserStorage
from wraft.web.storage.cluster_store import (
    MAX_TITLE,
    MemberNames,
    WaitingChanges,
    clear_cluster,
)
from wraft.web.storage.data_file import encode_file

if TYPE_CHECKING:
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.keeper.platform import Platform
    from wraft.transport.webrtc import TransportEvent
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.app import Page
    from wraft.web.elements import JsElement
    from wraft.web.services import Services
    from wraft.web.storage.cluster_store import ClusterStore, MemberStorage

_WINDOW_NAME: Final = re.compile(r"raft-member (\S+) ([a-z0-9-]+)")
_NO_SPACE: Final = (
    "This browser has no space for your latest changes. Only this tab has them: do not close it "
    "until they are saved."
)


class MemberRunner:
    """One member and its app.

    :param page: the app
    :param store: the cluster's data in this browser
    :param route: the route in the URL's fragment
    :param connect: makes the `BrowserTransport`
    :param connect_keepers: makes the transport to the site's keepers, if it has any
    :param platform: derives the link to view; without it there is none
    """

    def __init__(
        self,
        services: Services,
        page: Page,
        store: ClusterStore,
        route: str,
        *,
        window: Any,
        connect: Callable[..., BrowserTransport],
        connect_keepers: Callable[..., KeeperTransport],
        platform: Platform | None = None,
    ) -> None:
        self.key = store.key
        self.route = route
        self._services = services
        self._page = page
        self._store = store
        self._window = window
        self._connect = connect
        self._connect_keepers = connect_keepers
        self._platform = platform if getattr(page, "viewable", False) else None
        self._keepers: KeeperTransport | None = None
        self._node: Node[Any, Any]
        self._member: WindowMember
        self._panel: AdministrationPanel
        self._new_link: NewLink
        self._people_bar: PeopleBar
        self._peer_states: PeerStates
        self._missing_items = getattr(page, "missing_items", None)
        self._display: MemberDisplay | None = None  # while the member runs
        self._connection = ConnectionProblems()
        self._names = MemberNames(store)
        self._asked_to_keep = False
        self._was_unreadable = False
        self._saved_title = ""
        self._refusal = ""  # the text of the last `Refused`
        self.old_versions = OldVersions(services, store)
        self.transport: BrowserTransport | None = None
        self._storage: MemberStorage | None = None
        self._storage_loss: Exception | None = None
        self._stop = asyncio.Event()
        self._after_stop: Callable[[], Awaitable[None]] | None = None

    async def run(self, *, bootstrap: bool, entered: Callable[[], None]) -> bool:
        """Run the member until the page is closed or the user stops it.

        Raises the error that keeps the member from starting, or from what the user decided.

        :param entered: called when the member has started
        :returns: whether to start a member again at once, with `ClusterStore.newest_key`
        """
        store = self._store
        self.old_versions.draw()  # also if the member cannot start
        member = identify_member(self._window, await store.find_member())
        lock = await lock_member(store.app, store.name, member)
        try:
            await self._run_member(member, bootstrap=bootstrap, entered=entered)
            if self._after_stop is not None:
                await self._after_stop()
        finally:
            lock.release()
        return self._after_stop is not None

    async def _run_member(
        self, member: str, *, bootstrap: bool, entered: Callable[[], None]
    ) -> None:
        settings, address = self._services.settings, self._services.address
        urls = introducer_urls(settings.introducer, address)
        transport = self.transport = self._connect(urls, self.key, on_event=self._on_event)
        if settings.keepers and settings.may_keep:
            self._keepers = self._keepers_of(self.key, on_event=lambda _: self._redraw())
        priority = await voter_priority(self._window)
        self._make_member(member, transport, priority, bootstrap=bootstrap)
        async with self._node as node:
            if bootstrap and not node.status().voters:  # It has waited for this cluster before.
                node.admin.bootstrap()
            entered()
            self._display = display = self._make_display(transport, is_new=bootstrap)
            self._stop_if_storage_lost()
            self._member.continue_changes()
            node.observe_status(self._on_status)
            node.observe_state(display.on_state)
            self._new_link.on_status(node.status())
            display.choose_screen()
            self._services.document.show_part("add-old", shown=self._missing_items is not None)
            try:
                await self._stop.wait()
            finally:
                self._new_link.close()
                display.close()
                self._display = None

    def _keepers_of(self, key: str, **options: object) -> KeeperTransport:
        urls = introducer_urls(self._services.settings.keepers, self._services.address)
        return self._connect_keepers(key, urls, **options)

    def _make_member(
        self, member: str, transport: BrowserTransport, priority: int, *, bootstrap: bool
    ) -> None:
        store, services = self._store, self._services
        storage = self._storage = store.open(member, on_lost=self._on_storage_lost)
        both = transport if self._keepers is None else CombinedTransport(transport, self._keepers)
        freezable = FreezableTransport(both, time.monotonic)
        page = self._page
        node = self._node = Node(
            page.make_state(),
            node_id=member,
            storage=storage,
            transport=freezable,
            # All windows may share one busy machine, and a message costs them half a millisecond.
            # So messages that can wait do, for less time than between two drawings.
            config=Config(
                target_size=services.settings.target_size,
                voter_priority=priority,
                thrifty_delay=0.025,
                # A window that opens alone shows the entries up to its stored commit index. It may
                # be killed, and a browser may drop what a page writes to disk while it closes.
                commit_save_delay=0.1,
            ),
            bootstrap=bootstrap,
            queue=WaitingChanges(store, services.tab_area, self._on_fragile_changes),
            clock=freezable.clock,
            keep_corrupt=lambda _: self._keep_corrupt(),
            checks=getattr(page, "checks", None),  # Only `wraft web dev` gives it some.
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
            on_title=services.document.set_data_title,
            on_refresh=self._refresh,
            on_error=self._on_app_error,
            ask_name=lambda: self._people_bar.ask_name(),  # noqa: PLW0108  (it is made below)
            confirm=services.dialog.confirm,
            known_name=self._names.get,
            keeps_refused=getattr(page, "keeps_refused", False),
        )
        people = self._member.presence = People(
            load_profile(store.area),
            send=node.send_message,
            call_later=services.call_later,
            clock=time.time,
            changed=self._on_people,
        )
        self._people_bar = PeopleBar(services.document, people, self._on_profile)
        node.observe_messages(people.on_message)
        node.observe_status(people.on_status)

    def _make_display(self, transport: BrowserTransport, *, is_new: bool) -> MemberDisplay:
        self._peer_states = PeerStates(
            self._node.admin,
            self._page.make_state,
            spawn=self._services.spawn,
            changed=self._on_peer_state,
        )
        self._new_link = NewLink(
            self._services,
            self._store,
            self._node,
            self._member,
            keepers=self._keepers,
            keepers_of=self._keepers_of,
            lock=lambda name: lock_member(self._store.app, name, name),
            restart=self._restart_after,
            redraw=self._redraw,
        )
        self._panel = AdministrationPanel(
            self._node,
            self._services,
            redraw=self._redraw,
            restart=self._restart,
            local_space=self._local_space,
            with_names=self._names.put_into,
            keep_copy=lambda: self._keep_state("replaced"),
            on_removed=self._new_link.offer,
        )
        keeping = None
        if self._keepers is not None:
            keeping = Keeping(self._services, self._node, self._keepers, self._redraw)
        return MemberDisplay(
            self._services,
            self._page,
            self._member,
            transport=transport,
            panel=self._panel,
            connection=self._connection,
            invitation=Invitation(self._services, self.key, self._platform),
            keeping=keeping,
            new_link=self._new_link,
            is_new=is_new,
            on_shown=self._on_shown,
        )

    async def _finish(self, after_stop: AfterStop) -> None:
        """Carry out what the user decided, now that the member has stopped."""
        store = self._store
        if after_stop is AfterStop.FORCE_NEW_CLUSTER:
            member, stuck = self._node.node_id, self._node.status().stuck_entry
            forced = await force_new_cluster(
                store.open(member),
                member,
                others_are_gone_for_ever=True,
                skip=(stuck,) if stuck else (),
            )
            if not all(map(is_keeper, forced.gone)):
                offer_new_link(store)
        else:
            await clear_cluster(store.area, store.browser, store.app, store.name)
        if after_stop is AfterStop.START:
            member = identify_member(self._window, None)
            await prepare_bootstrap(store.open(member), member)

    # --- called by the shell --------------------------------------------------------------------

    def sentences(self) -> tuple[str, str] | None:
        """See `MemberDisplay.sentences`; None if the member does not run."""
        return None if self._display is None else self._display.sentences()

    async def keep(self) -> None:
        """Store a copy at the keepers, as the dialog "Invite" can. See `KeeperTransport.keep`."""
        if self._keepers is None:
            raise ValueError("There are no keepers: name them in join(..., keepers=[...])")
        await self._keepers.keep(self._node.admin)

    def on_page_close(self) -> None:
        """The page is being closed: tell the other members at once."""
        if self._display is not None:
            self._member.presence.leave()
            self._node.admin.step_down()
        for transport in self.transport, self._keepers:
            if transport is not None:
                transport.leave()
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
        if self.old_versions.act(action):
            return
        if self._display is None or self._new_link.act(action):
            return
        if action == "add-old-version":
            self._add_old_version()
        elif action == "save-file":
            self._save_file()
        elif action == "invite":
            self._display.open_invitation()
        elif action in {"link-to-edit", "link-to-view"}:
            self._display.invitation.choose(to_view=action == "link-to-view")
        elif action == "close-invite":
            self._display.invitation.close()
        elif not (self._display.keeping and self._display.keeping.act(action)):
            self._panel.act(action, lambda name: str(getattr(target.dataset, name)))

    def _keep_state(self, reason: Reason) -> bool:
        return self.old_versions.keep(self._node.state, self._page.make_state(), reason)

    def _keep_corrupt(self) -> None:
        if not self._keep_state("corrupt"):
            raise StorageFull("this browser has no space for it")

    def _add_old_version(self) -> None:
        missing, member = self._missing_items, self._member
        if missing is None or not has_data(member.status):  # All items would seem to be missing.
            self._services.messages.show("Wait until this device has joined again.", "note")
            return
        self.old_versions.ask_to_add(
            self._page.make_state(),
            lambda old: missing(member.optimistic_state, old),
            member.propose,
        )

    def _save_file(self) -> None:
        """Save what the user sees: also changes that wait, perhaps because the storage is full."""
        try:
            text = encode_file(self._store.app, self._member.optimistic_state)
        except Exception as error:  # noqa: BLE001  (the app's code)
            self._services.messages.show(f"The file could not be made: {error_text(error)}.")
        else:
            self._services.document.download(text)

    def poll(self) -> None:
        """Update what no event reports. Call it now and then."""
        if self._display is not None:
            self._new_link.poll()
            self._display.poll()
            self._peer_states.poll(
                self._node.status(),
                is_newcomer=not self._display.has_own_data,
            )
            self._keep_title()

    # --- the bookmark ---------------------------------------------------------------------------

    def _on_shown(self) -> None:
        """Save that the cluster is used now. It keeps the title that it had before."""
        known = self._store.find_bookmark()
        self._save_bookmark(self._services.settings.title if known is None else known.title)

    def _keep_title(self) -> None:
        """Save the title of the page, if the app has changed it."""
        if self._display is not None and self._display.app_shown:
            title = self._services.document.title[:MAX_TITLE]
            if title != self._saved_title:
                self._save_bookmark(title)

    def _save_bookmark(self, title: str) -> None:
        self._saved_title = title
        try:
            self._store.save_bookmark(time.time(), title)
        except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
            if self._store.find_bookmark() is None:  # Otherwise only its title or time is old.
                self._services.messages.show(
                    f"This browser cannot remember this {self._services.settings.noun}. Keep the "
                    "link: only it leads back here.",
                    "note",
                )

    # --- called by the member and its parts -----------------------------------------------------

    def _on_status(self, status: Status) -> None:
        # The journal of a clone never starts again. If its state cannot be kept, the user decides.
        is_clone = status.problem == str(Superseded())
        if is_clone and self._after_stop is None and self._keep_state("cloned"):
            self._restart(AfterStop.REJOIN)
        # A snapshot that cannot be read has replaced the journal. Only the memory has the state.
        is_unreadable = status.state_problem is not None and not status.applied_index
        if is_unreadable and not self._was_unreadable:
            self._keep_state("unreadable")
        self._was_unreadable = is_unreadable
        self._new_link.on_status(status)
        self._panel.on_status(status)
        if self._display is not None:
            self._display.on_status()

    def _on_peer_state(self) -> None:
        if self._display is not None:
            if not self._display.has_own_data:
                self._member.borrowed = self._peer_states.borrowed
            self._display.choose_screen()

    def _on_event(self, event: TransportEvent) -> None:
        self._connection.on_event(event)
        if warning := event_notice(event):
            self._services.messages.show(warning)
        self._redraw()

    def _on_profile(self, profile: Profile) -> None:
        save_profile(self._store.area, profile)
        self._member.presence.set_profile(profile)
        self._on_people()

    def _on_people(self) -> None:
        self._people_bar.draw()
        if self._display is not None:
            self._names.learn(self._member.people)
            self._display.on_state()

    def _on_propose(self) -> None:
        self._services.messages.dismiss(self._refusal)  # The user has read it.
        if self._display is not None:
            self._display.on_proposal()
        # Now there is something to keep, and the browser may ask the user about it.
        if not self._asked_to_keep:
            self._asked_to_keep = True
            self._services.request_persistence()

    def _on_failed_write(self, error: RaftError) -> None:
        self._refresh()
        if all(change.error is not error for change in self._member.changes):  # The app shows them.
            if isinstance(error, Refused):
                self._refusal = str(error) or "This is not possible now."
                self._services.messages.show(self._refusal, "note")
            else:
                self._services.messages.show(failed_write(error))

    def _on_fragile_changes(self, exist: bool) -> None:  # noqa: FBT001  (a callback)
        self._services.messages.dismiss(_NO_SPACE)
        if exist:
            self._services.messages.show(_NO_SPACE)

    def _on_storage_lost(self, error: Exception) -> None:
        """The browser deleted the journal. The member's promises are gone, so it must stop."""
        self._storage_loss = error
        if self._display is not None:
            self._stop_if_storage_lost()

    def _stop_if_storage_lost(self) -> None:
        if self._storage_loss is not None:
            self._node.halt(StorageFailed(str(self._storage_loss)))

    def _refresh(self) -> None:
        if self._display is not None:
            self._display.on_state()

    def _on_app_error(self, error: Exception) -> None:
        if self._display is not None:
            self._display.on_app_error(error)

    def _redraw(self) -> None:
        if self._display is not None:
            self._display.redraw_frame()

    def _restart(self, after_stop: AfterStop) -> None:
        self._restart_after(partial(self._finish, after_stop))

    def _restart_after(self, work: Callable[[], Awaitable[None]]) -> None:
        self._after_stop = work
        self._stop.set()

    def _local_space(self) -> int | None:
        store = self._store
        if not isinstance(self._storage, BrowserStorage):
            return None
        return free_space(store.area, store.app, store.name, self._storage.used)


def identify_member(window: Any, stored: str | None) -> str:
    """Return the id of this window's member: the stored one, or a new one with the window's name.

    The browser keeps `window.name` until the window is closed, whatever it deletes. So a member
    that joins again has the name of the lost one, and takes its place (`wraft.core.types.name_of`).

    The window can also go to another origin, where it has another storage. The member of the first
    one is not lost then, so its name does not count there. If another page has named the window,
    the id has no name.
    """
    known = _WINDOW_NAME.fullmatch(str(window.name))
    if window.name and known is None:
        return stored or new_member_id()
    origin = str(window.origin)
    name = known[2] if known and known[1] == origin else secrets.token_hex(4)
    member = stored or new_member_id(name)
    if name := name_of(member):
        window.name = f"raft-member {origin} {name}"
    return member


async def voter_priority(window: Any) -> int:
    """Return `wraft.core.Config.voter_priority`: 1, or 0 for a phone on battery.

    A phone's browser stops the page as soon as another app is open. A browser that does not say
    whether the phone is being charged counts as on battery.
    """
    navigator = window.navigator
    if "Mobi" not in str(navigator.userAgent):  # as MDN recommends, in "Browser detection"
        return 1
    try:
        return 1 if (await navigator.getBattery()).charging else 0
    except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
        return 0
