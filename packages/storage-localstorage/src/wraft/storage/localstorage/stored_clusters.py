"""Finds, measures and removes the journals of this package in a browser.

Each function reads all keys of the origin, about 3 microseconds a key.
"""

from collections.abc import Iterable

from wraft.storage.indexeddb import app_prefix, cluster_prefix, only_member
from wraft.storage.localstorage.area import QUOTA, Area, code_units, keys_under
from wraft.storage.localstorage.journal import CHECKPOINT, OWNER, record_name, sequence_of


def usage(area: Area, prefix: str) -> int:
    """Return the code units of all keys that start with `prefix`, and of their values."""
    return sum(units_at(area, key) for key in keys_under(area, prefix))


def free_space(area: Area, app: str, cluster_name: str, used: int) -> int:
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


def find_member(area: Area, app: str, cluster_name: str) -> str | None:
    """Return the id of the member that this browser stores for a cluster, or None.

    A member that has stored nothing does not count, and neither do remains (`remove_remains`).

    :raises JournalDamaged: there are several
    """
    found = _members(keys_under(area, cluster_prefix(app, cluster_name)))
    return only_member(app, found.get(cluster_name, ()))


def clusters(area: Area, app: str) -> dict[str, tuple[str, ...]]:
    """Return the members with a journal, by cluster, both sorted."""
    return _members(keys_under(area, app_prefix(app)))


def clear(area: Area, app: str, cluster_name: str) -> None:
    """Remove everything that is stored for a cluster.

    A member that still runs notices it at its next write. If a crash interrupts the removal, the
    rest does not load (`JournalDamaged`), and can be cleared again.
    """
    keys = keys_under(area, cluster_prefix(app, cluster_name))
    # Owner keys first, because a journal does not load without its owner key. Otherwise a half
    # removed journal could look like a complete one that ends earlier.
    keys.sort(key=lambda key: not key.endswith(f"/{OWNER}"))
    for key in keys:
        area.removeItem(key)


def remove_remains(area: Area, app: str, cluster_name: str) -> int:
    """Remove records of a cluster whose journal has no beginning. Return how many there were.

    A browser can keep records that a window writes while the user clears the site's data. They
    belong to no journal that could be loaded.
    """
    remains = [
        f"{prefix}{name}"
        for prefix, names in _journals(keys_under(area, cluster_prefix(app, cluster_name))).items()
        if _are_remains(names)
        for name in names
    ]
    for key in remains:
        area.removeItem(key)
    return len(remains)


def _members(keys: Iterable[str]) -> dict[str, tuple[str, ...]]:
    found: dict[str, list[str]] = {}
    for prefix, names in sorted(_journals(keys).items()):
        if names != {OWNER} and not _are_remains(names):
            _, _, cluster_name, member, _ = prefix.split("/")
            found.setdefault(cluster_name, []).append(member)
    return {cluster_name: tuple(members) for cluster_name, members in found.items()}


def _journals(keys: Iterable[str]) -> dict[str, set[str]]:
    """Return the last parts of the keys of each journal, by its prefix."""
    found: dict[str, set[str]] = {}
    for key in keys:
        prefix, _, name = key.rpartition("/")
        if prefix.count("/") == 3 and (name in {OWNER, CHECKPOINT} or sequence_of(name)):
            found.setdefault(f"{prefix}/", set()).add(name)
    return found


def _are_remains(names: set[str]) -> bool:
    """A journal has its owner key, and starts with record 1 or a checkpoint."""
    return names.isdisjoint({OWNER, CHECKPOINT, record_name(1)})
