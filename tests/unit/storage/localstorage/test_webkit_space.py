"""WebKit's quota counts bytes, so a packed value takes as much as a plain one."""

from bisect import bisect

import pytest

from tests.fakes.localstorage import WebKitArea
from tests.unit.storage.localstorage.support import append, checkpoint, opened
from wraft.core.errors import StorageFull
from wraft.storage.localstorage import QUOTA, _area, is_webkit, usage


@pytest.fixture
def area(monkeypatch: pytest.MonkeyPatch) -> WebKitArea:
    monkeypatch.setattr(_area, "_counts_bytes", lambda: True)
    return WebKitArea()


def test_the_free_space_is_what_webkit_has_left(area: WebKitArea) -> None:
    area.setItem("narrow", "é" * 1000)
    area.setItem("wide €", "x" * 1000 + "😀")
    storage = opened(area)
    checkpoint(storage, bytes(100_001))
    append(storage, b"\xff" * 1000)
    assert storage.free_space() == opened(area).free_space() == QUOTA - area.used
    assert usage(area, "") == area.used


def test_the_largest_checkpoint_that_fits_is_known(area: WebKitArea) -> None:
    storage = opened(area)
    for _ in range(30):
        append(storage, bytes(100_000))
    before = dict(area.items)
    limit = bisect(range(2 * QUOTA), False, key=lambda size: not storage.can_store_checkpoint(size))
    assert isinstance(checkpoint(storage, bytes(limit)), StorageFull)
    assert area.items == before, "packing would gain nothing"
    assert checkpoint(opened(area), bytes(limit - 1)) is None


@pytest.mark.parametrize(
    "user_agent, expected",
    [
        ("(Macintosh) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.5 Safari/605.1.15", True),
        ("(iPhone) AppleWebKit/605.1.15 (KHTML, like Gecko) CriOS/126.0 Safari/604.1", True),
        ("(X11) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/126.0.0.0 Safari/537.36", False),
        ("(X11; rv:128.0) Gecko/20100101 Firefox/128.0", False),
    ],
)
def test_webkit_is_recognized(user_agent: str, expected: bool) -> None:
    assert is_webkit(user_agent) == expected
