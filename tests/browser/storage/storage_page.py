"""The Python code in the page of these tests: the conformance suites, and a simple member."""

import asyncio
import json
import random
import secrets
import traceback
from bisect import bisect
from contextlib import suppress
from unittest import SkipTest

from js import deleteDatabases, deleteFiller, fill, localStorage

from wraft.core import Journal
from wraft.core.errors import StorageInUse
from wraft.core.interfaces import Storage
from wraft.storage.indexeddb import (
    IndexedDbStorage,
    journal_name,
    this_browser,
)
from wraft.storage.indexeddb._storage import Done
from wraft.storage.localstorage import LocalStorage, local_area
from wraft.testing.conformance import LossyStorageConformance, StorageConformance

APP = "todo"
CLUSTER_NAME = "0123456789abcdef"
FULL = 16 * 1024
"""A storage counts as full when less than this is free, in bytes."""
EXPECTED_SKIPS = ("this platform cannot fork", "override damage", "the quota is small")


class Incompressible(IndexedDbStorage):
    """Stores data that Firefox cannot compress. Otherwise 100,000 equal bytes would always fit."""

    async def load(self) -> Journal:
        journal = await super().load()
        checkpoint = journal.checkpoint
        return Journal(
            [mix(record) for record in journal.records],
            None if checkpoint is None else mix(checkpoint),
        )

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(mix(record), done, sync=sync)

    def checkpoint(self, record: bytes, done: Done) -> None:
        super().checkpoint(mix(record), done)


def mix(data: bytes) -> bytes:
    """Combine data with random bytes. A second call returns the original data."""
    noise = random.Random(0).randbytes(len(data))
    mixed = int.from_bytes(data, "big") ^ int.from_bytes(noise, "big")
    return mixed.to_bytes(len(data), "big")


class Suite(StorageConformance):
    """Runs each test with a new member."""

    def setup_method(self) -> None:
        self.member = secrets.token_hex(8)

    async def teardown(self) -> None:
        """Free the space that the test used."""
        localStorage.clear()
        await deleteDatabases()


class IndexedDbSuite(Suite):
    """The whole journal in IndexedDB."""

    flushes = True

    async def open(self) -> Storage:
        return Incompressible(this_browser(), journal_name(APP, CLUSTER_NAME, self.member))

    async def crash(self, storage: Storage) -> None:
        """Close the database. As after a crash of the tab, the browser completes its writes."""
        assert isinstance(storage, IndexedDbStorage)
        if storage._connection is not None:
            storage._connection._database.close()

    async def refuse_writes(self) -> None:
        await fill(FULL)

    async def accept_writes(self) -> None:
        await deleteFiller()

    async def test_megabytes_can_be_stored(self) -> None:
        raise SkipTest("the quota is small, but Chromium always reports 10 GiB of free space")

    test_a_backlog_of_large_records_stays_in_order = test_megabytes_can_be_stored


class LocalSuite(Suite, LossyStorageConformance):
    """The journal in local storage, and its synced records in IndexedDB too."""

    async def open(self) -> Storage:
        return LocalStorage(local_area(), this_browser(), APP, CLUSTER_NAME, self.member)

    async def save_fast_place(self) -> None:
        keys = [str(localStorage.key(index)) for index in range(localStorage.length)]
        self.saved = {key: localStorage.getItem(key) for key in keys}

    async def restore_fast_place(self) -> None:
        localStorage.clear()
        for key, value in self.saved.items():
            localStorage.setItem(key, value)

    async def refuse_writes(self) -> None:
        size = 1 << 22
        while size >= FULL:
            try:
                localStorage.setItem(f"filler {secrets.token_hex(4)}", "x" * size)
            except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
                size //= 2

    async def accept_writes(self) -> None:
        for key in [str(localStorage.key(index)) for index in range(localStorage.length)]:
            if key.startswith("filler"):
                localStorage.removeItem(key)

    async def test_records_are_stored_while_the_memory_of_python_grows(self) -> None:
        records = [bytes(range(256)), b"\xff" * 70_000, b"more", b""]
        storage = await self.open()
        await storage.load()
        errors: list[Exception | None] = []
        for record in records:
            storage.append(record, errors.append, sync=False)
            # WebAssembly moves its memory when it grows, which invalidates JavaScript views of it.
            del bytearray(2**28)[:]
        await storage.close()
        assert errors == [None] * len(records)
        assert list((await (await self.open()).load()).records) == records

    async def test_open_locks_the_cluster_until_close_and_finds_the_member_again(self) -> None:
        first = await LocalStorage.open("opened", self.member)
        with suppress(StorageInUse):
            await LocalStorage.open("opened", self.member)
            raise AssertionError("it was opened twice")
        await first.load()
        await first.close()
        second = await LocalStorage.open("opened", self.member)
        await second.close()
        assert second.node_id == first.node_id

    async def test_a_checkpoint_removes_the_records_before_it(self) -> None:
        storage = await self.open()
        await storage.load()
        errors: list[Exception | None] = []
        for record in (b"1", b"2", b"3"):
            storage.append(record, errors.append, sync=False)
        storage.checkpoint(b"all", errors.append)
        storage.append(b"4", errors.append, sync=False)
        await storage.close()
        assert errors == [None] * 5
        keys = [str(localStorage.key(index)) for index in range(localStorage.length)]
        names = {key.rpartition("/")[2] for key in keys if f"/{self.member}/" in key}
        assert names == {"owner", "checkpoint", "r000000000004"}


