"""Daily versions are best effort: they expire, and are evicted if anything else needs the space."""

import time
import zlib
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from datetime import date
from itertools import count
from typing import Any, Final

from wraft.core import Status
from wraft.core.host import Contents
from wraft.storage.localstorage import QUOTA, Area, keys_under, usage
from wraft.web._shell.storage.cluster_store import DAILY_VERSIONS, bookmarks_of, has_data
from wraft.web._shell.storage.data_file import encode_file

MAX_DAYS: Final = 31
"""For how long a daily version is kept."""

MAX_DAILY_UNITS: Final = QUOTA // 10
"""The space for the daily versions of the whole site, while its local storage is half empty."""

_CHECK_INTERVAL: Final = 3600.0  # seconds


class DailyVersions:
    """Compressed copies that expire. A member saves one when it first runs on each day.

    :param names: returns the name of the cluster, followed by those of its earlier links
    """

    def __init__(self, area: Area, app: str, names: Callable[[], list[str]]) -> None:
        self._area = area
        self._app = app
        self._names = names
        self._next_check = 0.0

    def _prefixes(self) -> list[str]:
        return [DAILY_VERSIONS.format(app=self._app, name=name) for name in self._names()]

    def items(self) -> list[str]:
        """Return their keys in local storage, newest first."""
        found = (item for prefix in self._prefixes() for item in keys_under(self._area, prefix))
        return sorted(found, key=saved_at, reverse=True)

    def read(self, item: str) -> str:
        """Return the text of a version's file; "" if it is gone or damaged."""
        with suppress(ValueError, zlib.error):
            return zlib.decompress(str(self._area.getItem(item)).encode("latin-1")).decode()
        return ""

    def poll(
        self, read: Callable[[], Contents], status: Status, make_state: Callable[[], Any]
    ) -> None:
        """Save today's version if there is none. Call this at startup and periodically."""
        if (now := time.time()) < self._next_check or not has_data(status) or status.state.error:
            return
        self._next_check = now + _CHECK_INTERVAL
        items = self.items()
        is_due = all(_day(saved_at(item)) != _day(now) for item in items)
        if is_due and status.quota.state_bytes < QUOTA:  # A larger one is not worth compressing.
            with suppress(Exception):  # The app's code may raise, and the browser may refuse.
                contents = read()
                if not is_empty(contents, make_state()):
                    text = encode_file(self._app, contents)
                    self.add(text)
                    self.remove(item for item in items[:1] if self.read(item) == text)
        self.trim()

    def keep(self, contents: Contents) -> None:
        """Store a state besides today's version. Raises what the app or the browser raises."""
        text = encode_file(self._app, contents)
        if all(self.read(newest) != text for newest in self.items()[:1]):
            self.add(text)
            self.trim()

    def add(self, text: str) -> None:
        """Store a copy as the newest version. Raises the browser's refusal."""
        prefix = self._prefixes()[0]
        packed = zlib.compress(text.encode()).decode("latin-1")
        items = (f"{prefix}{second}" for second in count(round(time.time())))
        self._area.setItem(next(item for item in items if not self._area.getItem(item)), packed)

    def remove(self, items: Iterable[str]) -> None:
        for item in items:
            self._area.removeItem(item)

    def trim(self) -> None:
        """Remove the versions of all clusters that have expired, and the oldest that do not fit.

        Clusters that the user has only visited yield first, as any site can redirect to its own.
        The others get equal shares, so that a member of one cannot evict the versions of another.
        """
        area = self._area
        prefix = DAILY_VERSIONS.partition("{")[0]
        if not (items := keys_under(area, prefix)):
            return
        space = min(MAX_DAILY_UNITS, QUOTA // 2 - usage(area, "") + usage(area, prefix))
        used = tuple(
            DAILY_VERSIONS.format(app=app, name=name)
            for app in {item.split("/")[1] for item in items}
            for name, bookmark in bookmarks_of(area, app).items()
            if bookmark.used or bookmark.is_chosen or bookmark.moved_to
        )
        totals = Counter[str]()
        ranked = []
        for item in sorted(items, key=saved_at, reverse=True):
            size = len(item) + len(str(area.getItem(item)))
            cluster = item.rpartition("/")[0]
            totals[cluster] += size
            ranked.append((not item.startswith(used), totals[cluster], item, size))
        for *_, item, size in sorted(ranked):
            if size <= space and time.time() - saved_at(item) <= MAX_DAYS * 24 * 3600:
                space -= size
            else:
                area.removeItem(item)


def is_empty(contents: Contents, empty: Any) -> bool:
    nothing = contents._replace(state=empty)
    return not contents.timeline.timers and encode_file("", contents) == encode_file("", nothing)


def _day(seconds: float) -> date:
    return date.fromtimestamp(seconds)  # noqa: DTZ012  (the user's day)


def saved_at(item: str) -> int:
    """Return the Unix time of one of `DailyVersions.items`."""
    return int(item.rpartition("/")[2])
