"""What this browser stores about a cluster: the journal of its member, and what the page remembers.

| mode | journal | beside it |
|---|---|---|
| disk | IndexedDB, `.../journal` | |
| browser | local storage | IndexedDB, `.../vital` |

The cluster key says which mode the cluster has. `docs/explanation/durability.md` explains them.
All other items are in local storage, and `durable_area` makes them as durable as a journal on disk.

Everything is stored under the cluster name, a hash of the key. Reopening a cluster requires the key
itself, so the page stores a bookmark. Anyone who can read that can also read the journal.
"""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, suppress
from functools import partial
from hashlib import sha256
from typing import Any, Final, TypeAlias, TypeVar

import msgspec
from msgspec.structs import replace

from wraft.core import Node, OperationRefused, Status, StorageError
from wraft.core.errors import JournalDamaged, MissingRelease, StorageFull, Superseded
from wraft.core.host import CLOSED, Contents
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster
from wraft.storage import indexeddb, localstorage
from wraft.storage.indexeddb import Browser, IndexedDbStorage
from wraft.storage.indexeddb.unstable import BACKUP, JOURNAL, SYNCED, journal_prefix
from wraft.storage.localstorage import Area, LocalStorage, find_member, keys_under
from wraft.transport.common import Durability, JsonDecoder, cluster_name
from wraft.transport.common.cluster_key import durability_of, kind_of
from wraft.web._i18n import _
from wraft.web._shell.names import translated_name
from wraft.web._shell.storage.durable_area import (
    SHARED,
    DurableArea,
    keys_of,
    put_item,
    write_items,
)

T = TypeVar("T")

MemberStorage: TypeAlias = LocalStorage | IndexedDbStorage
"""A `wraft.core.Storage` that knows its size and quota."""

MAX_TITLE: Final = 100
"""The length of a bookmark's title in characters."""

_BOOKMARK: Final = "raft-web/{app}/{name}"
"""A `Bookmark` as JSON. `_static/last_view.js` finds it before Python runs."""
_LAST_VIEW: Final = "raft-web/{app}/{name}/view"
"""What the app showed last. `_static/last_view.js` writes it."""
VIEW_LINK: Final = "raft-web-viewed/{app}/{name}"
"""A `ViewLink` as JSON."""
_NAMES: Final = "raft-web-names/{app}/{name}"
"""`MemberNames` as JSON."""
IDENTITY: Final = "raft-web-person/{app}/{name}"
"""Who this browser's user is (`wraft.web._shell.model.identity`)."""
OWNERSHIP: Final = "raft-web-ownership/{app}/{name}"
"""The secret that makes this device an owner (`_shell.model.ownership`)."""
LINK_NOTES: Final = "raft-web-link/{app}/{name}"
"""What is left to do about a new link (`_shell.model.link_rotation`)."""
OLD_VERSIONS: Final = "raft-web-old/{app}/{name}/"
"""Followed by a number and a reason: a discarded state (`_shell.model.earlier_versions`)."""
DAILY_VERSIONS: Final = "raft-web-daily/{app}/{name}/"
"""Followed by a Unix time: the state at that time (`_shell.model.daily_versions`)."""
_SUBMITTED: Final = "raft-web-submitted/{app}/"
"""Followed by a cluster key: a form that `_static/last_view.js` has yet to pass to the app."""
_FLUSHED: Final = "raft-web-flushed/{app}/{name}"
"""The Unix time of the last backup that an earlier version has made (`_import_backup`)."""

MAX_NAMES: Final = 50
"""How many names are remembered. The most recently seen are kept."""


def has_data(status: Status) -> bool:
    """Whether this member has the data.

    The entry that adds it as a member follows all data that was written earlier.
    """
    is_member = status.node_id in {*status.voters, *status.learners}
    return is_member and status.applied_index >= status.configuration.index


def is_partly_unreadable(status: Status) -> bool:
    """Whether this page cannot apply all of the journal, so that a copy would lack changes."""
    return bool(status.state.error) and not status.comparison.replay_differs