async def run_suite(suite: type[Suite]) -> str:
    """Run all tests of a suite. Return None or an error text for each, as JSON."""
    results: dict[str, str | None] = {}
    for name in dir(suite):
        if not name.startswith("test_"):
            continue
        test = suite()
        test.setup_method()
        results[name] = None
        try:
            await getattr(test, name)()
        except SkipTest as skipped:
            if not any(reason in str(skipped) for reason in EXPECTED_SKIPS):
                results[name] = f"skipped: {skipped}"
        except Exception:  # noqa: BLE001  every error is a result
            results[name] = traceback.format_exc()
        await test.teardown()
    return json.dumps(results)


async def measure_space() -> list[int]:
    """Return the free space that a journal reports, and the size of the largest item that fits."""
    localStorage.clear()
    localStorage.setItem("theirs", "€" + "x" * 300_000)
    storage = await LocalStorage.open("space", CLUSTER_NAME)
    await storage.load()
    errors: list[Exception | None] = []
    for _ in range(10):
        storage.append(bytes(range(256)) * 200, errors.append)
    storage.append(bytes(range(256)) * 2000, errors.append)
    sizes = range(2 * storage.quota)
    largest = bisect(sizes, False, key=lambda size: not storage.can_store_checkpoint(size)) - 1
    storage.checkpoint(b"\xff" * largest, errors.append)
    storage.checkpoint(b"\xff" * 2_000_000, errors.append)
    for size in 1, 200, 2000:
        storage.append(bytes(range(256)) * size, errors.append)
    assert errors == [None] * 16, errors

    def is_refused(size: int) -> bool:
        try:
            localStorage.setItem("x", "x" * size)
        except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
            return True
        localStorage.removeItem("x")
        return False

    found = [storage.free_space(), bisect(sizes, False, key=is_refused)]
    await storage.close()
    localStorage.clear()
    return found


class Handover:
    """One tab's turn with a cluster in local storage."""

    async def open(self) -> list[object]:
        """Return the records after the checkpoint, the note, and whether any may be lost."""
        while not hasattr(self, "storage"):
            with suppress(StorageInUse):
                self.storage = await LocalStorage.open("handover", CLUSTER_NAME)
        note = localStorage.getItem("note") or None
        journal = await self.storage.load()
        return [[record.decode() for record in journal.records], note, journal.unclean_shutdown]

    async def write(self, last: str) -> None:
        """Write a record and a note behind a backlog of 10,000 changes."""
        errors: asyncio.Queue[Exception | None] = asyncio.Queue()
        self.storage.append(b"vote", errors.put_nowait, sync=True)
        assert await errors.get() is None
        for _ in range(5000):
            self.storage.append(bytes(100), errors.put_nowait)
        self.storage.checkpoint(b"all", errors.put_nowait)
        self.storage.append(last.encode(), errors.put_nowait)
        localStorage.setItem("note", last)
        assert [errors.get_nowait() for _ in range(5002)] == [None] * 5002


class Member:
    """Appends the numbers 1, 2, 3 ... to an `IndexedDbStorage`, and counts those acknowledged."""

    def __init__(self, member: str) -> None:
        self.acknowledged = 0
        self.refused: str | None = None
        self.lost: str | None = None
        self._last = 0
        self.storage = IndexedDbStorage(
            this_browser(), journal_name(APP, CLUSTER_NAME, member), on_lost=self._on_lost
        )

    async def load(self) -> list[int]:
        """Return the stored numbers."""
        found = [int(record) for record in (await self.storage.load()).records]
        self._last = self.acknowledged = len(found)
        return found

    def append(self) -> None:
        """Append the next number."""
        self._last += 1
        self.storage.append(b"%d" % self._last, self._done)

    def append_forever(self) -> None:
        """Append a number each millisecond, until one is refused."""
        self.append()
        if self.refused is None:
            asyncio.get_running_loop().call_later(0.001, self.append_forever)

    def _done(self, error: Exception | None) -> None:
        if error is None:
            self.acknowledged += 1
        else:
            self.refused = f"{type(error).__name__}: {error}"

    def _on_lost(self, error: Exception) -> None:
        self.lost = f"{type(error).__name__}: {error}"
