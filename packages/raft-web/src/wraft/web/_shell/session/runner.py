"""Runs the member of a cluster in this window, from its journal to the app."""

from __future__ import annotations

import asyncio
import re
import secrets
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from wraft.core import Config, Environment, Node, name_of
from wraft.core.errors import StorageFailed, StorageInUse, Superseded
from wraft.core.host import Advice
from wraft.core.unstable import releases_of
from wraft.storage.localstorage import LocalStorage
from wraft.transport.common import CombinedTransport, Kind, new_node_id
from wraft.web._i18n import _
from wraft.web._shell.model.earlier_versions import EarlierVersions
from wraft.web._shell.model.identity import Identity
from wraft.web._shell.session.network import Network
from wraft.web._shell.session.presenter import Presenter
from wraft.web._shell.session.room import MemberRoom
from wraft.web._shell.storage.cluster_store import Evict
from wraft.web._shell.storage.pending_changes import PendingChangeStore
from wraft.web._shell.ui.errors import NO_SPACE
from wraft.web._shell.ui.version_dialogs import VersionDialogs
from wraft.web.internals import Internals

if TYPE_CHECKING:
    from wraft.transport.keeper import KeeperTransport, Platform
    from wraft.transport.webrtc.browser import BrowserTransport
    from wraft.web._shell.storage.cluster_store import ClusterStore
    from wraft.web._shell.ui.document import Document
    from wraft.web.app import Page

_WINDOW_NAME: Final = re.compile(r"raft-member (\S+) ([a-z0-9-]+)")
_YIELD_DELAY: Final = 1.0
"""Seconds before stopping for a newer incarnation. A tab that thaws may hear of one from a peer
before it learns that another tab has taken over, and must not mistake that tab for a clone."""

_DRAFT_SETTINGS: Final[dict[str, Any]] = {"snapshot_entries": 1, "trailing_entries": 0}
"""A draft's window may reload with other commands at any time, so none may be left to replay."""


