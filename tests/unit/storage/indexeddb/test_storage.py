"""What the conformance suite (`tests/conformance/test_indexeddb.py`) does not cover."""

import asyncio
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakePage
from tests.unit.storage.indexeddb.support import (
    NAME,
    Page,
    loaded,
    opened,
    settled,
)
from tests.unit.storage.refusals import is_refusal
from wraft.core import StorageError
from wraft.core.errors import StorageFull
from wraft.core.interfaces import BoundedStorage
from wraft.storage.indexeddb import IndexedDbStorage

LARGE = bytes(100_000)


def records(count: int) -> list[bytes]:
    return [b"record %d" % number for number in range(count)]


async def test_records_that_wait_share_a_transaction() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(*records(100))
    committed = await settled(databases)
    assert list(page.answers.values()) == [None] * 100
    # The first record starts a transaction immediately. All others wait for it.
    # Each one looks for blocks of other windows, and adds one.
    assert [transaction.request_count for transaction in committed] == [2, 2]
    assert (await loaded(databases)).records == records(100)


async def test_records_that_callbacks_append_share_a_transaction() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    databases.held = True
    page.put(b"first", b"second")
    more = iter(records(50))
    for _ in range(50):
        page.storage.append(b"third", lambda _: page.put(next(more)))
    databases.release()
    assert len(await settled(databases)) == 3


async def test_a_checkpoint_runs_alone_with_the_records_after_it() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(b"before")
    page.put_checkpoint(b"checkpoint")
    page.put(LARGE)
    databases.held = True
    await settled(databases)
    assert len(databases.stored[NAME].transactions) == 1
    databases.release()
    await settled(databases)
    assert page.answers == {b"before": None, b"checkpoint": None, LARGE: None}
    journal = await loaded(databases)
    assert (journal.checkpoint, journal.records) == (b"checkpoint", [LARGE])
    page.put_checkpoint(b"another")
    page.put(LARGE[1:] + b"1", LARGE[1:] + b"2")
    assert len(databases.stored[NAME].transactions) == 1, "nothing starts beside a checkpoint"


async def test_records_that_a_waiting_checkpoint_replaces_are_not_written() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    databases.held = True
    page.put(*records(7))
    page.put_checkpoint(b"checkpoint")
    page.put(b"after")
    databases.release()
    committed = await settled(databases)
    assert list(page.answers) == [*records(7), b"checkpoint", b"after"]
    assert len(committed) == 2
    # The head, the checkpoint, and the record.
    assert len(databases.stored[NAME].data) == 3


@pytest.mark.parametrize("failing", ["record", "checkpoint", "removal"])
async def test_a_transaction_that_fails_while_it_is_built_stores_nothing(failing: str) -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(b"acknowledged")
    await settled(databases)
    reports: list[dict[str, object]] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, report: reports.append(report))

    def fail(*_: object) -> None:
        raise FakeJsError("RangeError", "Array buffer allocation failed")

    broken = {"key_range": SimpleNamespace(bound=fail)} if failing == "removal" else {"to_js": fail}
    page.storage._browser = replace(page.browser, **broken)
    (page.put if failing == "record" else page.put_checkpoint)(b"refused")
    await settled(databases)
    assert is_refusal(page.answers[b"refused"], "refused access")
    assert reports == []
    await page.storage.close()
    journal = await loaded(databases)
    assert (journal.checkpoint, journal.records) == (None, [b"acknowledged"])


async def test_close_stores_everything_and_leaves_nothing_open() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(*records(20))
    closing = asyncio.ensure_future(page.storage.close())
    await asyncio.sleep(0)
    page.put(b"too late")
    await closing
    assert is_refusal(page.answers.pop(b"too late"), "is closed")
    assert page.answers == dict.fromkeys(records(20))
    assert page.proxies == set()
    assert databases.stored[NAME].connections == []


async def test_writes_that_fail_during_close_are_answered() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    databases.fail_next = FakeJsError("QuotaExceededError")
    page.put(b"refused", b"waiting")
    await page.storage.close()
    assert [type(error) for error in page.answers.values()] == [StorageFull] * 2
    assert page.proxies == set()


async def test_writes_before_load_fail_and_a_closed_storage_does_not_load() -> None:
    page = Page(FakeIndexedDb())
    page.put(b"early")
    page.put_checkpoint(b"early, too")
    assert [type(error) for error in page.answers.values()] == [StorageError] * 2
    await page.storage.close()
    with pytest.raises(RuntimeError, match="loads only once"):
        await page.storage.load()


async def test_free_space_is_what_the_browser_grants_minus_what_was_written() -> None:
    databases = FakeIndexedDb(quota=5_000_000)
    page = await opened(databases)
    storage = page.storage
    assert isinstance(storage, BoundedStorage)
    before = storage.free_space()
    page.put(bytes(100_000))
    after = storage.free_space()
    assert before is not None
    assert after is not None
    assert 100_000 <= before - after <= 100_100
    assert storage.can_store_checkpoint(1_500_000)
    assert not storage.can_store_checkpoint(2_500_000)


async def test_without_a_storage_manager_the_free_space_is_unknown() -> None:
    page = FakePage(FakeIndexedDb())
    storage = IndexedDbStorage(replace(page.browser, storage_manager=None), NAME)
    await storage.load()
    assert storage.free_space() is None
    assert storage.can_store_checkpoint(10**12)
    await storage.close()
    assert page.proxies == set()


async def test_used_is_the_size_of_the_stored_values() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    assert (page.storage.used, page.storage.quota) == (0, databases.quota)
    for number in range(3):
        page.put(bytes(1000 + number))
        await settled(databases)
        sizes = [len(value) for key, value in databases.stored[NAME].data.items() if key]
        assert page.storage.used == sum(sizes) > 1000 * (number + 1)
    await page.storage.close()
    again = await opened(databases)
    assert again.storage.used == page.storage.used
    again.put_checkpoint(b"all")
    await settled(databases)
    assert 3 < again.storage.used < 20


async def test_a_record_must_be_bytes() -> None:
    page = await opened(FakeIndexedDb())
    for write in (page.storage.append, page.storage.checkpoint):
        with pytest.raises(TypeError, match="record must be bytes, not str"):
            write("text", print)  # type: ignore[arg-type]
