import pytest

from wraft.storage.indexeddb.fake import FakeJsError
from wraft.storage.localstorage.fake import FakeArea


def test_it_stores_and_removes_values() -> None:
    area = FakeArea()
    area.setItem("k", "v")
    area.setItem("k", "\ud83d\ude00")
    assert (area.length, area.key(0)) == (1, "k")
    assert area.getItem("k") == "\U0001f600", "JavaScript joins surrogates"
    area.removeItem("k")
    area.removeItem("k")
    assert area.length == 0
    for missing in (area.getItem("k"), area.key(0), area.key(-1)):
        assert not missing
        assert missing is not None


def test_the_quota_counts_code_units_of_keys_and_values() -> None:
    area = FakeArea(quota=10)
    area.setItem("key", "\U0001f600" * 3)
    assert area.used == 9
    area.setItem("k", "")
    with pytest.raises(FakeJsError) as caught:
        area.setItem("l", "")
    assert caught.value.name == "QuotaExceededError"
    assert area.items == {"key": "\U0001f600" * 3, "k": ""}


def test_a_value_can_become_shorter_above_the_quota() -> None:
    area = FakeArea()
    area.setItem("k", "abc")
    area.quota = 0
    area.setItem("k", "xyz")
    area.setItem("k", "z")
    with pytest.raises(FakeJsError):
        area.setItem("k", "zz")


def test_a_call_that_fails_changes_nothing() -> None:
    calls: list[tuple[str, str]] = []

    def fail(operation: str, key: str) -> None:
        calls.append((operation, key))
        raise FakeJsError("SecurityError")

    area = FakeArea()
    area.setItem("k", "v")
    area.before_change = fail
    with pytest.raises(FakeJsError):
        area.setItem("k", "w")
    with pytest.raises(FakeJsError):
        area.removeItem("k")
    assert calls == [("set", "k"), ("remove", "k")]
    assert area.items == {"k": "v"}
    area.clear()
    assert area.items == {}
