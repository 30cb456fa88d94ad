"""Keys with values and revisions, and a history of their changes for watches.

Each change gets the next revision of the whole state, as in etcd. The history is bounded, and older
changes are compacted away.
"""

from bisect import bisect_right
from collections.abc import Iterator
from itertools import islice, takewhile
from operator import attrgetter
from typing import Final

from msgspec import Struct
from sortedcontainers import SortedList

from wraft.coordination._state.sizes import entry_size, size_of

# All members must compact alike, so an existing cluster cannot change these limits.

MAX_EVENTS: Final = 10_000
"""The maximum length of the history. When it is exceeded, the older half is discarded."""
MAX_EVENT_CHARACTERS: Final = 4 * 1024 * 1024
"""The maximum total length of the keys and values in the history."""
MAX_DROPPED: Final = 1000
"""The maximum number of prefixes in `Store.dropped`."""
_DROPPED_LENGTH: Final = 127

_FEW_EVENTS: Final = 100
"""Above this many changes, watches use an index, because thousands may search at the same time."""
_revision_of: Final = attrgetter("revision")


class Entry(Struct, frozen=True, array_like=True, gc=False):
    """A key with its value and the revision of its latest change.

    A key that does not exist has the value None. Its revision is 0, or that of its deletion in an
    event of a watch.
    """

    key: str
    value: str | None = None
    revision: int = 0


class Store(Struct, dict=True):
    """The keys of a cluster."""

    entries: dict[str, Entry] = {}
    history: list[Entry] = []
    """The latest changes in their order."""
    characters: int = 0
    """The size of the history."""
    compacted: int = 0
    """The revision of the latest change that the history no longer has."""
    dropped: dict[str, int] = {}
    """The same per key prefix, so that watches on other keys can continue.

    A complete key ends with a NUL character here. If there are too many, all are shortened.
    """
    size: int = 0
    """What the entries count toward the quota."""

    def __post_init__(self) -> None:
        self._keys = SortedList(self.entries)
        """The index for `scan`. Snapshots omit it."""
        self._history_by_key: SortedList[tuple[str, int]] = SortedList()
        """Keys with their positions in the history, as far as `events` has needed them."""

    def scan(self, prefix: str) -> Iterator[Entry]:
        """Yield the entries with this prefix, in order. Do not modify the store meanwhile."""
        entries = self.entries
        for key in self._keys.irange(prefix):
            if not key.startswith(prefix):
                return
            yield entries[key]

    def put(self, key: str, value: str, revision: int) -> None:
        old = self.entries.get(key)
        if old is None:
            self._keys.add(key)
            self.size += entry_size(key, value)
        else:
            key = old.key  # Avoids keeping two copies of the key in memory.
            self.size += size_of(value) - size_of(old.value or "")
        entry = self.entries[key] = Entry(key, value, revision)
        self.history.append(entry)
        self.characters += len(key) + len(value)
        if len(self.history) > MAX_EVENTS or self.characters > MAX_EVENT_CHARACTERS:
            self._compact()

    def delete(self, key: str, revision: int) -> None:
        """Delete an existing key."""
        self.size -= entry_size(key, self.entries.pop(key).value)
        self._keys.remove(key)
        self.history.append(Entry(key, None, revision))
        self.characters += len(key)
        if len(self.history) > MAX_EVENTS or self.characters > MAX_EVENT_CHARACTERS:
            self._compact()

    def growth(self, key: str, value: str | None) -> int:
        """Return how much `size` would grow if a key were set to this value, or deleted (None)."""
        old = self.entries.get(key)
        return entry_size(key, value) - (0 if old is None else entry_size(key, old.value))

    def has_revision(self, key: str, revision: int) -> bool:
        """Whether the key's latest change has this revision. A missing key has revision 0."""
        entry = self.entries.get(key)
        return revision == (0 if entry is None else entry.revision)

    def events(self, prefix: str, after: int) -> tuple[Entry, ...]:
        """Return the changes of keys with this prefix after a revision, in their order."""
        history = self.history
        first = bisect_right(history, after, key=_revision_of)
        count = len(history) - first
        if prefix and count > _FEW_EVENTS:
            index = self._history_by_key
            index.update((history[at].key, at) for at in range(len(index), len(history)))
            matches = takewhile(lambda item: item[0].startswith(prefix), index.irange((prefix,)))
            positions = [at for _, at in islice(matches, count)]
            if len(positions) < count:
                return tuple(history[at] for at in sorted(positions) if at >= first)
        return tuple([entry for entry in history[first:] if entry.key.startswith(prefix)])

    def may_lack_events(self, prefix: str, after: int) -> bool:
        """Whether the history may have dropped a change that `events` would return."""
        return after < self.compacted and any(
            revision > after and (start.startswith(prefix) or prefix.startswith(start))
            for start, revision in self.dropped.items()
        )

    def _compact(self) -> None:
        """Drop the older half of the history, but no part of a transaction."""
        history = self.history
        count = len(history) // 2 + 1
        self.compacted = history[count - 1].revision
        while count < len(history) and history[count].revision == self.compacted:
            count += 1
        dropped = self.dropped
        for entry in history[:count]:
            dropped[entry.key + "\0"] = entry.revision
            self.characters -= len(entry.key) + len(entry.value or "")
        del history[:count]
        self._history_by_key.clear()
        self.dropped = _shortened(dropped)


def _shortened(revisions: dict[str, int]) -> dict[str, int]:
    """Truncate all prefixes to the greatest length that leaves at most `MAX_DROPPED` of them."""
    length = bisect_right(
        range(1, _DROPPED_LENGTH + 1),
        MAX_DROPPED,
        key=lambda length: len({text[:length] for text in revisions}),
    )
    return {text[:length]: revisions[text] for text in sorted(revisions, key=revisions.__getitem__)}
