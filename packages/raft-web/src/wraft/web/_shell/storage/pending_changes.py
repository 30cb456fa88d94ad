"""Stores the changes that a cluster has not committed yet."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Final

from wraft.storage.localstorage import Area, keys_under
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.storage.durable_area import put_item

_QUEUE: Final = "raft-web-queue/{app}/{name}/"
"""Followed by a number: an item of the `PendingChangeStore`."""


class PendingChangeStore:
    """The node's `QueueStorage`: pending changes, kept in a `DurableArea`.

    They belong to the cluster rather than the member. If the member is removed and the window
    rejoins, the new member sends them.

    If local storage is full, a new change goes into `tab_area`, which has its own quota and lasts
    until the tab is closed. If that is full as well, the change is kept in memory.

    :param tab_area: the tab's `sessionStorage`
    :param on_fragile: called with whether any changes are missing from local storage
    """

    def __init__(
        self, store: ClusterStore, tab_area: Area, on_fragile: Callable[[bool], None]
    ) -> None:
        self._area = store.area
        self._tab_area = tab_area
        self._prefix = store.item_key(_QUEUE)
        self._on_fragile = on_fragile
        self._fragile: set[int] = set()

    def items(self) -> Iterable[tuple[int, bytes]]:
        """Return all changes by number. Those of the tab move to local storage if they fit."""
        found = self._read(self._area)
        of_tab = self._read(self._tab_area)
        # Another tab may have given their numbers to its own changes meanwhile.
        shift = max(*found, *of_tab) + 1 if found.keys() & of_tab.keys() else 0
        for number, record in of_tab.items():
            self._tab_area.removeItem(f"{self._prefix}{number}")
            self[number + shift] = found[number + shift] = record
        return found.items()

    def log_all(self) -> None:
        """Make the changes durable that an earlier version or a closing page has stored."""
        for key in keys_under(self._area, self._prefix):
            self._area.note_change(key)

    def move_to(self, other: PendingChangeStore) -> None:
        """Append all changes to those of another cluster, as far as they fit. Idempotent."""
        known = dict(other.items())
        for place, (number, record) in enumerate(sorted(self.items()), max(known, default=0) + 1):
            key, text = f"{other._prefix}{place}", record.decode("latin-1")
            if record not in known.values() and not put_item(self._area, key, text):
                return
            del self[number]

    def _read(self, area: Area) -> dict[int, bytes]:
        found = {}
        for key in keys_under(area, self._prefix):
            with suppress(ValueError):  # A damaged change must not keep the page from opening.
                found[int(key.removeprefix(self._prefix))] = area.getItem(key).encode("latin-1")
        return found

    def __setitem__(self, number: int, record: bytes) -> None:
        key, text = f"{self._prefix}{number}", record.decode("latin-1")
        if put_item(self._area, key, text):
            self._forget_fragile(number)
        elif not self._area.getItem(key):  # JavaScript's null is not None
            put_item(self._tab_area, key, text)
            self._fragile.add(number)
            self._on_fragile(True)

    def __delitem__(self, number: int) -> None:
        self._area.removeItem(f"{self._prefix}{number}")
        self._forget_fragile(number)

    def _forget_fragile(self, number: int) -> None:
        if number in self._fragile:
            self._tab_area.removeItem(f"{self._prefix}{number}")
            self._fragile.remove(number)
            self._on_fragile(bool(self._fragile))


def delete_pending_changes(area: Area, app: str, name: str) -> None:
    """Remove the `PendingChangeStore` of a cluster from one of their two areas."""
    for key in keys_under(area, _QUEUE.format(app=app, name=name)):
        area.removeItem(key)
