"""Runs the member of a cluster in this window, from its journal to the app."""

from __future__ import annotations

import asyncio
import re
import secrets
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import (
    Config,
    Node,
    StorageFailed,
    StorageInUse,
    is_keeper,
    name_of,
)
from wraft.core.journal.forced_recovery import force_new_cluster
from wraft.storage.localstorage import LocalStorage, free_space
from wraft.transport.common import (
    CombinedTransport,
    new_member_id,
)
from wraft.transport.common.cluster_key import Kind
from wraft.web.administration.new_link import NewLink, offer_new_link
from wraft.web.administration.panel import AdministrationPanel, AfterStop
from wraft.web.identity import Identity
from wraft.web.internals import Internals
from wraft.web.notices.connection import (
    ConnectionFailures,
    event_notice,
)
from wraft.web.page.urls import introducer_urls
from wraft.web.shell.invitation import Invitation
from wraft.web.shell.keeping import Keeping
from wraft.web.shell.member_display import MemberDisplay
from wraft.web.shell.old_versions import OldVersions
from wraft.web.shell.window_member import WindowMember
from wraft.web.storage.cluster_store import PendingChangeStore

if TYPE_CHECKING:
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.keeper.platform import Platform
    from wraft.transport.webrtc import TransportEvent
    from wraft.transport.webrtc.browser.transport import BrowserTransport
    from wraft.web.app import Page
    from wraft.web.document import Document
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
    :param platform: derives the view-only link; without it there is none
    """

    def __init__(
        self,
        document: Document,
        page: Page,
        store: ClusterStore,
        route: str,
        *,
        connect: Callable[..., BrowserTransport],
        connect_keepers: Callable[..., KeeperTransport],
        platform: Platform | None = None,
    ) -> None:
        self.route = route
        self.store = store
        self.display: MemberDisplay | None = None
        """Exists while the member runs."""
        self._document = document
        self._page = page
        self._connect = connect
        self._connect_keepers = connect_keepers
        self._platform = platform if getattr(page, "viewable", False) else None
        self._old_versions = OldVersions(document, store, page.make_state)
        self._storage_loss: Exception | None = None
        self._on_close: list[Callable[[], object]] = []
        self._stop = asyncio.Event()
        self._after_stop: Callable[[], Awaitable[None]] | None = None

    async def run(self, *, bootstrap: bool, entered: Callable[[], None]) -> bool:
        """Run the member until the page is closed or the user stops it.

        The caller must hold the cluster's lock. Raises any error that prevents the member from
        starting, or the user's decision from being carried out.

        :param entered: called when the member has started
        :returns: whether to restart a member immediately, with `ClusterStore.newest_key`
        """
        store = self.store
        await store.recover()
        self._old_versions.draw()  # also if the member cannot start
        member = identify_member(self._document.window, await store.find_member())
        await self._run_member(member, bootstrap=bootstrap, entered=entered)
        if self._after_stop is not None:
            await self._after_stop()
        return self._after_stop is not None

    async def _run_member(
        self, member: str, *, bootstrap: bool, entered: Callable[[], None]
    ) -> None:
        display = await self._assemble(member, bootstrap=bootstrap)
        async with display.node as node:
            if bootstrap and not node.status().voters:  # It has waited for this cluster before.
                node.admin.bootstrap()
            entered()
            self.display, display.room.route = display, self.route  # It may have changed meanwhile.
            self._stop_if_storage_lost()
            display.room.continue_changes()
            missing = getattr(self._page, "missing_items", None)
            rejoin = partial(self._restart, node, AfterStop.REJOIN)
            self._old_versions.watch(node, display.room, missing, rejoin)
            display.open(is_new=bootstrap)
            try:
                await self._stop.wait()
            finally:
                display.close()
                self.display = None

    async def _assemble(self, member: str, *, bootstrap: bool) -> MemberDisplay:
        """Make the node, and the parts below and above it."""
        document, page, store = self._document, self._page, self.store
        settings, connection = document.settings, ConnectionFailures()
        priority = await voter_priority(document.window)
        urls = introducer_urls(settings.introducer, document.address)
        transport = self._connect(urls, store.key, on_event=partial(self._on_event, connection))
        keepers = None
        if settings.keepers:  # For a devices-only cluster, they only relay.
            keepers = self._keepers_of(store.key, on_event=lambda _: document.redraw())
        storage = store.open(member, on_lost=self._on_storage_lost)
        parts = [one for one in (transport if document.has_webrtc() else None, keepers) if one]
        self._on_close = [one.leave for one in parts]
        if isinstance(storage, LocalStorage):
            self._on_close.append(storage.stop)  # last, so that its mark is behind all records
        node: Node[Any] = Node(
            page.make_state(),
            node_id=member,
            storage=storage,
            transport=parts[0] if len(parts) == 1 else CombinedTransport(*parts),
            # All windows may share one busy machine, and each message costs half a millisecond, so
            # non-urgent messages are delayed, by less than the interval between redraws.
            config=Config(
                target_size=document.settings.target_size,
                voter_priority=priority,
                thrifty_delay=0.025,
                # A window that opens alone shows the entries up to its stored commit index. It may
                # be killed, and a browser may drop what a page writes to disk while it closes.
                # Only that index protects an entry from a keeper that was rolled back.
                commit_save_delay=0 if store.kind is Kind.KEPT else 0.1,
            ),
            bootstrap=bootstrap,
            queue=PendingChangeStore(
                store, document.window.sessionStorage, self._on_fragile_changes
            ),
            keep_corrupt=lambda _: self._old_versions.keep_corrupt(node.contents),
            checks=getattr(page, "checks", None),  # Only `wraft web dev` gives it some.
        )
        internals = Internals(
            node,
            transport=transport,
            keepers=keepers,
            storage=storage,
            durability=store.durability,
            stop=self.stop,
        )
        keeps_refused = getattr(page, "keeps_refused", False)
        identity = Identity(store, is_creator=bootstrap)
        room = WindowMember(
            document,
            node,
            store,
            self.route,
            internals,
            identity=identity,
            keeps_refused=keeps_refused,
        )
        new_link = NewLink(
            document,
            store,
            node,
            room,
            presence=room.presence,
            keepers=keepers,
            keepers_of=self._keepers_of,
            restart=self._restart_after,
            adopt=self._old_versions.adopt,
        )
        panel = AdministrationPanel(
            document,
            node,
            restart=partial(self._restart, node),
            local_space=partial(self._local_space, storage),
            with_names=room.presence.names.put_into,
            keep_copy=lambda: self._old_versions.keep(room.salvage, "replaced"),
            on_removed=new_link.offer,
        )
        keeping = None
        if keepers is not None and store.kind is Kind.KEPT:
            keeping = Keeping(document, node, keepers, page.make_state())
        return MemberDisplay(
            document=document,
            page=page,
            store=store,
            node=node,
            room=room,
            transport=transport,
            keepers=keepers,
            connection=connection,
            panel=panel,
            invitation=Invitation(document, store.key, keeping, new_link, self._platform),
            new_link=new_link,
            keeping=keeping,
            old_versions=self._old_versions if settings.entry else None,
        )

    def _keepers_of(self, key: str, **options: object) -> KeeperTransport:
        urls = introducer_urls(self._document.settings.keepers, self._document.address)
        return self._connect_keepers(key, urls, **options)

    async def _finish(self, node: Node[Any], after_stop: AfterStop) -> None:
        """Carry out what the user decided, now that the member has stopped."""
        store = self.store
        if after_stop is AfterStop.FORCE_NEW_CLUSTER:
            member, status = node.node_id, node.status()
            forced = await force_new_cluster(
                store.open(member),
                member,
                others_are_lost=True,
                skip=(status.stuck_entry,) if status.stuck_entry else (),
            )
            if not (status.keepers or all(map(is_keeper, forced.gone))):  # a device was lost
                offer_new_link(store)
        else:
            await store.clear_member()

    # --- called by the shell --------------------------------------------------------------------

    def on_page_close(self) -> None:
        """The page is being closed: tell the other members immediately."""
        if self.display is not None:
            self.display.room.presence.people.leave()
            self.display.node.admin.step_down()
        for step in self._on_close:
            step()

    def abandon(self) -> None:
        """Another tab runs the member now: send and store nothing more."""
        for step in self._on_close:
            step()
        if self.display is not None:
            self.display.node.halt(StorageInUse("another tab has taken over"))

    def stop(self) -> None:
        """Stop the member cleanly, so that `run` returns."""
        self._stop.set()

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self.route = route
        if self.display is not None:
            self.display.room.route = route
            self._document.refresh_app()

    # --- called by the member and its parts -----------------------------------------------------

    def _on_event(self, connection: ConnectionFailures, event: TransportEvent) -> None:
        connection.on_event(event)
        if warning := event_notice(event):
            self._document.messages.show(warning)
        self._document.redraw()

    def _on_fragile_changes(self, exist: bool) -> None:  # noqa: FBT001  (a callback)
        self._document.messages.dismiss(_NO_SPACE)
        if exist:
            self._document.messages.show(_NO_SPACE)

    def _on_storage_lost(self, error: Exception) -> None:
        """The browser deleted the journal. The member's promises are gone, so it must stop."""
        self._storage_loss = error
        self._stop_if_storage_lost()

    def _stop_if_storage_lost(self) -> None:
        if self._storage_loss is not None and self.display is not None:
            self.display.node.halt(StorageFailed(str(self._storage_loss)))

    def _restart(self, node: Node[Any], after_stop: AfterStop) -> None:
        self._restart_after(partial(self._finish, node, after_stop))

    def _restart_after(self, work: Callable[[], Awaitable[None]]) -> None:
        self._after_stop = self._after_stop or work  # The first decision counts.
        self._stop.set()

    def _local_space(self, storage: MemberStorage) -> int | None:
        store = self.store
        if not isinstance(storage, LocalStorage):
            return None
        return free_space(store.area, store.app, store.name, storage.used)


def identify_member(window: Any, stored: str | None) -> str:
    """Return the id of this window's member: the stored one, or a new one with the window's name.

    The browser keeps `window.name` until the window is closed, even if it deletes the storage. A
    member that rejoins therefore has the lost one's name and replaces it (`core.types.name_of`).

    The window can also navigate to another origin, which has its own storage. The first origin's
    member is not lost in that case, so its name does not apply there. If another page has named
    the window, the id has no name.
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
