"""Queries, which are plain data and can be answered from any member's state."""

from itertools import islice
from typing import Final, Protocol, TypeAlias, TypeVar

from msgspec import Struct

from wraft.coordination._state.coordination import Coordination
from wraft.coordination._state.queues import Item
from wraft.coordination._state.store import Entry
from wraft.core import TooLarge

MAX_ENTRIES: Final = 100_000
"""The most keys that a query returns. A member cannot send heartbeats while collecting them."""

Answer_co = TypeVar("Answer_co", covariant=True)


class Query(Protocol[Answer_co]):
    """A question about the state."""

    def answer(self, state: Coordination, /) -> Answer_co:
        """Return the answer. For a query that waits, None means that there is no answer yet."""
        ...


class Entries(Struct, frozen=True, array_like=True):
    """The keys with a prefix, in order, and the revision at which they were read."""

    entries: tuple[Entry, ...]
    revision: int


class Changes(Struct, frozen=True, array_like=True):
    """All changes up to a revision of the state, in their order."""

    events: tuple[Entry, ...]
    revision: int
    gap: str = ""
    """Why changes are missing, if some may be. There are no events then."""


class Holder(Struct, frozen=True, array_like=True):
    """A holder of a lock, with its fencing token."""

    owner: str
    token: int


class GetEntry(Struct, frozen=True, array_like=True, tag="entry"):
    """Read one key."""

    key: str

    def answer(self, state: Coordination, /) -> Entry:
        """Return the entry, whose value is None if the key does not exist."""
        return state.store.entries.get(self.key) or Entry(self.key)


class GetEntries(Struct, frozen=True, array_like=True, tag="entries"):
    """Read all keys with a prefix."""

    prefix: str = ""

    def answer(self, state: Coordination, /) -> Entries:
        """Return the entries, or raise `TooLarge` if there are more than `MAX_ENTRIES`."""
        entries = tuple(islice(state.store.scan(self.prefix), MAX_ENTRIES + 1))
        if len(entries) > MAX_ENTRIES:
            raise TooLarge(f"more than {MAX_ENTRIES} keys have this prefix: use longer prefixes")
        return Entries(entries, state.revision)


class GetRevision(Struct, frozen=True, array_like=True, tag="revision"):
    """Ask for the revision of the state."""

    def answer(self, state: Coordination, /) -> int:
        return state.revision


class GetChanges(Struct, frozen=True, array_like=True, tag="changes"):
    """Wait for changes of keys with a prefix."""

    prefix: str
    after: int

    def answer(self, state: Coordination, /) -> Changes | None:
        """Return all changes after the revision `after`, or None if there are none yet."""
        store = state.store
        if state.forced_revision and self.after < state.forced_revision:
            gap = (
                "the cluster was recovered from a backup or a survivor after revision "
                f"{self.after}, so changes may have been undone"
            )
            return Changes((), state.revision, gap)
        if store.may_lack_events(self.prefix, self.after):
            return Changes((), state.revision, f"the changes after revision {self.after} are gone")
        events = store.events(self.prefix, self.after)
        return Changes(events, state.revision) if events else None


class GetHolders(Struct, frozen=True, array_like=True, tag="holders"):
    """Ask who has a lock."""

    name: str

    def answer(self, state: Coordination, /) -> tuple[Holder, ...]:
        """Return all holders. Only a semaphore can have more than one."""
        return tuple(Holder(claim.owner, claim.token) for claim in state.locks.holders(self.name))


class GetToken(Struct, frozen=True, array_like=True, tag="token"):
    """Wait until a claim has its lock."""

    name: str
    lease: int
    claim: int
    revision: int
    """The state had the claim at this revision."""

    def answer(self, state: Coordination, /) -> int | None:
        """Return the fencing token, or 0 if the claim is gone."""
        if state.revision < self.revision:
            return None
        claim = state.locks.find(self.name, self.lease, self.claim)
        return 0 if claim is None else claim.token or None


class GetItem(Struct, frozen=True, array_like=True, tag="item"):
    """Wait until a claim has an item of a queue."""

    queue: str
    lease: int
    claim: int
    revision: int
    """The state had the claim at this revision."""

    def answer(self, state: Coordination, /) -> Item | None:
        """Return the item, or one with the number 0 if the claim is gone."""
        if state.revision < self.revision:
            return None
        taker = state.queues.find(self.queue, self.lease, self.claim)
        return Item(0, "") if taker is None else taker.item


AnyQuery: TypeAlias = (
    GetEntry | GetEntries | GetRevision | GetChanges | GetHolders | GetToken | GetItem
)
