import pytest

from wraft.storage.indexeddb.fake import (
    FakeJsError,
    FakeKeyRange,
    FakePromise,
    FakeProxy,
)


def test_a_proxy_can_be_called_until_it_is_destroyed() -> None:
    live: set[FakeProxy] = set()
    proxy = FakeProxy(lambda number: number + 1, live)
    assert proxy(1) == 2
    proxy.destroy()
    assert live == set()
    with pytest.raises(AssertionError, match="destroyed"):
        proxy(1)


def test_a_range_can_exclude_its_lower_key() -> None:
    assert [key for key in range(5) if key in FakeKeyRange.lowerBound(2, True)] == [3, 4]
    assert [key for key in range(5) if key in FakeKeyRange.bound(1, 3)] == [1, 2, 3]


async def test_a_promise_gives_its_result_or_its_error() -> None:
    assert await FakePromise("result") == "result"
    with pytest.raises(FakeJsError, match="a reason"):
        await FakePromise(error=FakeJsError("TypeError", "a reason"))
