"""Configurations, and the joint one between two of them."""

from collections.abc import Iterable

import pytest
from hypothesis import given
from msgspec.structs import replace

from tests.unit.core.strategies import configurations
from wraft.core._consensus.configuration import (
    MAX_TOMBSTONES,
    Configuration,
    decode_configuration,
    encode_configuration,
    is_configuration,
)
from wraft.core.errors import InvariantBroken

of = Configuration.of


def test_members_are_sorted_and_have_one_role() -> None:
    assert of("cab", "zy", "ba") == of("abc", "yz", "ab")
    assert of("ab", "abcd", "c") == Configuration(("a", "b"), ("d",), ("c",))


@pytest.mark.parametrize(
    "before,target,first_step",
    [
        (of("a", "bcd"), of("abc", "d"), of("abc", "d", "a")),
        (of("abc", "d"), of("ad", "c"), of("ad", "", "abc", "c")),  # c is demoted
        (of("abc", "d"), of("abc", "e"), of("abc", "e")),
    ],
)
def test_only_a_change_of_voters_needs_a_joint_configuration(
    before: Configuration, target: Configuration, first_step: Configuration
) -> None:
    chosen = {"tombstones": ("x",), "target_size": 5, "change": "me.1"}
    target = replace(target, **chosen)
    assert before.first_step_to(target) == replace(first_step, **chosen)
    assert before.first_step_to(target).leave_joint() == target


def test_the_newest_tombstones_are_kept() -> None:
    configuration = of("abc")
    names = [f"removed {number:03}" for number in range(MAX_TOMBSTONES + 10)]
    for name in names:
        configuration = replace(configuration, tombstones=configuration.tombstones_with([name]))
    assert configuration.tombstones == tuple(names[10:])


def test_all_tombstones_of_one_change_are_kept() -> None:
    old = tuple(f"old {number:03}" for number in range(MAX_TOMBSTONES))
    configuration = replace(of("abc"), tombstones=old)
    removed = [old[0], *(f"removed {number:03}" for number in range(MAX_TOMBSTONES + 5))]
    tombstones = configuration.tombstones_with(removed)
    assert tombstones == tuple(removed)
    assert replace(configuration, tombstones=tombstones).tombstones_with(removed) == tombstones


@given(configurations)
def test_a_configuration_can_be_decoded(configuration: Configuration) -> None:
    data = encode_configuration(configuration)
    assert is_configuration(data)
    assert decode_configuration(data) == configuration


@pytest.mark.parametrize(
    "data", [b"", b"x", b"\x91\x91\x07", b"\x91\x91\xa1\xff", b"\x91" * 100_000]
)
def test_invalid_data_breaks_an_invariant(data: bytes) -> None:
    assert not is_configuration(data)
    with pytest.raises(InvariantBroken, match="configuration entry cannot be read"):
        decode_configuration(data)


@pytest.mark.parametrize("voters, awaits", [("abc", False), ("b", True), (["@keeper"], False)])
def test_a_cluster_awaits_voters_until_it_does_not_depend_on_one_member(
    voters: Iterable[str], awaits: bool
) -> None:
    first = Configuration(("a",), awaits_voters=True)
    joint = first.first_step_to(first.with_members(voters, ()))
    assert joint.awaits_voters
    assert joint.leave_joint().awaits_voters is awaits
