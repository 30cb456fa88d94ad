"""The commands of the plan."""

import msgspec
import pytest

from booking.state import MAX_LENGTH, Add, GiveBack, Plan, Remove, Rename, Slot, Take
from wraft.core import Context


@pytest.fixture
def plan() -> Plan:
    """A plan with two free slots."""
    plan = Plan()
    plan.apply(Add("Ladder"))
    plan.apply(Add("Drill"))
    return plan


def test_the_first_of_two_people_gets_the_slot(plan: Plan) -> None:
    taken = Slot("Ladder", holder="a", name="Ada")
    assert plan.apply(Take(1, "a", "Ada")) == taken
    assert plan.apply(Take(1, "b", "Ben")) == taken


def test_the_holder_of_a_slot_can_change_the_name_on_it(plan: Plan) -> None:
    plan.apply(Take(1, "a", "Clever Koala"))
    assert plan.apply(Take(1, "a", "Ada")) == Slot("Ladder", holder="a", name="Ada")


def test_while_a_plan_has_older_windows_the_name_on_a_slot_stays_as_it_does_there(
    plan: Plan,
) -> None:
    first = plan.apply(Take(1, "a", "Clever Koala"), Context(version=0))
    assert (
        plan.apply(Take(1, "a", "Ada"), Context(version=0))
        == first
        == Slot("Ladder", "a", "Clever Koala")
    )


def test_a_slot_that_was_given_back_can_be_taken_again(plan: Plan) -> None:
    plan.apply(Take(1, "a", "Ada"))
    assert plan.apply(GiveBack(1, "a")) == Slot("Ladder")
    assert plan.apply(Take(1, "b", "Ben")) == Slot("Ladder", holder="b", name="Ben")


def test_a_slot_that_has_another_holder_meanwhile_is_not_freed(plan: Plan) -> None:
    plan.apply(Take(1, "b", "Ben"))
    assert plan.apply(GiveBack(1, "a")) == Slot("Ladder", holder="b", name="Ben")


def test_only_free_slots_are_removed(plan: Plan) -> None:
    plan.apply(Take(1, "a", "Ada"))
    plan.apply(Remove(1))
    plan.apply(Remove(2))
    assert plan.slots == {1: Slot("Ladder", holder="a", name="Ada")}


def test_a_removed_slot_cannot_be_taken(plan: Plan) -> None:
    plan.apply(Remove(2))
    assert plan.apply(Take(2, "a", "Ada")) is None


def test_the_number_of_a_removed_slot_is_not_used_again(plan: Plan) -> None:
    plan.apply(Remove(2))
    plan.apply(Add("Saw"))
    assert list(plan.slots) == [1, 3]


def test_texts_are_trimmed_and_limited(plan: Plan) -> None:
    plan.apply(Rename("  Tools "))
    assert plan.title == "Tools"
    assert plan.apply(Add("x" * 1000)) == Slot("x" * MAX_LENGTH)


def test_an_empty_text_adds_no_slot(plan: Plan) -> None:
    assert plan.apply(Add("  ")) is None
    assert len(plan.slots) == 2


def test_a_snapshot_has_the_whole_plan(plan: Plan) -> None:
    plan.apply(Take(1, "a", "Ada"))
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(plan), type=Plan) == plan


def test_slots_and_bookings_of_another_version_can_be_taken_over_unless_they_conflict(
    plan: Plan,
) -> None:
    other = Plan(slots={**plan.slots}, last=plan.last)
    for command in (Add("Saw"), Take(1, "b", "Bo"), Take(2, "b", "Bo")):
        other.apply(command)
    plan.apply(Take(1, "a", "Ada"))
    assert plan.lacks(other) == [
        ("Ladder: Bo", None),
        ("Drill: Bo", Take(2, "b", "Bo")),
        ("Saw", Add("Saw")),
    ]
    assert other.lacks(other) == []
