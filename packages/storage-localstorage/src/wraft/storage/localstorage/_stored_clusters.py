"""Finds, measures, locks and removes the journals of this package in a browser.

Except for `units_at`, each function that takes an area reads all keys of the origin, which takes
about 3 microseconds per key.
"""

import asyncio
from collections.abc import Callable, Iterable
from typing import Any

from wraft.core import StorageError
from wraft.core.errors import StorageInUse
from wraft.storage import indexeddb
from wraft.storage.indexeddb import Browser
from wraft.storage.indexeddb.unstable import (
    SYNCED,
    app_prefix,
    cluster_prefix,
    journal_prefix,
    only_member,
)
from wraft.storage.localstorage._area import QUOTA, Area, code_units, keys_under
from wraft.storage.localstorage._journal import CHECKPOINT, OWNER, record_name, sequence_of


def usage(area: Area, prefix: str) -> int:
    """Return the code units of all keys that start with `prefix`, and of their values."""
    return sum(units_at(area, key) for key in keys_under(area, prefix))


def free_units(area: Area, app: str, cluster_name: str, used: int) -> int:
    """Return the code units that are free if this cluster uses `used`.

    Reads no values of this cluster.
    """
    return QUOTA - units_of_others(area, cluster_prefix(app, cluster_name)) - used


def units_of_others(area: Area, prefix: str) -> int:
    """Return the code units of the keys that do not start with `prefix`.

    Reads no values under `prefix`: a journal of a megabyte would take about 30 milliseconds.
    """
    return sum(units_at(area, key) for key in keys_under(area, "") if not key.startswith(prefix))


def units_at(area: Area, key: str) -> int:
    """Return the code units of a key and its value."""
    value = area.getItem(key)
    return code_units(key) + (code_units(value) if isinstance(value, str) else 0)


async def find_member(area: Area, browser: Browser, app: str, cluster_name: str) -> str | None:
    """Return the id of the member that this browser stores for a cluster, or None.

    :raises JournalDamaged: there are several
    """
    # A crash may have lost the whole journal, and left only the synced record.
    synced = await indexeddb.find_member(browser, app, cluster_name, SYNCED)
    members = {synced, *clusters(area, app).get(cluster_name, ())}
    return only_member(app, sorted(filter(None, members)))


def clusters(area: Area, app: str) -> dict[str, tuple[str, ...]]:
    """Return the members with a journal, by cluster, both sorted. Empty journals do not count."""
    found: dict[str, list[str]] = {}
    for prefix, names in sorted(_journals(keys_under(area, app_prefix(app))).items()):
        if names != {OWNER} and not _are_orphans(names):
            _, _, cluster_name, member, _ = prefix.split("/")
            found.setdefault(cluster_name, []).append(member)
    return {cluster_name: tuple(members) for cluster_name, members in found.items()}


def clear(area: Area, app: str, cluster_name: str) -> None:
    """Remove a cluster's journals. Afterwards, remove its votes with `indexeddb.clear`.

    A running member notices at its next write. If a crash interrupts the removal, what is left
    fails to load (`JournalDamaged`) and can be cleared again.
    """
    keys = keys_under(area, cluster_prefix(app, cluster_name))
    # Remove owner keys first, because a journal does not load without one. Otherwise a partly
    # removed journal could look like a complete but shorter one.
    keys.sort(key=lambda key: not key.endswith(f"/{OWNER}"))
    for key in keys:
        area.removeItem(key)


def remove_orphans(area: Area, app: str, cluster_name: str) -> int:
    """Remove a cluster's records whose journal has no beginning, and return their number.

    A browser may keep records that a window writes while the user is clearing the site's data. They
    belong to no journal that could be loaded.
    """
    orphans = [
        f"{prefix}{name}"
        for prefix, names in _journals(keys_under(area, cluster_prefix(app, cluster_name))).items()
        if _are_orphans(names)
        for name in names
    ]
    for key in orphans:
        area.removeItem(key)
    return len(orphans)


