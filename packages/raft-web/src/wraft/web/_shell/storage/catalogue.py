"""Lists, describes and deletes the clusters that this browser stores for an app."""

from __future__ import annotations

from contextlib import suppress
from typing import Final, NamedTuple

import msgspec

from wraft.storage import indexeddb, localstorage
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, keys_under
from wraft.transport.common import JsonDecoder, cluster_name
from wraft.web._shell.storage.cluster_store import (
    VIEW_LINK,
    Bookmark,
    ClusterStore,
    ViewLink,
    bookmarks_of,
    submitted_forms,
)
from wraft.web._shell.storage.durable_area import DurableArea, keys_of

_ORIGIN: Final = "raft-web-origin/{app}/{name}"
"""An `Origin` as JSON."""


class Origin(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a cluster is a copy of. This tells it from the original, which has the same title."""

    saved_at: int = 0  # the Unix time of an earlier version
    file: str = ""  # the name of a saved file
    is_announced: bool = False


class StoredCluster(NamedTuple):
    """A cluster of which this browser stores something."""

    name: str
    bookmark: Bookmark | None
    view_link: ViewLink | None = None


async def stored_clusters(area: Area, browser: Browser, app: str) -> list[StoredCluster]:
    """Return all stored clusters of `app`, the last used one first.

    :raises StorageError: the browser refuses to list its databases
    """
    bookmarks = bookmarks_of(area, app)
    on_disk = await indexeddb.clusters(browser, app)
    found = [
        StoredCluster(name, bookmarks.get(name))
        for name in {*localstorage.clusters(area, app), *on_disk, *bookmarks}
        if not (name in bookmarks and bookmarks[name].is_hidden)
    ]
    for item in keys_under(area, VIEW_LINK.format(app=app, name="")):
        with suppress(msgspec.MsgspecError):
            link = JsonDecoder(ViewLink).decode(area.getItem(item))
            found.append(StoredCluster(link.name, None, link))
    return sorted(
        found,
        key=lambda cluster: (-(cluster.bookmark.used if cluster.bookmark else 0), cluster.name),
    )


def last_bookmark(area: Area, app: str) -> Bookmark | None:
    """Return the bookmark of the cluster that was used last, or None if there is no bookmark."""
    return max(bookmarks_of(area, app).values(), key=lambda bookmark: bookmark.used, default=None)


def note_origin(store: ClusterStore, origin: Origin) -> None:
    """Remember what a new cluster is a copy of, if the browser has space."""
    store.save(_ORIGIN, origin)


def origin_of(store: ClusterStore) -> Origin | None:
    """Return what a cluster, under this link or an earlier one, is a copy of."""
    origins = (link.load(_ORIGIN, Origin) for link in (store, *store.earlier()))
    return next((origin for origin in origins if origin != Origin()), None)


def announce_origin(store: ClusterStore) -> Origin | None:
    """Return the origin of a copy at the first call, and None afterwards."""
    origin = store.load(_ORIGIN, Origin)
    if origin == Origin() or origin.is_announced:
        return None
    note_origin(store, msgspec.structs.replace(origin, is_announced=True))
    return origin


def with_old_links(area: Area, app: str, name: str) -> list[str]:
    """Return the clusters from which this device has moved to `name`, oldest first, and `name`."""
    moves = {
        old: cluster_name(bookmark.moved_to)
        for old, bookmark in bookmarks_of(area, app).items()
        if bookmark.moved_to
    }
    names = [name]
    while earlier := [old for old, new in moves.items() if new in names and old not in names]:
        names = earlier + names
    return names


async def delete_cluster(area: Area, browser: Browser, app: str, name: str) -> None:
    """Remove all that this browser stores about a cluster. If interrupted, call it again.

    :raises StorageError: the browser refuses, or another tab uses the data
    """
    for earlier, bookmark in bookmarks_of(area, app).items():
        if bookmark.is_hidden and cluster_name(bookmark.moved_to) == name:
            await delete_cluster(area, browser, app, earlier)
    localstorage.clear(area, app, name)  # first, because a journal does not start without its votes
    await indexeddb.clear(browser, app, name)
    submitted = [
        item for item, key in submitted_forms(area, app).items() if cluster_name(key) == name
    ]
    for item in *submitted, *keys_of(area, app, name):
        area.removeItem(item)
    await DurableArea(area, browser).forget(f"{app}/{name}")
