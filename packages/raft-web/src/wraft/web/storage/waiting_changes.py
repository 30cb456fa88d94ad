"""Stores the changes that wait for a majority, in local storage: a `wraft.core.QueueStorage`.

The keys are `raft-web-queue/<app>/<session>/<number>`. They belong to the session and not to its
member: if the member is removed and the window joins as a new one, that one sends them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from wraft.storage.localstorage import Area
from wraft.storage.localstorage.area import keys_under


class WaitingChanges:
    """The changes of one session.

    :param on_refused: called with the browser's error if it refuses to store a change. The change
        then waits in memory, until the page is closed
    """

    def __init__(
        self, area: Area, app: str, session: str, on_refused: Callable[[Exception], None]
    ) -> None:
        self._area = area
        self._prefix = _prefix(app, session)
        self._on_refused = on_refused

    def items(self) -> Iterable[tuple[int, bytes]]:
        """Return all changes by number."""
        for key in keys_under(self._area, self._prefix):
            yield int(key.removeprefix(self._prefix)), self._area.getItem(key).encode("latin-1")

    def __setitem__(self, number: int, record: bytes) -> None:
        try:
            self._area.setItem(f"{self._prefix}{number}", record.decode("latin-1"))
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            self._on_refused(error)

    def __delitem__(self, number: int) -> None:
        self._area.removeItem(f"{self._prefix}{number}")


def clear_waiting_changes(area: Area, app: str, session: str) -> None:
    """Remove the changes of a session."""
    for key in keys_under(area, _prefix(app, session)):
        area.removeItem(key)


def _prefix(app: str, session: str) -> str:
    return f"raft-web-queue/{app}/{session}/"
