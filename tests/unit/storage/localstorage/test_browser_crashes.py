"""Random histories of pages that use one `LocalStorage`, with crashes and refused writes.

Each page checks what the one before has left: every acknowledged record is there, or the journal
says that records may be missing. A synced record is never lost.
"""

from __future__ import annotations

import asyncio
from random import Random

import pytest

from tests.fakes.indexeddb import FakeJsError
from tests.unit.recorded_writes import RecordedWrites, Write
from tests.unit.storage.localstorage.browser import FakeBrowser
from wraft.core import Journal
from wraft.storage.localstorage import QUOTA, LocalStorage

HISTORIES, PARTS = 200, 4


class Page(RecordedWrites):
    """A page with a loaded journal, and how it ended."""

    loaded: Journal
    crashed = False
    has_marker = False

    def check(self, found: Journal) -> None:
        """Check the journal that the next page loads."""
        stored = self.stored(found)
        has_lost = stored < self.acknowledged
        assert self.crashed or not has_lost, "an acknowledged write is lost without a crash"
        assert found.unclean_shutdown or not has_lost, "a loss is not detected"

        synced = [write.record for write in self.writes if write.sync]
        acknowledged = [write.record for write in self.writes[: self.acknowledged] if write.sync]
        if acknowledged:
            newest = synced.index(acknowledged[-1])
            assert found.last_synced in synced[newest:], "a synced record is lost"
        else:
            assert found.last_synced in [self.loaded.last_synced, *synced]

        still_unclean = self.loaded.unclean_shutdown and not acknowledged
        assert found.unclean_shutdown or not still_unclean, "an unclean shutdown is forgotten"
        is_clean = self.has_marker and not self.refused and not still_unclean
        assert not (found.unclean_shutdown and is_clean), "a clean shutdown is forgotten"


class History:
    """One browser, and random events in its pages."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.browser = FakeBrowser()

    async def run_page(self, before: Page | None) -> Page:
        """Load a page, check what the one before has left, write, and end the page."""
        while self.random.random() < 0.3:
            await self.interrupt_load(before)
        area = self.browser.area
        on_disk = [dict(area.items)]  # A crash can bring back the marker of the page before.
        storage = self.browser.open_page()
        loaded = await storage.load()
        if before is not None:
            before.check(loaded)
        page = Page(storage, loaded, self.random)
        if not loaded.records and loaded.checkpoint is None and loaded.last_synced is None:
            page.write(Write(b"the first record is synced", sync=True))
        on_disk.append(dict(area.items))
        for _ in range(self.random.randint(5, 40)):
            await self.step(page)
            if self.random.random() < 0.3:
                on_disk.append(dict(area.items))
        area.quota, self.browser.databases.fail_next = QUOTA, None
        await self.end(page, storage, on_disk)
        return page

    async def interrupt_load(self, before: Page | None) -> None:
        """Close the page or crash the browser before the journal is loaded."""
        area, databases = self.browser.area, self.browser.databases
        storage = self.browser.open_page()
        on_disk = [dict(area.items)]
        if self.random.random() < 0.1:
            databases.fail_next = FakeJsError("QuotaExceededError")
        loading = asyncio.ensure_future(storage.load())
        for _ in range(self.random.randint(0, 20)):
            await asyncio.sleep(0)
            on_disk.append(dict(area.items))
        if self.random.random() < 0.8:
            storage.stop()
        else:
            area.items = self.random.choice(on_disk)
            if before is not None:
                before.has_marker = False
        databases.lose_power()
        left = dict(area.items)
        loading.cancel()
        await asyncio.gather(loading, return_exceptions=True)
        area.items = left  # a closed page does not handle the cancellation
        databases.fail_next = None

    async def step(self, page: Page) -> None:
        """Write, or let the browser do something."""
        random, databases = self.random, self.browser.databases
        choice = random.random()
        if choice < 0.55:
            page.write()
        elif choice < 0.7:
            databases.held = not databases.held
            if not databases.held:
                databases.release()
        elif choice < 0.72:
            databases.fail_next = FakeJsError("QuotaExceededError")
        elif choice < 0.74:
            self.browser.area.quota = self.browser.area.used + random.randint(0, 80)
        else:
            for _ in range(random.randint(1, 6)):
                await asyncio.sleep(0)

    async def end(self, page: Page, storage: LocalStorage, on_disk: list[dict[str, str]]) -> None:
        page.is_closing = True
        match self.random.choice(["close", "stop", "page crash", "browser crash", "browser crash"]):
            case "close":
                self.browser.databases.release()
                await storage.close()
                page.has_marker = True
            case "stop":
                storage.stop()
                page.has_marker = True
            case "browser crash":
                self.browser.area.items = dict(self.random.choice(on_disk))
                page.crashed = True
        self.browser.databases.lose_power()


@pytest.mark.slow
@pytest.mark.parametrize("part", range(PARTS))
async def test_losses_are_detected_and_synced_records_are_kept(part: int) -> None:
    for seed in range(part, HISTORIES, PARTS):
        history = History(seed)
        page: Page | None = None
        try:
            for _ in range(history.random.randint(2, 5)):
                page = await history.run_page(page)
        except AssertionError as error:
            error.add_note(f"in the history with seed {seed}")
            raise
