"""Lists of callbacks that cannot harm the caller."""

import logging

import pytest

from wraft.core._observability.notifications import Callbacks
from wraft.core.errors import InvalidConfig


def test_a_callback_must_be_a_function() -> None:
    observers: Callbacks[[]] = Callbacks()
    with pytest.raises(InvalidConfig, match="callback is None, but must be a function"):
        observers.add(None)  # type: ignore[arg-type]


def test_a_callback_can_be_added_twice_and_is_removed_once() -> None:
    calls: list[int] = []

    def callback() -> None:
        calls.append(1)

    observers: Callbacks[[]] = Callbacks()
    remove = observers.add(callback)
    observers.add(callback)
    remove()
    observers.call()
    assert calls == [1]
    remove()
    remove()
    assert not observers


def test_errors_are_logged_and_the_next_one_is_called(
    caplog: pytest.LogCaptureFixture,
) -> None:
    calls: list[int] = []

    def fail(value: int) -> None:
        raise ValueError(f"no {value}")

    observers: Callbacks[[int]] = Callbacks()
    observers.add(fail)
    observers.add(calls.append)
    with caplog.at_level(logging.ERROR, "wraft.core"):
        observers.call(3)
    assert calls == [3]
    assert "ValueError: no 3" in caplog.text


def test_additions_and_removals_during_a_call_affect_the_next_one() -> None:
    calls: list[str] = []
    observers: Callbacks[[]] = Callbacks()

    def first() -> None:
        calls.append("first")
        remove_second()
        observers.add(lambda: calls.append("third"))

    remove_first = observers.add(first)
    remove_second = observers.add(lambda: calls.append("second"))
    observers.call()
    assert calls == ["first", "second"]
    remove_first()
    observers.call()
    assert calls == ["first", "second", "third"]
