"""People use a plan."""

from collections.abc import Callable
from functools import partial
from unittest.mock import Mock

import pytest

from booking.page import app, missing_items
from booking.state import MAX_LENGTH, Plan, Slot
from wraft.core import Call, Refused
from wraft.web.testing import Visit


@pytest.fixture
def visit() -> Visit[Plan]:
    """A plan to which Ola has added two slots."""
    visit = Visit(app)
    ola = visit.open("Ola")
    ola.room.do.add("Ladder", id="1")
    ola.room.do.add("Drill", id="2")
    return visit


def test_the_first_take_asks_for_a_name_and_takes_nothing_without_one(visit: Visit[Plan]) -> None:
    ola, ada = visit.windows[0], visit.open("Ada", has_name=False)
    ada.agrees = False
    ada.click("Take: Ladder")
    assert "Ladder Free" in ola.text
    ada.agrees = True
    ada.click("Take: Ladder")
    assert "Ladder Ada" in ola.text
    assert "Ladder Yours, as Ada" in ada.text


def test_a_booking_shows_the_current_name_or_else_the_stored_one(visit: Visit[Plan]) -> None:
    visit.open("Adda").click("Take: Ladder")
    visit.names["Adda"] = "Ada"
    visit.replica.propose(Plan.restore("2", Slot("Drill", "unlisted", "Bo")), is_owner=True)
    assert "Ladder Ada Free it Drill Bo" in visit.windows[0].text


@pytest.mark.parametrize("name", ["Ben", "Ada"], ids=["another name", "the same name"])
def test_the_slower_of_two_people_reads_who_was_faster(visit: Visit[Plan], name: str) -> None:
    visit.open("Ada").click("Take: Ladder")
    with pytest.raises(Refused, match="Ada was faster: Ladder is taken"):
        visit.replica.propose(Plan.take("1", name), sender="Ben")


@pytest.mark.parametrize("who, action", [("Ada", "Give back"), ("Ola", "Free it")])
def test_a_slot_is_freed_after_a_question(visit: Visit[Plan], who: str, action: str) -> None:
    people = {"Ola": visit.windows[0], "Ada": visit.open("Ada")}
    people["Ada"].click("Take: Ladder")
    people[who].click(f"{action}: Ladder")
    assert people[who].questions == ["Ada has Ladder."]
    assert visit.state.slots["1"] == Slot("Ladder")


def test_a_guest_cannot_free_the_slot_of_another(visit: Visit[Plan]) -> None:
    visit.open("Ada").click("Take: Ladder")
    for name in "Ben", "Ola":  # The organiser's name alone grants nothing.
        assert "Free it" not in visit.open(name).text
    with pytest.raises(Refused, match="Only the organiser"):
        visit.replica.propose(Plan.free("1", "Ada"), sender="Ben")


def test_a_slot_that_has_another_holder_meanwhile_is_not_freed(visit: Visit[Plan]) -> None:
    visit.open("Ben").click("Take: Ladder")
    visit.replica.propose(Plan.free("1", "Ada"), sender="Ada")
    assert visit.state.slots["1"].name == "Ben"


@pytest.mark.parametrize(
    "command",
    [
        Plan.rename("Mine"),
        Plan.add("Saw"),
        Plan.restore("3", Slot("Saw")),
        Plan.restore("1", Slot("Ladder", "Ben", "Ben")),
        Plan.relabel("1", "Saw"),
        Plan.move("1", 1),
        Plan.remove("1"),
    ],
    ids=lambda command: type(command).__name__,
)
def test_a_guest_cannot_change_the_plan(visit: Visit[Plan], command: Call[Plan, None]) -> None:
    assert visit.open("Ada").text == "Who takes what? Ladder Free Take Drill Free Take"
    with pytest.raises(Refused, match="Only the organiser"):
        visit.replica.propose(command, sender="Ada")


def test_any_organiser_removes_slots(visit: Visit[Plan]) -> None:
    visit.windows[0].click("Remove: Ladder")
    visit.open("Ben", as_owner=True).click("Remove: Drill")
    assert not visit.state.slots


def test_the_organiser_corrects_and_reorders_slots_and_bookings_stay(visit: Visit[Plan]) -> None:
    ola, ada = visit.windows[0], visit.open("Ada")
    ada.click("Take: Drill")
    ola.click("Edit slots")
    ola.fill("Label: Drill", "Big drill")
    for _ in range(2):
        ola.click("Move up: Big drill")
    ola.fill("Label: Ladder", " ")
    ola.click("Done")
    assert ola.refusals == ["A slot needs a label."]
    assert "Big drill Ada Free it Ladder Free" in ola.text
    assert "Your slot “Drill” is now called “Big drill”." in ada.text


def test_each_pasted_line_becomes_a_slot(visit: Visit[Plan]) -> None:
    event = Mock()
    event.clipboardData.getData.return_value = "• Saw\r\n\u200b\n Axe \n- [x] Rake\n"
    visit.windows[0].fire("New slot", "paste", event)
    assert [slot.label for slot in visit.state.slots.values()][2:] == ["Saw", "Axe", "Rake"]
    event.preventDefault.assert_called_once()


