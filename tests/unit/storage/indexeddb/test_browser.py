"""With modules that look like Pyodide's. `tests/browser/storage` uses real browsers."""

import asyncio
import sys
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from tests.fakes.indexeddb import FakeJsError
from wraft.core import StorageError
from wraft.core.errors import StorageFailed, StorageFull, UnsupportedVersion
from wraft.storage.indexeddb import this_browser
from wraft.storage.indexeddb._callbacks import call_each
from wraft.storage.indexeddb.unstable import storage_error


class Page(ModuleType):
    """The module `js`."""

    indexedDB: Any = SimpleNamespace(open=lambda name, version: None)
    IDBKeyRange = "the class"
    navigator: Any = SimpleNamespace(storage="the manager")
    Object = SimpleNamespace(fromEntries="as an object")


@pytest.fixture
def page(monkeypatch: pytest.MonkeyPatch) -> Page:
    page = Page("js")
    ffi = ModuleType("pyodide.ffi")
    ffi.create_proxy = lambda function: function  # type: ignore[attr-defined]
    ffi.to_js = lambda value, **options: (value, options)  # type: ignore[attr-defined]
    monkeypatch.setitem(sys.modules, "js", page)
    monkeypatch.setitem(sys.modules, "pyodide", ModuleType("pyodide"))
    monkeypatch.setitem(sys.modules, "pyodide.ffi", ffi)
    return page


class Forbidden:
    @property
    def open(self) -> None:
        raise PermissionError("SecurityError: a reason")


@pytest.mark.parametrize(
    "indexed_db, why", [(None, "it has no IndexedDB"), (Forbidden(), "SecurityError: a reason")]
)
def test_a_page_without_a_database_is_refused(page: Page, indexed_db: object, why: str) -> None:
    page.indexedDB = indexed_db
    with pytest.raises(StorageFailed, match=f"{why}.*private browsing"):
        this_browser()


@pytest.mark.parametrize(
    "name, kind",
    [
        ("QuotaExceededError", StorageFull),
        ("ConstraintError", StorageError),
        ("VersionError", UnsupportedVersion),
        ("AbortError", StorageError),
        ("UnknownError", StorageError),
    ],
)
def test_an_error_of_the_browser_becomes_one_of_ours(name: str, kind: type[StorageError]) -> None:
    error = FakeJsError(name, "the browser's words")
    found = storage_error(error)
    assert type(found) is kind
    assert found.__cause__ is error
    assert "eload" in str(found)
    assert storage_error(found) is found


async def test_an_exception_is_reported_and_the_others_are_called() -> None:
    reports: list[object] = []
    asyncio.get_running_loop().set_exception_handler(
        lambda _, report: reports.append(report["exception"])
    )
    calls: list[int] = []
    mistake = ValueError("a mistake")

    def bad(_: int) -> None:
        raise mistake

    call_each((calls.append, bad, calls.append), 5)
    assert calls == [5, 5]
    assert reports == [mistake]
