"""Several windows with one journal, and databases that are removed while they are open."""

import asyncio

import pytest

from tests.unit.storage.indexeddb.support import (
    NAME,
    Page,
    loaded,
    opened,
    settled,
    until_open,
)
from tests.unit.storage.refusals import is_refusal
from wraft.core import StorageError
from wraft.storage.indexeddb.fake import FakeIndexedDb, FakeJsError, FakeRequest


async def test_the_second_window_that_writes_fails() -> None:
    databases = FakeIndexedDb()
    one, other = await opened(databases), await opened(databases)
    one.put(b"first")
    await settled(databases)
    other.put(b"second")
    await settled(databases)
    one.put(b"third")
    await settled(databases)
    assert is_refusal(other.answers[b"second"], "Another window has written")
    assert (await loaded(databases)).records == [b"first", b"third"]


@pytest.mark.parametrize("is_checkpoint", [False, True])
async def test_the_second_window_fails_after_checkpoints_as_well(is_checkpoint: bool) -> None:
    databases = FakeIndexedDb()
    (await opened(databases)).put(b"earlier")
    await settled(databases)
    one, other = await opened(databases), await opened(databases)
    one.put(b"first", b"second")
    for checkpoint in (b"checkpoint", b"larger checkpoint"):
        one.put_checkpoint(checkpoint)
        await settled(databases)
    (other.put_checkpoint if is_checkpoint else other.put)(b"late")
    one.put(b"third")
    await settled(databases)
    assert is_refusal(other.answers[b"late"], "Another window has written")
    journal = await loaded(databases)
    assert (journal.checkpoint, journal.records) == (b"larger checkpoint", [b"third"])


async def test_a_window_that_has_slept_cannot_write_after_two_others() -> None:
    databases = FakeIndexedDb()
    asleep, second = await opened(databases), await opened(databases)
    second.put(b"record of the second")
    second.put_checkpoint(b"checkpoint of the second")
    await settled(databases)
    third = await opened(databases)
    third.put(b"record of the third")
    await settled(databases)
    third.put_checkpoint(b"checkpoint of the third")
    await settled(databases)
    asleep.put_checkpoint(b"awake")
    await settled(databases)
    third.put(b"after it")
    await settled(databases)
    journal = await loaded(databases)
    assert (journal.checkpoint, journal.records) == (b"checkpoint of the third", [b"after it"])


async def test_a_window_lets_another_one_remove_its_database_and_stops() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    request = databases.deleteDatabase(NAME)
    blocked: list[object] = []
    request.onblocked = blocked.append
    await settled(databases)
    assert blocked == []
    assert NAME not in databases.stored
    assert len(page.losses) == 1
    page.put(b"too late")
    assert is_refusal(page.answers[b"too late"], "Another window has deleted")
    await page.storage.close()
    assert page.proxies == set()


async def test_a_removal_during_the_load_fails_the_load() -> None:
    databases = FakeIndexedDb()
    page = Page(databases)
    loading = asyncio.ensure_future(page.storage.load())
    await until_open(databases)
    databases.delete(FakeRequest(), NAME)
    with pytest.raises(StorageError, match="Another window has deleted"):
        await loading
    assert page.proxies == set()


async def test_running_transactions_fail_when_the_browser_clears_the_site() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(b"running", b"waiting", b"waiting too")
    databases.evict(NAME)
    await settled(databases)
    page.put(b"later")
    assert len(page.losses) == 1
    assert is_refusal(page.answers.pop(b"later"), "browser has closed")
    assert set(page.answers.values()) == set(page.losses)


@pytest.mark.parametrize("first_sign", ["UnknownError", "AbortError", "InvalidStateError"])
async def test_a_write_can_notice_first_that_the_browser_has_closed_the_database(
    first_sign: str,
) -> None:
    """The event `close` comes after the aborts of Chromium (UnknownError) and Firefox."""
    databases = FakeIndexedDb()
    page = await opened(databases)
    if first_sign == "InvalidStateError":
        databases.stored[NAME].connections[0].is_open = False
    else:
        databases.fail_next = FakeJsError(first_sign)
    page.put(b"record")
    await settled(databases)
    (loss,) = page.losses
    assert "the site's data was deleted" in str(loss)
    assert page.answers == {b"record": loss}
    databases.evict(NAME)
    assert page.losses == [loss]
