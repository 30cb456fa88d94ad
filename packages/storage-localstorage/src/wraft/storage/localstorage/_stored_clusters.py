"""Finds, measures and removes the journals of this package in a browser.

Except for `units_at`, each function that takes an area reads all keys of the origin, which takes
about 3 microseconds per key.
"""

from collections.abc import Iterable

from wraft.storage import indexeddb
from wraft.storage.indexeddb import Browser
from wraft.storage.indexeddb.unstable import (
    SYNCED,
    app_prefix,
    cluster_prefix,
    only_member,
)
from wraft.storage.localstorage._area import QUOTA, Area, keys_under, units
from wraft.storage.localstorage._journal import CHECKPOINT, OWNER, record_name, sequence_of


def usage(area: Area, prefix: str) -> int:
    """Return how much of the `QUOTA` the keys that start with `prefix` take, with their values."""
    return sum(units_at(area, key) for key in keys_under(area, prefix))


def free_units(area: Area, app: str, cluster_name: str, used: int) -> int:
    """Return how much of the `QUOTA` is free if this cluster uses `used`.

    Reads no values of this cluster.
    """
    return QUOTA - units_of_others(area, cluster_prefix(app, cluster_name)) - used


def units_of_others(area: Area, prefix: str) -> int:
    """Return the units of the keys that do not start with `prefix`.

    Reads no values under `prefix`: a journal of a megabyte would take about 30 milliseconds.
    """
    return sum(units_at(area, key) for key in keys_under(area, "") if not key.startswith(prefix))


def units_at(area: Area, key: str) -> int:
    """Return the units of a key and its value."""
    value = area.getItem(key)
    return units(key) + (units(value) if isinstance(value, str) else 0)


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
