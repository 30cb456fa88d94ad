"""Quorums and elections, by table and against a definition that tries all sets of members."""

from collections.abc import Mapping
from itertools import combinations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.core.strategies import configurations
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.quorum import (
    Vote,
    fault_tolerance,
    is_quorum,
    majority_value,
    quorum_value,
    vote_result,
)

of = Configuration.of
groups = st.frozensets(st.sampled_from("abcdefg"))


def wins(configuration: Configuration, granted: frozenset[str]) -> bool:
    """The definition: more than half of the voters, and of the outgoing ones if there are any."""
    halves = [half for half in (configuration.voters, configuration.outgoing) if half]
    return bool(configuration.voters) and all(
        2 * len(granted & set(half)) > len(half) for half in halves
    )


@pytest.mark.parametrize(
    "values,reached",
    [([], 0), ([4], 4), ([4, 9], 4), ([2, 9, 5], 5), ([1, 2, 3, 4], 2), ([1, 9, 9, 1, 3], 3)],
)
def test_majority_value(values: list[int], reached: int) -> None:
    by_name = dict(zip("abcde", values, strict=False))
    assert majority_value(list(by_name), by_name.__getitem__) == reached


@given(configurations, st.dictionaries(st.sampled_from("abcdefg"), st.integers(0, 6)))
def test_quorum_value_is_the_highest_that_a_quorum_has(
    configuration: Configuration, values: dict[str, int]
) -> None:
    def value_of(name: str) -> int:
        return values.get(name, 0)

    reached = [
        level
        for level in range(7)
        if wins(configuration, frozenset(name for name in "abcdefg" if value_of(name) >= level))
    ]
    assert quorum_value(configuration, value_of) == max(reached, default=0)


@pytest.mark.parametrize(
    "configuration,votes,result",
    [
        (Configuration(), {"a": True}, Vote.LOST),
        (of("a"), {}, Vote.PENDING),
        (of("a"), {"a": True}, Vote.WON),
        (of("abc"), {"a": True, "b": False}, Vote.PENDING),
        (of("abc"), {"a": True, "b": True}, Vote.WON),
        (of("abc"), {"a": True, "b": False, "c": False}, Vote.LOST),
        (of("abcd"), {"a": True, "b": True}, Vote.PENDING),
        (of("abcd"), {"a": True, "b": True, "c": False, "d": False}, Vote.LOST),
        (of("abc", "l"), {"a": True, "x": True, "l": True}, Vote.PENDING),
        (of("abc", "", "a"), {"b": True, "c": True}, Vote.PENDING),
        (of("abc", "", "a"), {"b": True, "a": True}, Vote.WON),
        (of("a", "", "abc"), {"a": True, "b": False, "c": False}, Vote.LOST),
    ],
)
def test_vote_result(configuration: Configuration, votes: Mapping[str, bool], result: Vote) -> None:
    assert vote_result(configuration, votes) is result


@given(configurations, st.dictionaries(st.sampled_from("abcdefg"), st.booleans()))
def test_an_election_is_decided_when_no_further_vote_can_change_it(
    configuration: Configuration, votes: dict[str, bool]
) -> None:
    granted = frozenset(name for name, vote in votes.items() if vote)
    silent = configuration.all_voters - votes.keys()
    result = vote_result(configuration, votes)
    assert (result is Vote.WON) == wins(configuration, granted)
    assert (result is Vote.LOST) == (not wins(configuration, granted | silent))


@given(configurations, groups, groups)
def test_two_quorums_always_share_a_member(
    configuration: Configuration, one: frozenset[str], other: frozenset[str]
) -> None:
    assert is_quorum(configuration, one) == wins(configuration, one)
    assert one & other or not (is_quorum(configuration, one) and is_quorum(configuration, other))


@pytest.mark.parametrize(
    "voters,alive,tolerance",
    [("", "", 0), ("ab", "ab", 0), ("abc", "abc", 1), ("abc", "abxyz", 0), ("abcde", "abcd", 1)],
)
def test_fault_tolerance(voters: str, alive: str, tolerance: int) -> None:
    assert fault_tolerance(of(voters), alive) == tolerance


@given(configurations, groups)
def test_any_members_up_to_the_fault_tolerance_can_fail(
    configuration: Configuration, alive: frozenset[str]
) -> None:
    alive &= configuration.all_voters
    tolerance = fault_tolerance(configuration, alive)

    def survives(failures: int) -> bool:
        return all(wins(configuration, alive - set(gone)) for gone in combinations(alive, failures))

    if wins(configuration, alive):
        assert survives(tolerance)
        assert not survives(tolerance + 1)
    else:
        assert tolerance == 0
