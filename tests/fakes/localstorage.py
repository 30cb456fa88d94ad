"""An in-memory localStorage for tests, with a quota and injectable failures."""

import re
from collections import deque
from collections.abc import Callable

from tests.fakes.indexeddb import FakeJsError
from wraft.storage.localstorage._area import QUOTA, code_units


class Missing:
    """What `getItem` returns for a missing key: falsy but not None, like Pyodide's `jsnull`."""

    def __bool__(self) -> bool:
        return False


class FakeArea:
    """Has the methods of `window.localStorage`, and counts code units as Chromium does.

    :param quota: code units, keys included. A test can change it at any time
    :param before_change: called before each `setItem` with ("set", key), and before each
        `removeItem` with ("remove", key). If it raises, the call fails and changes nothing
    """

    def __init__(
        self, quota: int = QUOTA, before_change: Callable[[str, str], None] | None = None
    ) -> None:
        self.quota = quota
        self.before_change = before_change
        self.items: dict[str, str] = {}

    def size_of(self, text: str) -> int:
        return code_units(text)

    @property
    def length(self) -> int:
        return len(self.items)

    @property
    def used(self) -> int:
        """The code units of all keys and values."""
        return sum(self.size_of(key) + self.size_of(value) for key, value in self.items.items())

    def key(self, index: int) -> str | Missing:
        """Return a key by its index. The order is arbitrary."""
        return list(self.items)[index] if 0 <= index < len(self.items) else Missing()

    def getItem(self, key: str) -> str | Missing:
        return self.items.get(key, Missing())

    def setItem(self, key: str, value: str) -> None:
        """Store a value, or raise and keep the old one.

        As in a browser, a value that is not longer than the old one always fits.
        """
        if self.before_change is not None:
            self.before_change("set", key)
        old = self.items.get(key)
        size_of = self.size_of
        growth = size_of(value) - (size_of(old) if old is not None else -size_of(key))
        if growth > 0 and self.used + growth > self.quota:
            raise FakeJsError(
                "QuotaExceededError", f"Setting the value of '{key}' exceeded the quota."
            )
        # JavaScript stores code units, so two surrogates in a row return as one character.
        units = value.encode("utf-16-le", "surrogatepass")
        self.items[key] = units.decode("utf-16-le", "surrogatepass")

    def removeItem(self, key: str) -> None:
        if self.before_change is not None:
            self.before_change("remove", key)
        self.items.pop(key, None)

    def clear(self) -> None:
        """Remove everything without calling `before_change`, as another page might."""
        self.items.clear()


class WebKitArea(FakeArea):
    """Counts bytes, like `String::sizeInBytes` in WebKit's `SQLiteStorageArea`."""

    def size_of(self, text: str) -> int:
        return code_units(text) * (2 if re.search("[^\x00-\xff]", text) else 1)


class LaggingArea(FakeArea):
    """One tab's cache of a shared area. The others get its changes in order, but only later.

    :param tabs: the caches of all tabs, which this one joins
    :param on_change: the `storage` event
    """

    def __init__(self, tabs: list["LaggingArea"], on_change: Callable[[], None]) -> None:
        super().__init__()
        self.in_flight: deque[tuple[str, str | None]] = deque()
        self._tabs = tabs
        self._on_change = on_change
        tabs.append(self)

    def setItem(self, key: str, value: str) -> None:
        super().setItem(key, value)
        self._send(key, value)

    def removeItem(self, key: str) -> None:
        super().removeItem(key)
        self._send(key, None)

    def receive(self) -> None:
        """Apply the oldest change that is in flight."""
        key, value = self.in_flight.popleft()
        if value is None:
            self.items.pop(key, None)
        else:
            self.items[key] = value
        self._on_change()

    def _send(self, key: str, value: str | None) -> None:
        for tab in self._tabs:
            if tab is not self:
                tab.in_flight.append((key, value))