@pytest.mark.parametrize("typed, expected", [("", "Saw"), ("Tool ", "Tool ")])
def test_a_single_pasted_line_loses_its_bullet_only_in_an_empty_field(
    visit: Visit[Plan], typed: str, expected: str
) -> None:
    event = Mock(clipboardData=Mock(getData=lambda _: "- Saw"), target=Mock(value=typed))
    visit.windows[0].fire("New slot", "paste", event)
    assert (event.target.value, event.preventDefault.called) == (expected, not typed)
    assert len(visit.state.slots) == 2


def test_an_invisible_label_counts_as_empty(visit: Visit[Plan]) -> None:
    ola = visit.windows[0]
    ola.fill("New slot", "\u200b")
    ola.click("Add")
    ola.click("Edit slots")
    ola.fill("Label: Ladder", "\u2060")
    ola.click("Done")
    assert [slot.label for slot in visit.state.slots.values()] == ["Ladder", "Drill"]
    assert ola.refusals == ["A slot needs a label."]


def test_a_pasted_line_that_is_too_long_is_named_and_nothing_is_added(visit: Visit[Plan]) -> None:
    event = Mock()
    long = "x" * (MAX_LENGTH + 1)
    event.clipboardData.getData.return_value = f"Saw\n{long}\nRake"
    visit.windows[0].fire("New slot", "paste", event)
    assert len(visit.state.slots) == 2
    assert "Nothing was added" in visit.windows[0].text
    assert long in visit.windows[0].text


def test_whoever_loses_a_slot_is_told_until_they_have_read_it(visit: Visit[Plan]) -> None:
    ola, ada = visit.windows[0], visit.open("Ada")
    ada.click("Take: Drill")
    ada.click("Give back: Drill")
    ada.click("Take: Ladder")
    ola.click("Free it: Ladder")
    ola.click("Remove: Ladder")
    assert "The organiser has freed your slot “Ladder”." in ada.text
    assert "freed" not in ola.text
    ada.click("OK")
    assert "freed" not in ada.text


def test_a_slot_that_was_taken_meanwhile_is_not_removed(visit: Visit[Plan]) -> None:
    visit.open("Ada").click("Take: Ladder")
    with pytest.raises(Refused, match="Ada has taken Ladder meanwhile"):
        visit.replica.propose(Plan.remove("1"), sender="Ola", is_owner=True)
    assert [slot.label for slot in visit.state.slots.values()] == ["Ladder", "Drill"]


def test_a_removed_slot_cannot_be_taken_also_after_another_was_added(visit: Visit[Plan]) -> None:
    visit.windows[0].click("Remove: Drill")
    visit.replica.propose(Plan.add("Saw"), sender="Ola", is_owner=True)
    with pytest.raises(Refused, match="removed"):
        visit.replica.propose(Plan.take("2", "Ada"), sender="Ada")


def test_texts_are_trimmed(visit: Visit[Plan]) -> None:
    ola = visit.windows[0]
    ola.fill("Title", "  Tools ")
    for label in ("  ", f" {'x' * MAX_LENGTH} "):
        ola.fill("New slot", label)
        ola.click("Add")
    assert visit.state.title == "Tools"
    assert list(visit.state.slots.values())[2:] == [Slot("x" * MAX_LENGTH)]


@pytest.mark.parametrize("change", [Plan.rename, Plan.add, partial(Plan.relabel, "1")])
def test_a_long_text_is_refused_and_quoted_instead_of_cut(
    visit: Visit[Plan], change: Callable[[str], Call[Plan, None]]
) -> None:
    text = "x" * (MAX_LENGTH + 1)
    with pytest.raises(Refused, match=f"Shorten this to {MAX_LENGTH} characters.*{text}"):
        visit.replica.propose(change(text), sender="Ola", is_owner=True)


def test_another_version_restores_its_slots_and_bookings_but_replaces_no_booking(
    visit: Visit[Plan],
) -> None:
    visit.open("Ada").click("Take: Drill")
    other = Plan(
        "Hut", {"1": Slot("Ladder", "b", "Bo"), "2": Slot("Drill", "b", "Bo"), "3": Slot("Saw")}
    )
    for _, command in list(missing_items(visit.state, other)):
        if isinstance(command, Call):
            visit.replica.propose(command, is_owner=True)
    assert list(missing_items(visit.state, other)) == [("Drill: Bo", None)]
    assert list(missing_items(visit.state, Plan("Tools"))) == [("Title: Tools", None)]


def test_a_guest_restores_their_lost_booking_but_not_one_that_was_freed(visit: Visit[Plan]) -> None:
    propose = partial(visit.replica.propose, sender="Ben")
    restore = Plan.restore("1", Slot("Ladder", "Ben", "Ben"))
    propose(restore)
    assert "Ladder Ben" in visit.windows[0].text
    visit.windows[0].room.do.free("1", "Ben")
    with pytest.raises(Refused, match="has freed Ladder"):
        propose(restore)
    assert "Ladder Free" in visit.windows[0].text
