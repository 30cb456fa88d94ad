"""Programs that use the servers. Each checks what the documents promise it."""

from __future__ import annotations

import asyncio
import itertools
import random
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, field

from wraft.coordination import Cluster, Compacted, LeaseLost, Lock
from wraft.core import NoLeader, OutcomeUnknown
from wraft.testing.linearizability import Recorder

EXPECTED = (NoLeader, OutcomeUnknown, LeaseLost)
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
    watched: dict[str, str] = field(default_factory=dict)
    token: int = 0
    holder: tuple[int, Lock] | None = None
    """The last holder of the lock, with the number of restores before it."""
    queued: set[str] = field(default_factory=set)
    taken: set[str] = field(default_factory=set)
    finished: set[str] = field(default_factory=set)

    def is_current(self, name: str) -> bool:
        """Whether a counter or an item is newer than the last restore."""
        return name.endswith(f"@{self.restores}")


async def count(cluster: Cluster, seen: Observations) -> None:
    """Add to counters and read them. The history must be linearizable."""
    name = f"client-{id(cluster)}"
    for number in itertools.count():
        if not seen.is_writing:
            return
        key, amount = f"{COUNTERS}{number % 3}@{seen.restores}", random.randrange(2)
        call = seen.history.called(name, key, amount)
        with suppress(*EXPECTED):
            value = await cluster.add(key) if amount else int(await cluster.get(key) or 0)
            if seen.is_current(key):
                seen.history.returned(call, value)
                seen.progress["counters"] += 1
        await asyncio.sleep(_PAUSE)


async def watch(cluster: Cluster, seen: Observations) -> None:
    """Each change arrives once and in order: so each counter grows by one, until `Compacted`."""
    revision = 0
    while True:
        try:
            found = await cluster.entries(COUNTERS)
        except EXPECTED:
            continue
        assert found.revision >= revision, f"the revision went from {revision} to {found.revision}"
        seen.watched = {entry.key: entry.value or "" for entry in found.entries}
        revision = found.revision
        changes = cluster.watch(COUNTERS, after=revision)
        with suppress(Compacted):
            while True:
                with suppress(*EXPECTED):
                    change = await anext(changes)
                    before = int(seen.watched.get(change.key, 0))
                    assert change.revision > revision, f"{change} after revision {revision}"
                    assert change.value == str(before + 1), f"{change} after the value {before}"
                    seen.watched[change.key], revision = change.value, change.revision
                    seen.progress["watch"] += 1


async def lock(cluster: Cluster, seen: Observations) -> None:
    """One program at a time has a lock, and tokens only grow, also over a restore."""
    while seen.is_writing:
        restores = seen.restores
        with suppress(*EXPECTED):
            async with cluster.lock("job") as held:
                if held.is_held and restores == seen.restores:
                    assert held.token > seen.token, f"token {held.token} after {seen.token}"
                    if seen.holder is not None and seen.holder[0] == restores:
                        assert not seen.holder[1].is_held, "two programs have the lock"
                    seen.token, seen.holder = held.token, (restores, held)
                    seen.progress["lock"] += 1
                    await asyncio.sleep(4 * _PAUSE)


async def produce(cluster: Cluster, seen: Observations) -> None:
    """Put items into a queue. Each must be taken in the end."""
    numbers = itertools.count()
    while seen.is_writing:
        item = f"{next(numbers)}@{seen.restores}"
        with suppress(*EXPECTED):
            await cluster.queue("work").put(item)
            seen.queued.add(item)
        await asyncio.sleep(4 * _PAUSE)


async def consume(cluster: Cluster, seen: Observations) -> None:
    """An item whose block has ended without an error never comes again."""
    while True:
        with suppress(*EXPECTED):
            async with cluster.queue("work").take() as item:
                is_repeated = item.value in seen.finished and seen.is_current(item.value)
                assert not is_repeated, f"the finished item {item.value} came again"
                seen.taken.add(item.value)
            seen.finished.add(item.value)
            seen.progress["queue"] += 1


Program = Callable[[Cluster, Observations], Coroutine[None, None, None]]
WRITERS: tuple[Program, ...] = (count, count, lock, lock, produce)
"""These end when `is_writing` is false."""
READERS: tuple[Program, ...] = (watch, consume)
