"""Helpers of the tests of wraft.storage.indexeddb."""

import asyncio
from collections.abc import Callable

from tests.fakes.indexeddb import FakeIndexedDb, FakePage, FakeTransaction, fake_browser
from wraft.core import Journal
from wraft.storage.indexeddb import IndexedDbStorage, journal_name
from wraft.storage.indexeddb.unstable import synced_name
from wraft.testing.conformance._waiting import turns

APP = "todo"
CLUSTER = "0123456789abcdef"
OTHER_CLUSTER = "fedcba9876543210"
MEMBER = "00000000000000aa"
OTHER_MEMBER = "00000000000000bb"
NAME = journal_name(APP, CLUSTER, MEMBER)
SYNCED_NAME = synced_name(APP, CLUSTER, MEMBER)

Answers = list[Exception | None]


class Page(FakePage):
    """A page with one storage."""

    def __init__(self, databases: FakeIndexedDb, name: str = NAME) -> None:
        super().__init__(databases)
        self.losses: list[Exception] = []
        self.answers: dict[bytes, Exception | None] = {}
        """The answer for each record, in the order in which the answers came."""
        self.storage = IndexedDbStorage(self.browser, name, on_lost=self.losses.append)

    def put(self, *records: bytes) -> None:
        for record in records:
            self.storage.append(record, self._done(record))

    def put_checkpoint(self, record: bytes) -> None:
        self.storage.checkpoint(record, self._done(record))

    def _done(self, record: bytes) -> Callable[[Exception | None], None]:
        def done(error: Exception | None) -> None:
            assert record not in self.answers
            self.answers[record] = error

        return done


async def opened(databases: FakeIndexedDb, name: str = NAME) -> Page:
    """A page with a loaded storage."""
    page = Page(databases, name)
    await page.storage.load()
    return page


async def loaded(databases: FakeIndexedDb, name: str = NAME) -> Journal:
    """What a new storage loads."""
    storage = IndexedDbStorage(fake_browser(databases), name)
    try:
        return await storage.load()
    finally:
        await storage.close()


async def settled(databases: FakeIndexedDb) -> list[FakeTransaction]:
    """Wait until nothing happens any more. Return all transactions that have committed so far."""
    await turns()
    return databases.committed


async def until_open(databases: FakeIndexedDb) -> None:
    """Wait until the database is open, before the task that opens it continues."""
    for _ in range(20):
        if NAME in databases.stored and databases.stored[NAME].connections:
            return
        await asyncio.sleep(0)
    raise AssertionError("the database was not opened")