def _journals(keys: Iterable[str]) -> dict[str, set[str]]:
    """Return the last parts of the keys of each journal, by its prefix."""
    found: dict[str, set[str]] = {}
    for key in keys:
        prefix, _, name = key.rpartition("/")
        if prefix.count("/") == 3 and (name in {OWNER, CHECKPOINT} or sequence_of(name)):
            found.setdefault(f"{prefix}/", set()).add(name)
    return found


def _are_orphans(names: set[str]) -> bool:
    """Whether these keys include neither an owner, nor a checkpoint, nor the first record."""
    return names.isdisjoint({OWNER, CHECKPOINT, record_name(1)})


# --- one tab for each member ---------------------------------------------------------------------


class MemberLock:
    """The Web Lock of a member, held until `release` or until the tab closes.

    Deleting this object does not release the lock.
    """

    def __init__(self, name: str, release: Callable[[], Any]) -> None:
        self.name = name
        self.on_stolen: Callable[[], object] = lambda: None
        """Called when another tab has stolen the lock. A frozen tab finds out when it thaws."""
        self._release = release

    def release(self) -> None:
        """Release the lock. Idempotent. Other tabs can take it a moment later."""
        self._release()


async def lock_member(
    app: str, cluster_name: str, member: str, *, steal: bool = False
) -> MemberLock:
    """Lock a member for this tab. Call this before loading its journal.

    :param member: its id, or `cluster_name` for the lock that `LocalStorage.open` and pages take,
        which does not depend on the member
    :param steal: take the lock from the tab that holds it. That tab may briefly continue to write;
        `IndexedDbStorage` reliably rejects such writes, but `LocalStorage` does not
    :raises StorageInUse: another tab of this browser has the lock
    :raises StorageError: the browser has no Web Locks for this page
    :raises InvalidConfig: the app's name, the cluster's name or the member's id is invalid
    """
    from js import navigator  # noqa: PLC0415 - it exists only inside Pyodide

    name = journal_prefix(app, cluster_name, member)
    locks: Any = getattr(navigator, "locks", None)
    if not hasattr(locks, "request"):
        raise StorageError(
            "This page cannot ensure that only one tab runs this member, because browsers offer "
            "Web Locks only over https and on localhost. Open the page at such an address, or in "
            "another browser."
        )
    answer, lock = _request_lock(locks, name, "steal" if steal else "ifAvailable")
    try:
        is_available = await answer
    except asyncio.CancelledError:
        # The browser may still grant the lock later, and must then get it back immediately.
        lock.release()
        raise
    if not is_available:
        raise StorageInUse(
            "Another tab of this browser already runs this member. Use that tab, or close it and "
            "reload this one. A second member needs another host name, browser or profile."
        )
    return lock


def _request_lock(locks: Any, name: str, option: str) -> tuple[asyncio.Future[bool], MemberLock]:
    """Request a lock. Return whether it is available, and the lock."""
    from js import Object, Promise  # noqa: PLC0415 - these exist only inside Pyodide
    from pyodide.ffi import create_proxy, to_js  # noqa: PLC0415 - likewise

    answer: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
    # The browser holds the lock until this promise is resolved.
    end = Promise.withResolvers()
    held = MemberLock(name, end.resolve)

    def granted(lock: Any) -> Any:
        if not answer.done():
            answer.set_result(bool(lock))
        return end.promise if lock else None

    callback = create_proxy(granted)

    def released(_: Any) -> None:
        callback.destroy()

    def report_theft() -> None:
        held.on_stolen()

    def failed(error: Any) -> None:
        callback.destroy()
        if not answer.done():
            answer.set_exception(
                StorageError(
                    f"The browser refuses this page its Web Locks ({error}), which ensure that "
                    "only one tab runs this member. Allow this site to store data, then reload."
                )
            )
        else:  # Deferred, so that a caller who is just acquiring the lock can set the callback.
            answer.get_loop().call_soon(report_theft)

    options = to_js({option: True}, dict_converter=Object.fromEntries)
    locks.request(name, options, callback).then(released, failed)
    return answer, held
