import pytest

from bench.member_reports import Report
from bench.view_models.members import Card, cards, member_name, missing_members
from tests.unit.bench.reports import make_report
from tests.unit.statuses import make_status
from wraft.core import Status

A, B, C = (make_report(name) for name in "abc")


def cards_of(
    status: Status, own: Report, others: dict[str, Report], age: float | None = 1.0
) -> dict[str, Card]:
    ages = dict.fromkeys(others, age)
    found = cards(status, own, others, ages, durability="browser")
    return {card.member: card for card in found}


def test_cards_have_the_order_of_the_hosts_and_the_reported_values() -> None:
    shown = cards_of(make_status(), A, {"c": C, "b": B, "removed": make_report("removed")}, 20.0)
    assert [(card.title, card.note) for card in shown.values()] == [
        ("a", "this window, visible"),
        ("b", "20 s ago, visible"),
        ("c", "20 s ago, visible"),
    ]
    rows = dict(shown["b"].rows)
    assert rows["Term"] == "2"
    assert (rows["Last entry"], rows["Committed"], rows["Applied"]) == ("9", "7", "7")
    assert rows["Storage"] == "512 KB of 5 MB"
    assert rows["Durability"] == "browser"
    assert (rows["Leader"], rows["Vote"], rows["Snapshot"]) == ("a", "a", "none")
    assert shown["b"].storage == 0.1


def test_the_card_of_a_disconnected_member_is_marked() -> None:
    shown = cards_of(make_status(connected=("b",)), A, {"b": B, "c": C})
    assert (shown["b"].level, shown["c"].level) == ("ok", "error")
    assert shown["c"].note == "not connected; now, visible"


def test_a_member_without_a_report_has_a_card_with_its_membership() -> None:
    shown = cards_of(make_status(learners=("d",), connected=("b", "d", "e")), A, {})
    assert (shown["b"].note, shown["c"].note) == ("no report yet", "not connected, no report yet")
    membership = {card.member: dict(card.rows).get("Membership") for card in shown.values()}
    expected = {"a": None, "b": "voter", "c": "voter", "d": "learner", "e": "none yet"}
    assert membership == expected


@pytest.mark.parametrize("age,run", [(1.0, "Running: 1 at a time (940/s)"), (31.0, ""), (None, "")])
def test_a_card_has_the_current_run_of_its_window(age: float | None, run: str) -> None:
    running = make_report("b", run="1 at a time", rate=940.0)
    assert cards_of(make_status(), A, {"b": running}, age)["b"].run == run


@pytest.mark.parametrize(
    "member,name", [(None, "none"), ("a", "a"), ("0123456789", "012345"), ("b", "same b")]
)
def test_a_member_is_named_by_its_host(member: str | None, name: str) -> None:
    same = {name: make_report(name, host="same.localhost:1") for name in "bc"}
    assert member_name(member, {"a": A, **same}) == name


def test_a_run_needs_all_voters() -> None:
    alone = {"voters": ("a",), "connected": ("b",)}
    assert missing_members(make_status()) == 0
    assert missing_members(make_status(**alone)) == 2
    assert missing_members(make_status(**alone, learners=("b",))) == 1
    assert missing_members(make_status(**{**alone, "connected": ("b", "c")}, learners=("b", "c")))
    assert missing_members(make_status(**alone, target_size=1)) == 0
