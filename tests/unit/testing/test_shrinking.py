from collections.abc import Sequence
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.testing.unsafe import unsafe_elections
from wraft.testing import PROFILES, SimulationFailed, simulate
from wraft.testing._campaign import Shrunk, minimize, shrink


@given(st.sets(st.integers(0, 60)))
def test_minimize_finds_exactly_the_needed_items(needed: set[int]) -> None:
    assert set(minimize(range(61), lambda items: needed <= set(items))) == needed


def test_minimize_keeps_one_of_two_alternatives_and_all_that_are_needed_together() -> None:
    assert minimize(range(20), lambda items: 3 in items or 11 in items) in ([3], [11])

    def holds(items: Sequence[int]) -> bool:
        return len(items) % 2 == 0 and {4, 9} <= set(items)

    assert holds(minimize(range(20), holds))


def failure() -> SimulationFailed:
    for seed in range(200):
        try:
            simulate(seed, profile=PROFILES["partitions"])
        except SimulationFailed as found:
            return found
    raise AssertionError("the bug is not found")


class Reduced(NamedTuple):
    original: SimulationFailed
    result: Shrunk
    again: Shrunk


@pytest.fixture(scope="module")
def reduced() -> Reduced:
    with unsafe_elections():
        original = failure()
        return Reduced(original, shrink(original), shrink(failure()))


@pytest.mark.slow
def test_fewer_events_break_the_same_invariant(reduced: Reduced) -> None:
    original, result, again = reduced
    assert result.failure.invariant == original.invariant
    assert result.failure.seed == original.seed
    assert len(result.only) < result.before == len(original.world.cluster.events.occurred)
    assert str(result) == str(again)


@pytest.mark.slow
def test_every_remaining_event_is_needed(reduced: Reduced) -> None:
    result = reduced.result
    with unsafe_elections():
        for name in result.only:
            rest = [other for other in result.only if other != name]
            assert broken_invariant(result.failure, rest) != result.failure.invariant


def broken_invariant(failure: SimulationFailed, only: Sequence[str]) -> str | None:
    try:
        simulate(failure.seed, profile=failure.profile, steps=failure.steps, only=only)
    except SimulationFailed as found:
        return found.invariant
    return None