class Bookmark(msgspec.Struct, frozen=True, omit_defaults=True):
    """The key of a stored cluster.

    Any site can redirect to any address, so a visit must change neither `used` nor `is_chosen`.
    """

    key: str
    used: float  # seconds since 1970: when the user last chose or changed it; 0 if never
    title: str = ""  # of the page, which the app may set
    moved_to: str = ""  # the key of the new link that has replaced this one; `used` is 0 then
    is_hidden: bool = False  # It is listed and deleted as a part of the cluster `moved_to`.
    is_chosen: bool = False  # It was made here, or the user has opened it from the overview.


class ViewLink(msgspec.Struct, frozen=True):
    """A view-only link that this browser has opened."""

    key: str
    title: str = ""

    @property
    def name(self) -> str:
        """Takes the place of the cluster name, which a viewer does not know."""
        return sha256(self.key.encode()).hexdigest()[:16]

    def save(self, area: Area, app: str) -> None:
        """List it in the overview, if the browser has space."""
        put_item(
            area, VIEW_LINK.format(app=app, name=self.name), msgspec.json.encode(self).decode()
        )

    def forget(self, area: Area, app: str) -> None:
        area.removeItem(VIEW_LINK.format(app=app, name=self.name))


class ClusterStore:
    """The stored data of one cluster.

    :param app: the app's name
    :param key: the cluster key
    :raises ValueError: `key` is not a cluster key
    """

    def __init__(self, area: Area, browser: Browser, app: str, key: str) -> None:
        self.key = key
        self.durability = durability_of(key)
        self.kind = kind_of(key)
        self.name = cluster_name(key)
        self.app = app
        self.area = area if isinstance(area, DurableArea) else DurableArea(area, browser)
        self.browser = browser
        self._scope = f"{app}/{self.name}"

    async def find_member(self) -> str | None:
        """Return the id of the member that has its journal here, or None if there is none.

        :raises StorageError: there are several members or modes, or the browser refuses
        """
        if self.durability is Durability.BROWSER:
            return await find_member(self.area, self.browser, self.app, self.name)
        if self.name in localstorage.clusters(self.area, self.app):
            raise JournalDamaged("The cluster stores its data on disk, but local storage has some.")
        return await indexeddb.find_member(self.browser, self.app, self.name)

    def open(
        self, member: str, *, on_lost: Callable[[StorageError], None] | None = None
    ) -> MemberStorage:
        """Return a new storage for this member. Use only one at a time.

        :param on_lost: called if the browser deletes the data. Then nothing more is written, and
            the member must stop
        """
        browser = self.browser
        names = (self.app, self.name, member)
        if self.durability is Durability.DISK:
            return IndexedDbStorage(browser, indexeddb.journal_name(*names), on_lost=on_lost)
        return LocalStorage(self.area.plain, browser, *names, on_lost=on_lost)

    async def salvage(self, empty: Any, unless_closed_by: str | None) -> Contents | None:
        """Replay the journal offline. Return None if there is none, or if that member closed it.

        The caller must hold the cluster's lock. Raises whatever prevents a member from starting.
        """
        if (member := await self.find_member()) is None:
            return None
        new_node = partial(Node, empty, node_id=member, transport=MemoryNetwork().transport())
        async with AsyncExitStack() as stack:
            try:
                node = await stack.enter_async_context(new_node(storage=self.open(member)))
            except Superseded:  # A clone starts only after a forced recovery, so force a copy.
                stored = self.open(member)
                stack.push_async_callback(stored.close)
                journal = await stored.load()
                copy = MemoryStorage(may_tear=journal.may_tear)
                copy.records = list(journal.records)
                copy.stored_checkpoint = journal.checkpoint
                with suppress(OperationRefused):  # It was not a member. The copy may raise too.
                    await force_new_cluster(copy, member, others_are_lost=True)
                node = await stack.enter_async_context(new_node(storage=copy))
                if is_partly_unreadable(node.status()) and not node.status().state.missing_release:
                    raise
            if (state := node.status().state).missing_release:
                raise MissingRelease(str(state.error), state.missing_release)
            closer = node.admin.metadata.get(CLOSED)
            is_continued = closer is not None and closer.decode("latin-1") == unless_closed_by
            return None if is_continued else node.host.salvage()[0]

    @asynccontextmanager
    async def lock(self) -> AsyncIterator[None]:
        """Lock a cluster whose member is not running, and `recover` it.

        :raises StorageInUse: another tab has it
        """
        lock = await localstorage.lock_member(self.app, self.name, self.name)
        try:
            await self.recover()
            yield
        finally:
            lock.release()

    def item_key(self, item: str) -> str:
        """Return this cluster's key in local storage for one of the patterns above."""
        return item.format(app=self.app, name=self.name)

    def find_bookmark(self) -> Bookmark | None:
        """Return the bookmark of this cluster, or None."""
        return bookmarks_of(self.area, self.app).get(self.name)

    def save_bookmark(self, **changes: object) -> None:
        """Create or change the bookmark, unless the link was replaced. Raises `StorageFull`."""
        if not (old := self.find_bookmark() or Bookmark(self.key, 0)).moved_to:
            self._write_bookmark(replace(old, **changes))

    def note_use(self, **changes: object) -> None:
        """Make this the `last_bookmark`, if the browser has space. Only the user may cause this."""
        # The clock may have been set back since.
        later = [other.used + 0.001 for other in bookmarks_of(self.area, self.app).values()]
        with suppress(StorageFull):
            self.save_bookmark(**{"used": max([time.time(), *later]), **changes})

    def _write_bookmark(self, bookmark: Bookmark) -> None:
        if not self.save(_BOOKMARK, bookmark):
            raise StorageFull("this browser has no space for a bookmark")

    def load(self, item: str, kind: Callable[[], T]) -> T:
        """Return an item that `save` has stored, or `kind()` if there is none."""
        text = str(self.area.getItem(self.item_key(item)))
        try:
            found: T = JsonDecoder(kind).decode(text)
        except msgspec.MsgspecError:
            return kind()
        return found

    def save(self, item: str, value: object) -> bool:
        """Store an item as JSON; return False if the browser refuses."""
        return put_item(self.area, self.item_key(item), msgspec.json.encode(value).decode())

    async def clear_member(self) -> None:
        """Remove the journal, votes and last view. Raises as `delete_cluster`."""
        # A journal without its votes does not start, so the votes go last.
        localstorage.clear(self.area, self.app, self.name)
        self.area.removeItem(self.item_key(_LAST_VIEW))
        await self.flush()
        await indexeddb.clear(self.browser, self.app, self.name, JOURNAL, SYNCED)

    # --- a killed browser -----------------------------------------------------------------------

    async def flush(self) -> None:
        """Wait until all that local storage has of this cluster is on disk, even its journal.

        Call it before an irreversible step. Errors are ignored, because the step may free space.
        """
        await self.area.sync_all(self._scope)

    async def recover(self) -> None:
        """Restore what a killed browser has lost of this cluster, and of the user's profile.

        Call it before reading the journal.

        :raises StorageError: the browser refuses; the next call starts again
        """
        # A name has only 64 bits, so a stranger could compute a key with the name of another.
        if (known := self.find_bookmark()) and known.key != self.key:
            raise StorageError(
                _("This link clashes with another one in this browser: get a new link")
            )
        await self.area.restore(self._scope, SHARED)
        if await indexeddb.find_member(self.browser, self.app, self.name, BACKUP):
            await self._import_backup()

    async def _import_backup(self) -> None:
        """Replace the database in which earlier versions kept a copy of the cluster's items."""
        name = journal_prefix(self.app, self.name, self.name) + BACKUP
        storage = IndexedDbStorage(self.browser, name, purpose=BACKUP)
        try:
            stored = (await storage.load()).checkpoint
        finally:
            await storage.close()
        flushed, items = JsonDecoder(tuple[float, dict[str, bytes]]).decode(stored or "[0, {}]")
        if self.load(_FLUSHED, float) < flushed:
            mark = self.item_key(_FLUSHED)
            others = dict.fromkeys(keys_of(self.area, self.app, self.name))
            write_items(self.area, {**others, **items, mark: None})
            write_items(self.area, {mark: str(flushed).encode()})
        if await self.area.sync_all(self._scope):
            await indexeddb.clear(self.browser, self.app, self.name, BACKUP)

    # --- new links ------------------------------------------------------------------------------

    def with_key(self, key: str) -> ClusterStore:
        """Return the store of another cluster of this app."""
        return ClusterStore(self.area, self.browser, self.app, key)

    def others(self) -> list[ClusterStore]:
        """Return the other clusters that this browser has opened, or has typed something for."""
        keys = {bookmark.key for bookmark in bookmarks_of(self.area, self.app).values()}
        keys.update(submitted_forms(self.area, self.app).values())
        return [self.with_key(key) for key in sorted(keys - {self.key})]

    def submitted(self) -> list[str]:
        """Return the items with what the user has submitted while waiting for the data."""
        return [
            item for item, key in submitted_forms(self.area, self.app).items() if key == self.key
        ]

    def move_submitted(self, new: ClusterStore) -> None:
        """Leave those items to the app of another cluster, as far as they fit."""
        for item in self.submitted():
            if put_item(self.area, item.replace(self.key, new.key), self.area.getItem(item)):
                self.area.removeItem(item)

    @property
    def moved_to(self) -> str:
        """The key of the link to which this device has moved from here, or ""."""
        bookmark = self.find_bookmark()
        return "" if bookmark is None else bookmark.moved_to

    def newest_key(self) -> str:
        """Return the key at the end of all moves from here."""
        store = self
        seen = set()
        while store.key not in seen and (key := store.moved_to):
            seen.add(store.key)
            store = self.with_key(key)
        return store.key

    def earlier(self) -> list[ClusterStore]:
        """Return the clusters from which this device has moved to this one."""
        return [other for other in self.others() if other.newest_key() == self.key]

    def move_to(self, new: ClusterStore, *, hide: bool = False) -> None:
        """Let `new` take this cluster's place. Raises `StorageFull`.

        This deletes nothing, because the browser may not have written the new bookmark to disk yet.

        :param hide: stop listing this cluster separately, unless it has a version set aside
        """
        old = self.find_bookmark() or Bookmark(self.key, 0)
        hide = (hide or old.is_hidden) and not keys_under(self.area, self.item_key(OLD_VERSIONS))
        known = new.find_bookmark() or old
        new.save_bookmark(
            used=max(old.used, known.used), title=known.title, is_chosen=known.is_chosen
        )
        self._write_bookmark(Bookmark(self.key, 0, old.title, new.key, hide))


