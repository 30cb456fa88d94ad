"""How a cluster grows automatically, and replaces members that have lost their storages."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from tests.unit.core.strategies import configurations
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.membership.automatic import (
    next_exchange,
    next_growth,
    next_replacement,
    next_substitution,
    next_without_transient,
)
from wraft.core._consensus.quorum import fault_tolerance

of = Configuration.of
OLD, NEW, NEWER = "b-00000001", "b-00000002", "b-00000003"
"""Ids of members with the name "b"."""
NOTHING: dict[str, Any] = {
    "connected": "",
    "caught_up": "",
    "absent": "",
    "target_size": 3,
    "max_members": 15,
}


@pytest.mark.parametrize(
    "configuration,given_,grown",
    [
        # Connected peers become learners.
        (of("a"), {"connected": "bc"}, of("a", "bc")),
        (of("a", "b"), {"connected": "b"}, None),
        (of("abc"), {"connected": "d"}, of("abc", "d")),
        # Learners become voters, up to an odd number and to the target size.
        (of("a", "bc"), {"caught_up": "b"}, None),
        (of("a", "bc"), {"caught_up": "bc", "connected": "x"}, of("abc", "", "a")),
        (of("a", "bcd"), {"caught_up": "cd"}, of("acd", "b", "a")),
        (of("a", "bcd"), {"caught_up": "dbc"}, of("abd", "c", "a")),
        (of("a", "bc"), {"caught_up": "bx"}, None),
        (of("abc", "d"), {"caught_up": "d"}, None),
        (of("a", "bcde"), {"caught_up": "bcd", "target_size": 5}, of("abc", "de", "a")),
        (of("a", "bcde"), {"caught_up": "bcde", "target_size": 5}, of("abcde", "", "a")),
        (of("ab", "c"), {"caught_up": "c"}, of("abc", "", "ab")),
        (of("a", "bc"), {"caught_up": "bc", "target_size": 1}, None),
        # Absent learners are dropped. max_members limits all members.
        (of("abc", "d"), {"absent": "d", "connected": "e", "max_members": 4}, of("abc", "e")),
        (of("abc", "d"), {"connected": "e", "max_members": 4}, None),
        (of("abcde"), {"connected": "f", "max_members": 3}, None),
        # As few learners are evicted as the new peers need.
        (of("a", "bc"), {"connected": "x", "evictable": "cb", "max_members": 4}, of("a", "bcx")),
        (of("a", "bc"), {"connected": "x", "evictable": "cb", "max_members": 3}, of("a", "bx")),
        (of("a", "bc"), {"connected": "xy", "evictable": "c", "max_members": 3}, of("a", "bx")),
        (of("a", "bc"), {"evictable": "cb", "max_members": 2}, None),
        (
            of("a", "bcd"),
            {"connected": "xy", "absent": "b", "evictable": "bcd", "max_members": 4},
            of("a", "dxy"),
        ),
        # A client's choice has priority.
        (replace(of("abc"), tombstones=("d", "e")), {"connected": "de"}, None),
        (replace(of("ab", "c"), target_size=2), {"caught_up": "c"}, None),
        (replace(of("ab", "c"), chosen=("c",)), {"caught_up": "c"}, None),
        (
            replace(of("abc", "de"), target_size=5, change="me.1"),
            {"caught_up": "de"},
            replace(of("abcde", "", "abc"), target_size=5, change="me.1"),
        ),
        # A peer that may replace a disconnected voter is always welcome.
        (
            of(["a", OLD]),
            {"connected": ["c", NEW, NEWER], "disconnected": [OLD], "max_members": 2},
            of(["a", OLD], [NEWER]),
        ),
        (
            of(["a", OLD], [NEW]),
            {"connected": [NEWER], "disconnected": [OLD], "max_members": 3},
            None,
        ),
        # There is one change at a time.
        (of("abc", "", "a"), {"connected": "d", "caught_up": "d"}, None),
    ],
)
def test_next_growth(
    configuration: Configuration, given_: dict[str, Any], grown: Configuration | None
) -> None:
    assert next_growth(configuration, **NOTHING | given_) == grown


names = st.sets(st.sampled_from("abcdefgh"))


@given(
    configurations,
    st.fixed_dictionaries({"connected": names, "caught_up": names, "absent": names}),
    st.sampled_from([1, 3, 5]),
    st.integers(5, 9),
)
def test_growth_adds_odd_numbers_of_voters_and_removes_none(
    configuration: Configuration, given_: dict[str, Any], target_size: int, max_members: int
) -> None:
    given_ = given_ | {"caught_up": sorted(given_["caught_up"])}
    grown = next_growth(configuration, **given_, target_size=target_size, max_members=max_members)
    if grown is None:
        return
    assert grown != configuration
    if grown.voters != configuration.voters:
        assert grown.outgoing == configuration.voters
        assert len(grown.voters) % 2 == 1
        assert len(grown.voters) <= target_size
        assert set(configuration.voters) < set(grown.voters)
        assert set(grown.voters) - set(configuration.voters) <= set(given_["caught_up"])
    else:
        assert not grown.is_joint
        assert set(grown.learners) <= set(configuration.learners) | given_["connected"]
        assert set(configuration.learners) - set(grown.learners) <= given_["absent"]
        assert len(grown.members) <= max(max_members, len(configuration.members))


@pytest.mark.parametrize(
    "configuration, caught_up, lost, replaced",
    [
        (of(["a", OLD, "c"], [NEW]), [NEW], [OLD], of(["a", NEW, "c"], [], ["a", OLD, "c"])),
        (of(["a", OLD, "c"], [NEW]), [NEW], [], None),
        (of(["a", OLD, "c"], [NEW]), [], [OLD], None),
        (of(["a", OLD, "c"]), [NEW], [OLD], None),
        (of("abc", "d"), "d", "b", None),  # without names
        (of(["a", OLD], [NEW], ["a"]), [NEW], [OLD], None),
        # One new member takes one place.
        (
            of(["a", OLD, NEW, "c"], [NEWER]),
            [NEWER],
            [OLD, NEW],
            of(["a", NEWER, NEW, "c"], [], ["a", OLD, NEW, "c"]),
        ),
        # Several are replaced in one change.
        (
            of(["a", OLD, "c-00000001"], ["c-00000002", NEW]),
            [NEW, "c-00000002"],
            [OLD, "c-00000001"],
            of(["a", "c-00000002", NEW], [], ["a", OLD, "c-00000001"]),
        ),
    ],
)
def test_next_replacement(
    configuration: Configuration,
    caught_up: list[str],
    lost: list[str],
    replaced: Configuration | None,
) -> None:
    result = next_replacement(configuration, caught_up=caught_up, lost=lost)
    if replaced is None:
        assert result is None
        return
    removed = set(replaced.outgoing) - set(replaced.voters)
    assert result == replace(replaced, tombstones=tuple(sorted(removed)))
    assert result.leave_joint().tombstones == result.tombstones


def outcome(before: Configuration, joint: Configuration | None) -> Configuration | None:
    """Return the members after a change, which must begin with a joint configuration."""
    if joint is None:
        return None
    assert joint.outgoing == before.voters
    return replace(joint.leave_joint(), chosen=())


@pytest.mark.parametrize(
    "configuration, caught_up, lost, after",
    [
        (of("abc", "de"), "ed", "b", of("ace", "bd")),
        (of("abcxy", "de"), "de", "xy", of("abcde", "xy")),
        (of("abcxy", "d"), "d", "xy", of("abcdy", "x")),
        (replace(of("abc", "de"), chosen=("d", "b")), "de", "b", of("ace", "bd")),
        (of("abc", "d"), "", "b", None),
        (of("abc", "d"), "d", "", None),
        (of("abc", "d"), "x", "b", None),
        (of("abc", "d", "ab"), "d", "b", None),
    ],
)
def test_learners_substitute_for_lost_voters_which_become_learners(
    configuration: Configuration, caught_up: str, lost: str, after: Configuration | None
) -> None:
    changed = next_substitution(configuration, caught_up=caught_up, replaceable=lost)
    assert outcome(configuration, changed) == after
    assert changed is None or not set(changed.chosen) & set(lost)


@pytest.mark.parametrize(
    "configuration, processes, after",
    [
        (of("abc", "wx"), "x", of("x", "abcw")),
        (of("abx", "y"), "xy", of("x", "aby")),  # Two would need each other.
        (of("abx", "yz"), "xyz", of("xyz", "ab")),
        (of("abx", "", "ab"), "x", None),
        (replace(of("abx"), chosen=("x",)), "x", of("x", "ab")),
        (replace(of("abx"), chosen=("a",)), "x", None),
        (replace(of("axy"), chosen=("x", "y")), "xy", None),
    ],
)
def test_an_odd_number_of_processes_take_all_votes(
    configuration: Configuration, processes: str, after: Configuration | None
) -> None:
    changed = next_without_transient(configuration, processes)
    assert outcome(configuration, changed) == after


PRIORITIES = {"a": 1, "b": 1, "c": 1, "p": 0, "w": 1, "x": 2, "y": 2}


@pytest.mark.parametrize(
    "configuration, stable, after",
    [
        (of("abc", "xy"), "abcyx", of("aby", "cx")),
        (of("axy", "b"), "xyab", None),  # It is not better.
        (of("abc", "w"), "abcw", None),  # Equal ones keep their places.
        (of("xyp", "w"), "xypw", of("wxy", "p")),
        (of("abc", "x"), "abc", None),
        (of("abc", "x", "ab"), "abcx", None),
        # Clients have chosen.
        (replace(of("abc", "xy"), chosen=("x",)), "abcxy", of("aby", "cx")),
        (replace(of("abc", "x"), chosen=("c",)), "abcx", of("acx", "b")),
        (replace(of("abc", "x"), chosen=("a", "b", "c")), "abcx", None),
        # A single voter continues alone, so only a process may take its place.
        (of("a", "x"), "ax", of("x", "a")),
        (of("p", "w"), "pw", None),
    ],
)
def test_a_voter_gives_its_place_to_a_more_suitable_learner(
    configuration: Configuration, stable: str, after: Configuration | None
) -> None:
    changed = next_exchange(configuration, ranked=stable, priorities=PRIORITIES)
    assert outcome(configuration, changed) == after


@given(configurations, names, names, st.lists(st.integers(0, 2), min_size=26, max_size=26))
def test_an_exchange_keeps_the_fault_tolerance_at_every_moment(
    configuration: Configuration, present: set[str], more: set[str], numbers: list[int]
) -> None:
    priorities = dict(zip("abcdefghijklmnopqrstuvwxyz", numbers, strict=True))
    learners = sorted(present.intersection(configuration.learners))
    lost = set(configuration.voters) - present
    alive = present | more
    for changed in (
        next_substitution(configuration, caught_up=learners, replaceable=lost),
        next_exchange(
            configuration, ranked=[*configuration.voters, *learners], priorities=priorities
        )
        if not lost
        else None,
    ):
        for step in () if changed is None else (changed, changed.leave_joint()):
            assert len(step.voters) == len(configuration.voters)
            assert fault_tolerance(step, alive) >= fault_tolerance(configuration, alive)
