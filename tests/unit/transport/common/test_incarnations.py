"""Incarnations: which one of a member is the newest."""

import itertools

import pytest

from wraft.transport.common.fencing import IncarnationHistory, IncarnationsSeen
from wraft.transport.common.framing import Incarnation

ONE, TWO = "1" * 16, "2" * 16


def make(number: int, nonce: str = "a") -> Incarnation:
    return Incarnation(number, nonce * 16)


@pytest.mark.parametrize("order", list(itertools.permutations([make(1), make(2), make(2, "b")])))
def test_the_newest_one_is_found_in_any_order(order: tuple[Incarnation, ...]) -> None:
    seen = IncarnationsSeen()
    for incarnation in order:
        seen.add(ONE, incarnation)
    assert seen.newest(ONE) == make(2, "b")


def test_older_ones_are_kept_until_the_next_incarnation_is_connected() -> None:
    seen = IncarnationsSeen()
    for number in (1, 2, 5, 3, 6):
        seen.add(ONE, make(number))
    assert seen.earlier(TWO) == ()
    for _ in range(2):  # its link can be made again
        assert seen.earlier(ONE) == (make(1), make(2), make(5))
    seen.add(ONE, make(7))
    seen.add(ONE, make(8))
    assert seen.earlier(ONE) == (make(6), make(7))


def test_memory_is_limited() -> None:
    seen = IncarnationsSeen()
    for number in range(1, 101):
        seen.add(ONE, make(number))
    assert seen.earlier(ONE) == tuple(map(make, range(92, 100)))
    for number in range(1000):
        seen.add(f"{number:016x}", make(1))
    assert seen.newest(ONE) is seen.newest(f"{0:016x}") is None
    assert seen.newest(f"{999:016x}") == make(1)


def test_a_history_lacks_only_incarnations_in_whose_place_it_has_another() -> None:
    history = IncarnationHistory(7, ("a" * 16, "b" * 16, "a" * 16))
    lacking = {
        (number, nonce)
        for number, nonce in itertools.product(range(1, 12), "ab")
        if history.lacks(make(number, nonce))
    }
    assert lacking == {(5, "b"), (6, "a"), (7, "b")}
