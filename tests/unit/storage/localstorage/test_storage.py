"""What the conformance suite (`tests/conformance/test_localstorage.py`) does not cover."""

import sys
from collections.abc import Callable
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from tests.fakes.indexeddb import FakeJsError
from tests.fakes.localstorage import FakeArea, Missing
from tests.unit.storage.localstorage.support import (
    PREFIX,
    append,
    checkpoint,
    fail,
    loaded,
    opened,
    run,
)
from tests.unit.storage.refusals import is_refusal
from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, StorageFailed, StorageFull
from wraft.storage.localstorage import local_area
from wraft.storage.localstorage._unsynced import UnsyncedJournal

FIRST = f"{PREFIX}r000000000001"


def test_used_counts_keys_and_values() -> None:
    area = FakeArea()
    storage = opened(area)
    assert storage.used == area.used > 0
    append(storage, b"\xff" * 10)
    assert storage.used == area.used
    checkpoint(storage, b"\x3d\xd8\x00\xde!")
    append(storage, b"")
    assert storage.used == area.used
    assert opened(area).used == area.used


def test_an_exception_of_done_reaches_the_caller() -> None:
    def done(error: Exception | None) -> None:
        raise KeyError(error)

    storage = opened(FakeArea())
    with pytest.raises(KeyError):
        storage.append(b"1", done)
    assert append(storage, b"2") is None


def test_a_record_must_be_bytes() -> None:
    storage = opened(FakeArea())
    for other in (None, "text", bytearray(b"2")):
        with pytest.raises(TypeError, match="record must be bytes, not"):
            append(storage, other)  # type: ignore[arg-type]  # the mistake
        with pytest.raises(TypeError, match="record must be bytes, not"):
            storage.checkpoint(other, print)  # type: ignore[arg-type]
    assert append(storage, b"1") is None


def test_a_storage_loads_once() -> None:
    for use in (UnsyncedJournal.load, UnsyncedJournal.close):
        storage = UnsyncedJournal(FakeArea(), PREFIX)
        run(use(storage))
        with pytest.raises(RuntimeError, match="loads only once"):
            run(storage.load())


def test_writes_before_load_and_after_close_fail() -> None:
    area = FakeArea()
    storage = UnsyncedJournal(area, PREFIX)
    assert is_refusal(append(storage, b"early"), "not loaded yet")
    assert is_refusal(checkpoint(storage, b"early"), "not loaded yet")
    assert area.items == {}
    run(storage.load())
    run(storage.close())
    assert is_refusal(append(storage, b"late"), "is closed")
    assert is_refusal(checkpoint(storage, b"late"), "is closed")
    assert loaded(area).records == []


# --- errors of the browser ------------------------------------------------------------------------


def test_a_journal_in_a_full_storage_loads_and_writes_fail() -> None:
    area = FakeArea(quota=10)
    storage = UnsyncedJournal(area, PREFIX)
    assert run(storage.load()).records == []
    assert isinstance(append(storage, b"1"), StorageFull)
    assert area.items == {}


def test_an_area_that_cannot_be_read_is_refused() -> None:
    class Forbidden(FakeArea):
        def key(self, index: int) -> str | Missing:
            raise FakeJsError("SecurityError", "a reason")

    area = Forbidden()
    area.setItem("k", "v")
    with pytest.raises(StorageError, match="a reason"):
        run(UnsyncedJournal(area, PREFIX).load())


def test_every_error_of_the_browser_fails_the_write() -> None:
    area = FakeArea()
    storage = opened(area)
    del area.items  # now every access fails
    refused = append(storage, b"1")
    assert isinstance(refused, StorageError)
    area.items = {}
    assert append(storage, b"2") is refused


def test_a_checkpoint_counts_even_if_the_old_records_cannot_be_removed() -> None:
    area = FakeArea()
    storage = opened(area)
    append(storage, b"1")
    fail(area, "remove", "/r")
    assert checkpoint(storage, b"all") is None
    assert is_refusal(append(storage, b"2"), "refused access")
    storage = UnsyncedJournal(area, PREFIX)
    assert run(storage.load()).checkpoint == b"all"
    assert is_refusal(append(storage, b"2"), "refused access")
    assert FIRST in area.items
    area.before_change = None
    assert (loaded(area).checkpoint, loaded(area).records) == (b"all", [])
    assert FIRST not in area.items


# --- other windows --------------------------------------------------------------------------------


@pytest.mark.parametrize("write", [append, checkpoint])
def test_a_member_notices_that_its_journal_was_removed(
    write: Callable[[UnsyncedJournal, bytes], Exception | None],
) -> None:
    area = FakeArea()
    storage = opened(area)
    append(storage, b"1")
    area.clear()
    refused = write(storage, b"2")
    assert isinstance(refused, StorageError)
    assert "was removed" in str(refused)
    assert append(storage, b"3") is refused
    assert area.items == {}


def test_only_the_window_that_loaded_last_can_write() -> None:
    area = FakeArea()
    early, late = opened(area), opened(area)
    assert append(late, b"1") is None
    refused = append(early, b"2")
    assert isinstance(refused, StorageError)
    assert "Another window" in str(refused)
    assert checkpoint(opened(area), b"all") is None
    assert is_refusal(append(late, b"2"), "Another window has opened")
    assert loaded(area).checkpoint == b"all"


def test_a_damaged_journal_is_not_changed() -> None:
    area = FakeArea()
    append(opened(area), b"1")
    area.setItem(FIRST, "\u20ac")
    before = dict(area.items)
    storage = UnsyncedJournal(area, PREFIX)
    with pytest.raises(JournalDamaged):
        run(storage.load())
    assert is_refusal(append(storage, b"2"), "not loaded yet")
    assert area.items == before


# --- clean shutdown -------------------------------------------------------------------------------


def test_the_marker_does_not_count_for_an_older_journal() -> None:
    area = FakeArea()
    storage = opened(area)
    append(storage, b"one")
    before = dict(area.items)
    append(storage, b"two")
    storage.shut_down("start 7")
    area.items = {**before, f"{PREFIX}owner": area.items[f"{PREFIX}owner"]}
    assert loaded(area).shutdown_marker is None


def test_a_storage_whose_writes_fail_stores_no_marker() -> None:
    area = FakeArea()
    storage = opened(area)
    fail(area, "set", "owner")
    storage.shut_down("start 7")
    assert is_refusal(storage.error, "refused access")
    area.before_change = None
    assert loaded(area).shutdown_marker is None
    replaced = opened(area)
    opened(area)
    replaced.shut_down("start 8")
    assert loaded(area).shutdown_marker is None


class Forbidden:
    @property
    def localStorage(self) -> object:
        raise FakeJsError("SecurityError", "Access is denied")


def open_page(monkeypatch: pytest.MonkeyPatch, window: Any) -> None:
    """Install a module `js` with this window."""

    class Js(ModuleType):
        @property
        def localStorage(self) -> Any:
            return window.localStorage

    monkeypatch.setitem(sys.modules, "js", Js("js"))


@pytest.mark.parametrize(
    "window, message",
    [
        (SimpleNamespace(), "has no local storage"),
        (SimpleNamespace(localStorage=Missing()), "has no local storage"),
        (Forbidden(), "Access is denied.*Allow this site"),
    ],
)
def test_a_page_without_a_storage_area_is_refused(
    monkeypatch: pytest.MonkeyPatch, window: object, message: str
) -> None:
    open_page(monkeypatch, window)
    with pytest.raises(StorageFailed, match=message):
        local_area()
