"""Changes of the members that a client requests."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from wraft.core._consensus.configuration import MAX_CHOSEN, Configuration
from wraft.core._consensus.membership.changes import apply_change, check_change
from wraft.core._wire.messages import MembersChange
from wraft.core.errors import OperationRefused

of = Configuration.of
KINDS = ("add", "demote", "remove")


def change(*, target_size: int | None = None, **named: str) -> MembersChange:
    members: dict[str, Any] = {kind: tuple(names) for kind, names in named.items()}
    return MembersChange(target_size=target_size, **members)


@pytest.mark.parametrize(
    "before,request_,after",
    [
        (of("abc"), {"add": "de"}, of("abcde")),
        (of("abc", "d"), {"add": "d"}, of("abcd")),
        (of("abc", "d"), {"demote": "d"}, of("abc", "d")),
        (of("abc"), {"add": "d", "remove": "c"}, replace(of("abd"), tombstones=("c",))),
        (of("abc", "d"), {"remove": "d"}, replace(of("abc"), tombstones=("d",))),
        (of("abc"), {"demote": "c"}, replace(of("ab", "c"), target_size=2)),
        (of("abc"), {"target_size": 5}, replace(of("abc"), target_size=5)),
        (replace(of("ab"), target_size=2), {"target_size": 0}, of("ab")),
        (replace(of("abc"), target_size=5), {"add": "d"}, replace(of("abcd"), target_size=5)),
    ],
)
def test_apply_change(before: Configuration, request_: Any, after: Configuration) -> None:
    check_change(before, change(**request_))
    changed = apply_change(before, change(**request_), "me.1")
    assert replace(changed, chosen=()) == replace(after, change="me.1")


def test_the_roles_that_clients_choose_are_remembered_until_they_set_a_target_size() -> None:
    configuration = of("abc", "d")
    for request_, chosen in (
        ({"add": "d", "demote": "c"}, "cd"),
        ({"add": "e"}, "cde"),
        ({"add": "c", "remove": "d"}, "ec"),
        ({"target_size": 3}, ""),
    ):
        configuration = apply_change(configuration, change(**request_), "")
        assert configuration.chosen == tuple(chosen)


def test_only_the_newest_choices_are_kept() -> None:
    many = tuple(f"m{number:03}" for number in range(MAX_CHOSEN))
    configuration = apply_change(of("abc"), MembersChange(demote=many), "")
    assert configuration.chosen == many
    configuration = apply_change(configuration, change(demote="x"), "")
    assert configuration.chosen == (*many[1:], "x")


names = st.sampled_from("abcdef")


@given(st.sets(names, min_size=1), st.sets(names), st.dictionaries(names, st.sampled_from(KINDS)))
def test_a_change_can_be_finished_after_any_of_its_steps(
    voters: set[str], learners: set[str], kinds: dict[str, str]
) -> None:
    before = of(voters, learners)
    named = {kind: "".join(m for m in kinds if kinds[m] == kind) for kind in KINDS}
    request = change(target_size=None, **named)
    try:
        check_change(before, request)
    except OperationRefused:
        return
    after = apply_change(before, request, "me.1")
    for step in (after, before.first_step_to(after).leave_joint()):
        check_change(step, request)
        assert apply_change(step, request, "me.1") == after


@pytest.mark.parametrize(
    "request_,reason",
    [
        ({}, "the change is empty"),
        ({"target_size": -1}, "the target size must not be negative: -1"),
        ({"add": "de", "demote": "be"}, "e: named more than once"),
        ({"add": "x"}, "x: removed members cannot return; start again with empty storage"),
        ({"remove": "de", "demote": "f"}, "d, e, f: not a member of this cluster"),
        ({"remove": "abc"}, "a cluster needs at least one voter"),
        ({"demote": "ac", "remove": "b"}, "a cluster needs at least one voter"),
    ],
)
def test_an_impossible_change_is_refused_with_its_reason(request_: Any, reason: str) -> None:
    with pytest.raises(OperationRefused) as raised:
        check_change(replace(of("abc"), tombstones=("x",)), change(**request_))
    assert str(raised.value).startswith(reason)


def test_removing_a_member_again_is_possible() -> None:
    check_change(replace(of("abc"), tombstones=("x",)), change(remove="x"))
