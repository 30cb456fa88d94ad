from bench.member_reports import Report
from bench.view_models.members import Card, cards, missing_members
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


def test_a_run_needs_all_voters() -> None:
    alone = {"voters": ("a",), "connected": ("b",)}
    assert missing_members(make_status()) == 0
    assert missing_members(make_status(**alone)) == 2
    assert missing_members(make_status(**alone, learners=("b",))) == 1
    assert missing_members(make_status(**{**alone, "connected": ("b", "c")}, learners=("b", "c")))
    assert missing_members(make_status(**alone, target_size=1)) == 0
