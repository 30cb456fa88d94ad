"""Helpers of the tests of wraft.storage.localstorage."""

from collections.abc import Coroutine
from typing import Any

from tests.fakes.indexeddb import FakeJsError
from tests.fakes.localstorage import FakeArea
from wraft.storage.indexeddb.unstable import journal_prefix
from wraft.storage.localstorage._journal import LocalJournal
from wraft.storage.localstorage._unsynced import UnsyncedJournal

APP = "todo"
CLUSTER = "0123456789abcdef"
OTHER_CLUSTER = "fedcba9876543210"
MEMBER = "00000000000000aa"
OTHER_MEMBER = "00000000000000bb"
PREFIX = journal_prefix(APP, CLUSTER, MEMBER)


def run[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Return the result of a coroutine that must not wait."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        result: T = stop.value
        return result
    raise AssertionError("the coroutine waits")


def opened(area: FakeArea, prefix: str = PREFIX) -> UnsyncedJournal:
    """A loaded storage."""
    storage = UnsyncedJournal(area, prefix)
    run(storage.load())
    return storage


def loaded(area: FakeArea, prefix: str = PREFIX) -> LocalJournal:
    """What a new storage loads."""
    return run(UnsyncedJournal(area, prefix).load())


def append(storage: UnsyncedJournal, record: bytes) -> Exception | None:
    answers: list[Exception | None] = []
    storage.append(record, answers.append)
    (answer,) = answers
    return answer


def checkpoint(storage: UnsyncedJournal, record: bytes) -> Exception | None:
    answers: list[Exception | None] = []
    storage.checkpoint(record, answers.append)
    (answer,) = answers
    return answer


def fail(area: FakeArea, operation: str, part: str, name: str = "SecurityError") -> None:
    """From now on, `operation` fails for keys that contain `part`."""

    def before_change(doing: str, key: str) -> None:
        if doing == operation and part in key:
            raise FakeJsError(name, "a reason")

    area.before_change = before_change
