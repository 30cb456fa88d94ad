"""What the user reads before recovering a cluster from one survivor."""

import pytest

from tests.unit.statuses import make_status
from wraft.core import PeerLogSummary, Status
from wraft.web.administration.lost_majority import (
    member_logs,
    new_cluster_offer,
    new_cluster_question,
)


@pytest.fixture
def alone() -> Status:
    """One of three voters; the others are not connected."""
    return make_status(leader=None, connected=())


def question(status: Status) -> str:
    return " ".join(new_cluster_question(status).lines)


def test_the_offer_asks_for_the_missing_windows_first(alone: Status) -> None:
    offer = new_cluster_offer(alone)
    assert "3 devices decide about changes, and 1 is here." in offer.why
    assert "Missing: b, c. Open the link there again" in offer.wait
    assert "deleted its copy" not in offer.wait
    offer = new_cluster_offer(make_status(leader=None, connected=("new",)))
    assert "deleted its copy does not count" in offer.wait


def test_the_offer_names_members_that_recover() -> None:
    status = make_status(leader=None, recovering_members=("a", "b"), recovering=True)
    offer = new_cluster_offer(status)
    assert offer.why.startswith("a, b may lack the newest changes")
    assert "None is missing" in offer.wait


def test_the_log_of_each_node_is_shown() -> None:
    status = make_status(
        leader=None,
        recovering=True,
        connected=("b", "new", "old"),
        log_summaries={"b": PeerLogSummary(1, 1, 1, True), "new": PeerLogSummary(0, 0, 0, False)},
    )
    assert [(log.node_id, log.title, log.facts) for log in member_logs(status)] == [
        (
            "a",
            "this device",
            "changes up to number 9 (term 2), surely saved up to 7; may have lost more",
        ),
        ("b", "", "changes up to number 1 (term 1), all surely saved; may have lost more"),
        ("new", "", "no copy yet: a new device"),
        ("old", "", "has not answered yet"),
        ("c", "", "not here"),
    ]


@pytest.mark.parametrize(
    "log, newest",
    [
        (PeerLogSummary(12, 2, 8, False), {"b"}),
        (PeerLogSummary(8, 2, 8, False), {"a"}),
        (PeerLogSummary(5, 3, 5, False), {"b"}),  # the later term counts first (paper, 5.4.1)
        (PeerLogSummary(50, 1, 5, False), {"a"}),
        (PeerLogSummary(9, 2, 7, False), {"a", "b"}),
        (PeerLogSummary(9, 2, 7, True), {"a"}),  # equal, but it may have had more
        (PeerLogSummary(12, 2, 8, True), {"b"}),
    ],
)
def test_the_member_with_the_newest_log_is_recommended(
    log: PeerLogSummary, newest: set[str]
) -> None:
    status = make_status(leader=None, connected=("b",), log_summaries={"b": log})
    assert {log.node_id for log in member_logs(status) if log.newest} == newest
    advice = new_cluster_offer(status).advice
    assert advice.startswith("No device" if "a" in newest else "Device b has a newer copy")


def test_a_non_member_is_never_recommended() -> None:
    """It may have been removed, or be of another generation of this cluster."""
    summaries = {"x": PeerLogSummary(99, 9, 9, False)}
    status = make_status(leader=None, connected=("x",), log_summaries=summaries)
    assert {log.node_id for log in member_logs(status) if log.newest} == {"a"}
    assert "99" not in question(status)


def test_the_question_says_who_is_removed_and_what_may_be_lost(alone: Status) -> None:
    text = question(alone)
    assert "This device goes on alone with its copy." in text
    assert "Removed for good: b, c." in text
    assert "Changes that only b, c have are lost." in text
    assert "perhaps never saved, and will count as saved: numbers 8 to 9." in text


def test_the_question_says_which_members_have_newer_data() -> None:
    summaries = {"b": PeerLogSummary(12, 2, 8, False), "c": PeerLogSummary(8, 2, 7, False)}
    text = question(make_status(leader=None, recovering=True, log_summaries=summaries))
    assert "Device b has a newer copy." in text
    assert "Device c" not in text
    assert "This device may itself lack the newest changes." in text
    assert "Changes that only" not in text, "no voter is missing"


def test_the_question_omits_what_does_not_apply() -> None:
    text = question(make_status(leader=None, voters=("a",), connected=(), commit_index=9))
    assert "Removed" not in text
    assert "perhaps never saved" not in text
