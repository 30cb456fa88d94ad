import sys
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from wraft.core import StorageUnavailable
from wraft.storage.indexeddb.fake import FakeJsError
from wraft.storage.localstorage.area import code_units, keys_under, local_area
from wraft.storage.localstorage.fake import FakeArea, Missing


class Listing(FakeArea):
    """An area that lists its keys in one call, as the proxy of a JavaScript object."""

    def object_keys(self) -> Any:
        return SimpleNamespace(to_py=lambda: list(self.items))

    def key(self, index: int) -> str | Missing:
        raise AssertionError(f"a slow call for key {index}")


@pytest.mark.parametrize("area", [FakeArea(), Listing()])
def test_keys_are_found_by_their_prefix(area: FakeArea) -> None:
    for key in ("a/1", "a/2", "ab", "b/a/1", ""):
        area.setItem(key, "")
    assert sorted(keys_under(area, "a/")) == ["a/1", "a/2"]
    assert len(keys_under(area, "")) == 5


def test_characters_above_ffff_have_two_code_units() -> None:
    assert list(map(code_units, ("", "abc", "\xff", "\ud800", "\U0001f600"))) == [0, 3, 1, 1, 2]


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


def test_a_page_has_a_storage_area(monkeypatch: pytest.MonkeyPatch) -> None:
    area = FakeArea()
    open_page(monkeypatch, SimpleNamespace(localStorage=area))
    assert local_area() is area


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
    with pytest.raises(StorageUnavailable, match=message):
        local_area()