class MemberRunner:
    """One member and its app.

    :param page: the app
    :param store: the cluster's data in this browser
    :param route: the route in the URL's fragment
    :param connect: makes the `BrowserTransport`
    :param connect_keepers: makes the transport to the site's keepers, if it has any
    :param platform: derives the view-only link; without it there is none
    :param site_clock: see `Environment.reference_clock`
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
        evict: Evict,
        platform: Platform | None = None,
        site_clock: Callable[[], Awaitable[float | None]] | None = None,
    ) -> None:
        self.route = route
        self.store = store
        self.presenter: Presenter | None = None
        """Exists while the member runs."""
        self._document = document
        self._page = page
        self._connect = partial(Network, document, store.key, connect, connect_keepers)
        self._platform = platform if page.options.viewable else None
        self._evict = evict
        self._site_clock = site_clock
        missing = page.options.missing_items
        draw = partial(document.draw, "old-version")
        self._earlier_versions = EarlierVersions(document, store, page.make_state, missing, draw)
        self._version_dialogs = VersionDialogs(document, self._earlier_versions)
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
        await self.store.recover()
        with self._logging_submitted():
            restarts = await self._run(bootstrap=bootstrap, entered=entered)
        await self.store.area.sync()  # The page may reload now.
        return restarts

    @contextmanager
    def _logging_submitted(self) -> Iterator[None]:
        """Log the forms that `last_view.js` stores, and their removal once they are changes."""
        store = self.store
        window = self._document.window
        for item in store.submitted():
            store.area.note_change(item)
        window.onSubmittedItem = listener = store.browser.proxy(store.area.note_change)
        try:
            yield
        finally:
            window.onSubmittedItem = None
            listener.destroy()

    async def _run(self, *, bootstrap: bool, entered: Callable[[], None]) -> bool:
        store = self.store
        self._version_dialogs.draw()  # also if the member cannot start
        member = identify_member(self._document.window, await store.find_member())
        presenter = await self._assemble(member, bootstrap=bootstrap)
        try:
            async with presenter.node as node:
                if bootstrap and not node.status().voters:  # It has waited for this cluster.
                    node.admin.bootstrap()
                entered()
                self.presenter = presenter
                presenter.room.route = self.route  # It may have changed meanwhile.
                self._stop_if_storage_lost()
                presenter.open(is_new=bootstrap)
                try:
                    await self._stop.wait()
                    presenter.room.enqueue_held()  # Not after `abandon`, which stores nothing.
                finally:
                    presenter.close()
                    self.presenter = None
        except (
            Superseded
        ):  # The page ended before `EarlierVersions.watch` could finish the same steps.
            contents = await store.salvage(self._page.make_state(), None)
            if contents is None or not self._earlier_versions.keep(lambda: contents, "cloned"):
                raise
            entered()
            self._restart_after(store.clear_member)
        if self._after_stop is not None:
            await self._after_stop()
        return self._after_stop is not None

    async def _assemble(self, member: str, *, bootstrap: bool) -> Presenter:
        """Make the node, and the parts below and above it."""
        document = self._document
        page = self._page
        store = self.store
        priority = await voter_priority(document.window)
        identity = Identity(store)
        if bootstrap:
            await identity.ownership.create()
        network = self._connect()
        transport = network.direct
        keepers = network.keepers
        storage = store.open(member, on_lost=self._on_storage_lost)
        parts = [part for part in (transport if document.has_webrtc() else None, keepers) if part]
        for part in parts:
            part.schedule_yield = partial(asyncio.get_running_loop().call_later, _YIELD_DELAY)
        self._on_close = [part.leave for part in parts]
        if isinstance(storage, LocalStorage):
            self._on_close.append(storage.stop)  # last, so that its mark is behind all records
        state = page.make_state()
        queue = PendingChangeStore(store, document.window.sessionStorage, self._on_fragile_changes)
        queue.log_all()
        node: Node[Any] = Node(
            state,
            node_id=member,
            storage=storage,
            transport=parts[0] if len(parts) == 1 else CombinedTransport(*parts),
            # All windows may share one busy machine, and each message costs half a millisecond, so
            # non-urgent messages are delayed, by less than the interval between redraws.
            config=Config(
                target_size=document.settings.target_size,
                voter_priority=priority,
                switch_immediately=True,  # No operator can update pages in turn.
                thrifty_delay=0.025,
                # A window that opens alone shows the entries up to its stored commit index. It may
                # be killed, and a browser may drop what a page writes to disk while it closes.
                # Only that index protects an entry from a keeper that was rolled back.
                commit_save_delay=0 if store.kind is Kind.KEPT else 0.1,
                **(_DRAFT_SETTINGS if releases_of(type(state)).is_draft else {}),
            ),
            bootstrap=bootstrap,
            queue=queue,
            keep_corrupt=lambda _: self._earlier_versions.keep_corrupt(node.host.contents),
            snapshot_on_exit=False,  # A page gets no time for it.
            environment=Environment(
                reference_clock=self._site_clock,
                checks=page.options.checks,
                advice=Advice(closed="it continues under a new link"),
            ),
        )
        node.host.is_owner = identity.ownership.is_owner_in
        internals = Internals(
            node,
            transport=transport,
            keepers=keepers,
            storage=storage,
            durability=store.durability,
            stop=self.stop,
        )
        room = MemberRoom(
            document,
            node,
            store,
            self.route,
            internals,
            identity=identity,
            keeps_refused=page.options.keeps_refused,
        )
        return Presenter(
            document,
            page,
            node,
            room,
            network,
            earlier_versions=self._earlier_versions,
            version_dialogs=self._version_dialogs,
            evict=self._evict,
            restart=self._restart_after,
            platform=self._platform,
        )

    # --- called by the shell --------------------------------------------------------------------

    def on_page_close(self) -> None:
        """The page is being closed: tell the other members immediately."""
        if self.presenter is not None:
            self.presenter.room.enqueue_held()
            self.presenter.room.presence.people.leave()
            self.presenter.node.admin.step_down()
        for step in self._on_close:
            step()

    def abandon(self) -> None:
        """Another tab runs the member now: send and store nothing more."""
        for step in self._on_close:
            step()
        if self.presenter is not None:
            self.presenter.node.host.halt(StorageInUse("another tab has taken over"))

    def stop(self) -> None:
        """Stop the member cleanly, so that `run` returns."""
        self._stop.set()

    def set_route(self, route: str) -> None:
        """The route in the URL has changed."""
        self.route = route
        if self.presenter is not None:
            self.presenter.room.route = route
            self._document.refresh_app()

    # --- called by the member and its parts -----------------------------------------------------

    def _on_fragile_changes(self, exist: bool) -> None:  # noqa: FBT001  (a callback)
        self._document.has_fragile_changes = exist
        self._document.messages.dismiss(_(NO_SPACE))
        if exist:
            self._document.messages.show(_(NO_SPACE))

    def _on_storage_lost(self, error: Exception) -> None:
        """The browser deleted the journal. The member's promises are gone, so it must stop."""
        self._storage_loss = error
        self._stop_if_storage_lost()

    def _stop_if_storage_lost(self) -> None:
        if self._storage_loss is not None and self.presenter is not None:
            self.presenter.node.host.halt(StorageFailed(str(self._storage_loss)))

    def _restart_after(self, work: Callable[[], Awaitable[None]]) -> None:
        self._after_stop = self._after_stop or work  # The first decision counts.
        self._stop.set()


def identify_member(window: Any, stored: str | None) -> str:
    """Return the id of this window's member: the stored one, or a new one with the window's name.

    The browser keeps `window.name` until the window is closed, even if it deletes the storage. A
    member that rejoins therefore has the lost one's name and replaces it (`wraft.core.name_of`).

    The window can also navigate to another origin, which has its own storage. The first origin's
    member is not lost in that case, so its name does not apply there. If another page has named
    the window, the id has no name.
    """
    known = _WINDOW_NAME.fullmatch(str(window.name))
    if window.name and known is None:
        return stored or new_node_id()
    origin = str(window.origin)
    name = known[2] if known and known[1] == origin else secrets.token_hex(4)
    member = stored or new_node_id(name)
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
