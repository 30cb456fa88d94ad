"""Programs that use the servers. Each checks what the documents promise it."""

from __future__ import annotations

import asyncio
import itertools
import random
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field

from wraft.coordination import Cluster, Conflict, Coordination, Entry, Lock, LockLost
from wraft.core import NoLeader, OutcomeUnknown
from wraft.node import Client
from wraft.testing.linearizability import Recorder

EXPECTED = (NoLeader, OutcomeUnknown, LockLost)
"""What a call may raise during a fault. Any other error fails the run."""
COUNTERS = "counters/"
_PAUSE = 0.05


@dataclass
class Observations:
    """What all clients have seen. Most rules hold only from one restore to the next."""

    restores: int = 0
    progress: dict[str, int] = field(
        default_factory=lambda: dict.fromkeys(("counters", "watch", "lock", "queue"), 0)
    )
    is_writing: bool = True
    history: Recorder[int, int] = field(default_factory=Recorder)
    revision: int = 0
    """The highest revision that a write has returned."""
    watched: list[Entry] = field(default_factory=list)
    token: int = 0
    holder: tuple[int, Lock] | None = None
    """The last holder of the lock, with the number of restores before it."""
    queued: set[str] = field(default_factory=set)
    taken: set[str] = field(default_factory=set)
    finished: set[str] = field(default_factory=set)

    def is_current(self, name: str) -> bool:
        """Whether a counter or an item is newer than the last restore."""
        return name.endswith(f"@{self.restores}")


async def count(client: Client[Coordination], seen: Observations) -> None:
    """Read counters and increment them by compare-and-swap. The history must be linearizable."""
    cluster, name = Cluster(client), f"client-{id(client)}"

    async def read(key: str) -> Entry:
        call = seen.history.called(name, key, 0)
        entry = await cluster.entry(key)
        if seen.is_current(key):
            seen.history.returned(call, int(entry.value or 0))
        return entry

    async def increment(entry: Entry) -> None:
        key, value, before = entry.key, int(entry.value or 0) + 1, seen.revision
        call = seen.history.called(name, key, 1)
        try:
            revision = await cluster.put(key, str(value), revision=entry.revision)
        except Conflict:
            if seen.is_current(key):  # Otherwise the old cluster may have applied it.
                seen.history.refused(call)
            return
        assert revision > before, f"the revision went from {before} to {revision}"
        seen.revision = max(seen.revision, revision)
        if seen.is_current(key):
            seen.history.returned(call, value)
            seen.progress["counters"] += 1

    while seen.is_writing:
        with suppress(*EXPECTED):
            await increment(await read(f"{COUNTERS}{random.randrange(3)}@{seen.restores}"))
        await asyncio.sleep(_PAUSE)


async def watch(client: Client[Coordination], seen: Observations) -> None:
    """A watch outlasts every fault, and only a restore takes it back to an earlier state."""
    async for entries in client.watch(Coordination.entries(COUNTERS)):
        counts = {entry.key: int(entry.value or 0) for entry in entries}
        for old in seen.watched:
            if seen.is_current(old.key):
                assert counts.get(old.key, 0) >= int(old.value or 0), f"{counts} after {old}"
        seen.watched = entries
        seen.progress["watch"] += 1


async def lock(client: Client[Coordination], seen: Observations) -> None:
    """One program at a time has a lock, and tokens only grow, also over a restore."""
    while seen.is_writing:
        restores = seen.restores
        with suppress(*EXPECTED):
            async with Cluster(client).lock("job") as held:
                if held.is_held and restores == seen.restores:
                    assert held.token > seen.token, f"token {held.token} after {seen.token}"
                    if seen.holder is not None and seen.holder[0] == restores:
                        assert not seen.holder[1].is_held, "two programs have the lock"
                    seen.token, seen.holder = held.token, (restores, held)
                    seen.progress["lock"] += 1
                    await asyncio.sleep(4 * _PAUSE)


async def produce(client: Client[Coordination], seen: Observations) -> None:
    """Put items into a queue. Each must be taken in the end."""
    numbers = itertools.count()
    while seen.is_writing:
        item = f"{next(numbers)}@{seen.restores}"
        with suppress(*EXPECTED):
            await Cluster(client).queue("work").put(item)
            seen.queued.add(item)
        await asyncio.sleep(4 * _PAUSE)


async def consume(client: Client[Coordination], seen: Observations) -> None:
    """An item whose block has ended without an error never comes again."""
    while True:
        with suppress(*EXPECTED):
            async with Cluster(client).queue("work").take() as item:
                is_repeated = item.value in seen.finished and seen.is_current(item.value)
                assert not is_repeated, f"the finished item {item.value} came again"
                seen.taken.add(item.value)
            seen.finished.add(item.value)
            seen.progress["queue"] += 1


Program = Callable[[Client[Coordination], Observations], Coroutine[None, None, None]]
WRITERS: tuple[Program, ...] = (count, count, lock, lock, produce)
"""These end when `is_writing` is false."""
READERS: tuple[Program, ...] = (watch, consume)