Evict = Callable[[ClusterStore], AbstractAsyncContextManager[None]]
"""Stops a cluster's member in another tab and holds its lock, or raises `StorageInUse`."""


class MemberNames:
    """Remembers whose device each member is, even while it is away."""

    def __init__(self, store: ClusterStore) -> None:
        self._store = store
        self._names = store.load(_NAMES, dict[str, str])

    def learn(self, names: Mapping[str, str]) -> None:
        """Remember the names of these members' people."""
        if names.items() <= self._names.items():
            return
        known = {**{key: name for key, name in self._names.items() if key not in names}, **names}
        self._names = dict(list(known.items())[-MAX_NAMES:])
        # If there is no space, they are known until the page is closed.
        self._store.save(_NAMES, self._names)

    def get(self, member: str) -> str | None:
        """Return the last name of a member's person, as this page shows it."""
        name = self._names.get(member)
        return name and translated_name(name)

    def put_into(self, text: str) -> str:
        """Replace the ids of members in a text by names."""
        for member, name in self._names.items():
            if member in text:
                text = text.replace(member, translated_name(name))
        return text


def submitted_forms(area: Area, app: str) -> dict[str, str]:
    """Return cluster keys by item. A cluster that is about to be created has no key."""
    items = keys_under(area, _SUBMITTED.format(app=app))
    return {item: key for item in items if (key := item.split("/")[2])}


def bookmarks_of(area: Area, app: str) -> dict[str, Bookmark]:
    """Return the bookmarks by cluster name, skipping any that are invalid for their cluster."""
    prefix = _BOOKMARK.format(app=app, name="")
    found = {}
    for key in keys_under(area, prefix):
        with suppress(msgspec.MsgspecError, ValueError):
            bookmark = JsonDecoder(Bookmark).decode(area.getItem(key))
            name = cluster_name(bookmark.key)
            if key == prefix + name:
                found[name] = bookmark
    return found
