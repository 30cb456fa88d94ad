import sys
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from wraft.core import StorageFailed
from wraft.storage.indexeddb.fake import FakeJsError
from wraft.storage.localstorage.area import local_area
from wraft.storage.localstorage.fake import Missing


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
