"""Lists the sessions that this browser stores for an app, so that the user can continue one.

Journals are stored under a hash of the cluster key. To continue a session, the page needs the key
itself: it stores it in a bookmark in local storage, `raft-web/<app>/<session>`. Whoever can read
the bookmark can read the journal beside it as well. `static/last_view.js` finds the bookmark
before Python runs, and keeps what the app showed last in `raft-web/<app>/<session>/view`.
"""

from __future__ import annotations

from typing import Final, NamedTuple

import msgspec

from wraft.storage import indexeddb, localstorage
from wraft.storage.indexeddb import Browser
from wraft.storage.localstorage import Area, cluster_prefix, usage
from wraft.storage.localstorage.area import keys_under
from wraft.transport.common.cluster_key import cluster_name
from wraft.web.storage.storage_choice import SessionStore

MAX_TITLE: Final = 100
"""The length of a bookmark's title in characters."""


class Bookmark(msgspec.Struct, frozen=True):
    """The key of a stored session."""

    key: str
    used: float  # seconds since 1970: when the session was last opened
    title: str = ""  # of the page, which the app may set


class StoredSession(NamedTuple):
    """A session of which this browser stores something."""

    session: str
    bookmark: Bookmark | None
    size: int  # bytes on disk plus code units of local storage


async def stored_sessions(area: Area, browser: Browser, app: str) -> list[StoredSession]:
    """Return all stored sessions of `app`, the last used one first. Reads all of their data.

    :raises StorageError: the browser refuses to list its databases
    """
    bookmarks = {
        session: bookmark
        for session, text in _bookmarks(area, app).items()
        if (bookmark := _decode(session, text)) is not None
    }
    on_disk = await indexeddb.usage(browser, app)
    found = [
        StoredSession(
            session,
            bookmarks.get(session),
            on_disk.get(session, 0)
            + usage(area, cluster_prefix(app, session))
            + usage(area, _name(app, session)),
        )
        for session in {**localstorage.clusters(area, app), **on_disk, **bookmarks}
    ]
    return sorted(found, key=lambda one: (-(one.bookmark.used if one.bookmark else 0), one.session))


def find_bookmark(store: SessionStore) -> Bookmark | None:
    """Return the bookmark of this session, or None."""
    text = store.area.getItem(_name(store.app, store.session))
    return _decode(store.session, str(text)) if text else None  # JavaScript's null is not None


def last_bookmark(area: Area, app: str) -> Bookmark | None:
    """Return the bookmark of the session that was opened last, or None."""
    decoded = [_decode(session, text) for session, text in _bookmarks(area, app).items()]
    return max((one for one in decoded if one), key=lambda one: one.used, default=None)


def save_bookmark(store: SessionStore, bookmark: Bookmark) -> None:
    """Store the bookmark. Raises the browser's error if it refuses."""
    name = _name(store.app, store.session)
    store.area.setItem(name, msgspec.json.encode(bookmark).decode())


async def clear_session(area: Area, browser: Browser, app: str, session: str) -> None:
    """Remove the journals, votes, last view and bookmark of a session.

    If this is interrupted, the rest can be cleared again.

    :raises StorageError: the browser refuses, or another tab uses the data
    """
    # A journal without its votes does not start, so the votes go last.
    localstorage.clear(area, app, session)
    await indexeddb.clear(browser, app, session)
    area.removeItem(f"{_name(app, session)}/view")
    area.removeItem(_name(app, session))


def _name(app: str, session: str) -> str:
    return f"raft-web/{app}/{session}"


def _bookmarks(area: Area, app: str) -> dict[str, str]:
    prefix = _name(app, "")
    return {key.removeprefix(prefix): area.getItem(key) for key in keys_under(area, prefix)}


def _decode(session: str, text: str) -> Bookmark | None:
    """Return None for a text that is no bookmark of this session."""
    try:
        bookmark = msgspec.json.decode(text, type=Bookmark)
        return bookmark if cluster_name(bookmark.key) == session else None
    except (msgspec.MsgspecError, ValueError):
        return None
