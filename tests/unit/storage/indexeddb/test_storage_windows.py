"""Several windows with one journal, and databases that are removed or disconnected while open."""

import asyncio
from functools import partial
from operator import contains

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakeRequest
from tests.unit.storage.indexeddb.support import (
    NAME,
    Page,
    loaded,
    opened,
    settled,
    until_open,
)
from tests.unit.storage.refusals import is_refusal
from tests.waiting import eventually
from wraft.core import StorageError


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
    assert is_refusal(asleep.answers[b"awake"], "Another window has written")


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
    assert "browser has closed" in str(page.answers.pop(b"later"))
    assert set(page.answers.values()) == set(page.losses)


@pytest.mark.parametrize("first_sign", ["close", "UnknownError", "AbortError", "InvalidStateError"])
async def test_writes_continue_after_a_dropped_connection(first_sign: str) -> None:
    """The event `close` comes after the aborts of Chromium (UnknownError) and Firefox."""
    databases = FakeIndexedDb()
    page = await opened(databases)
    for record in b"first", b"second":
        if first_sign == "close":
            databases.disconnect(NAME)
        elif first_sign == "InvalidStateError":
            databases.stored[NAME].connections[0].close()
        else:
            databases.fail_next = FakeJsError(first_sign)
        page.put(record, record + b" waits")
        await eventually(partial(contains, page.answers, record + b" waits"))
    await page.storage.close()
    assert (page.losses, page.proxies, set(page.answers.values())) == ([], set(), {None})
    assert (await loaded(databases)).records == list(page.answers)
    assert list(page.answers) == [b"first", b"first waits", b"second", b"second waits"]


async def test_a_write_whose_confirmation_was_dropped_is_stored_once() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    page.put(b"record")
    databases.stored[NAME].transactions[0].oncomplete = None
    await settled(databases)
    assert page.answers == {}
    databases.disconnect(NAME)
    await page.storage.close()
    assert page.answers == {b"record": None}
    assert (await loaded(databases)).records == [b"record"]


async def test_reconnecting_is_tried_again() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    databases.fail_open = FakeJsError("UnknownError", "Connection to Indexed Database server lost")
    databases.disconnect(NAME)
    page.put_checkpoint(b"checkpoint")
    await page.storage.close()
    assert page.answers == {b"checkpoint": None}


@pytest.mark.parametrize("change", ["deleted", "emptied", "replaced", "older", "longer"])
@pytest.mark.parametrize("is_writing", [False, True])
async def test_a_reconnected_window_refuses_a_database_that_has_changed(
    change: str, is_writing: bool
) -> None:
    databases, elsewhere = FakeIndexedDb(), FakeIndexedDb()
    page, other = await opened(databases), await opened(elsewhere)
    other_records = {
        "replaced": [b"one", b"another"],
        "older": [b"one"],
        "longer": [b"one", b"two", b"three"],
    }
    for window, records in (page, [b"one", b"two"]), (other, other_records.get(change, [])):
        for record in records:
            window.put(record)
            await settled(databases)
    await other.storage.close()
    if is_writing:
        page.put(b"in flight")
    databases.evict(NAME)
    if change != "deleted":
        databases.stored[NAME] = elsewhere.stored[NAME]
    page.put(b"later")
    await page.storage.close()
    (loss,) = page.losses
    assert page.answers[b"later"] is page.answers.get(b"in flight", loss) is loss
    assert len(databases.committed) == 2
    assert (NAME in databases.stored) == (change != "deleted")
    assert page.proxies == set()


async def test_a_failed_disk_ends_the_reconnecting(monkeypatch: pytest.MonkeyPatch) -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    monkeypatch.setattr(databases, "refusal", lambda *_: FakeJsError("UnknownError"))
    page.put(b"record")
    await page.storage.close()
    (loss,) = page.losses
    assert "the disk failed" in str(loss)
    assert page.answers == {b"record": loss}
