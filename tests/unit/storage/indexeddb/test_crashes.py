"""Random histories of windows that use one journal, with refused writes and losses of power.

Each window must load all acknowledged records in order, and no refused one.
"""

import asyncio
from random import Random

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, fake_browser
from tests.unit.recorded_writes import RecordedWrites
from tests.unit.storage.indexeddb.support import NAME, settled
from wraft.core import Journal
from wraft.storage.indexeddb import IndexedDbStorage

HISTORIES = 200


class Window(RecordedWrites):
    """A window with a loaded journal."""

    loaded: Journal

    def check(self, found: Journal) -> None:
        """Check the journal that the next window has loaded."""
        stored = self.stored(found)
        assert stored >= self.acknowledged, "an acknowledged write is lost"
        assert stored == self.acknowledged or not self.refused, "a refused write is loaded"


async def open_window(databases: FakeIndexedDb, random: Random) -> Window:
    storage = IndexedDbStorage(fake_browser(databases), NAME)
    return Window(storage, await storage.load(), random)


async def run_window(
    databases: FakeIndexedDb, random: Random, last: Window | None, two: bool
) -> Window:
    """Run a window until it closes or the power fails. Check what the last one has left."""
    window = await open_window(databases, random)
    if last is not None:
        last.check(window.loaded)
    other = await open_window(databases, random) if two else None
    for _ in range(random.randint(5, 40)):
        await step(databases, random, window)
        # The first window that writes wins, so the other one must start later.
        if other is not None and window.acknowledged and random.random() < 0.1:
            other.write()
    databases.fail_next = None
    windows = [window] if other is None else [window, other]
    for tab in windows:
        tab.is_closing = True
    if random.random() < 0.5:
        databases.lose_power()
    else:
        databases.release()
        for tab in windows:
            await tab.storage.close()
    await settled(databases)
    assert other is None or not other.acknowledged, "both windows have written"
    return window


async def step(databases: FakeIndexedDb, random: Random, window: Window) -> None:
    """Write, or let the browser do something."""
    choice = random.random()
    if choice < 0.55:
        window.write()
    elif choice < 0.7:
        databases.held = not databases.held
        if not databases.held:
            databases.release()
    elif choice < 0.73:
        databases.fail_next = FakeJsError("QuotaExceededError")
    else:
        for _ in range(random.randint(1, 6)):
            await asyncio.sleep(0)


@pytest.mark.slow
@pytest.mark.parametrize("two_windows", [False, True])
async def test_each_window_loads_what_the_last_one_acknowledged(two_windows: bool) -> None:
    for seed in range(HISTORIES):
        random, databases = Random(seed), FakeIndexedDb(quota=10**9)
        window: Window | None = None
        try:
            for _ in range(random.randint(2, 5)):
                window = await run_window(databases, random, window, two_windows)
        except AssertionError as error:
            error.add_note(f"seed {seed}")
            raise
