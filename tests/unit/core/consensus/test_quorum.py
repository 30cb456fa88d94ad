"""Quorums and elections, by table and against a definition that tries all sets of members."""

from itertools import combinations

from hypothesis import given
from hypothesis import strategies as st

from tests.unit.core.strategies import configurations
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.quorum import Vote, fault_tolerance, is_quorum, quorum_value, vote_result

groups = st.frozensets(st.sampled_from("abcdefg"))


def wins(configuration: Configuration, granted: frozenset[str]) -> bool:
    """The definition: more than half of the voters, and of the outgoing ones if there are any."""
    halves = [half for half in (configuration.voters, configuration.outgoing) if half]
    return bool(configuration.voters) and all(
        2 * len(granted & set(half)) > len(half) for half in halves
    )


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
