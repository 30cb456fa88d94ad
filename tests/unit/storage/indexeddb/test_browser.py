"""With modules that look like Pyodide's. `tests/browser/storage` uses real browsers."""

import sys
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from wraft.core import StorageFailed
from wraft.storage.indexeddb.browser import this_browser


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
