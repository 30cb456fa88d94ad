"""Detecting that the majority is lost, and what the user reads before a forced recovery."""

import pytest

from tests.unit.statuses import make_status
from wraft.core import Status
from wraft.core.status import PeerLogSummary
from wraft.web._shell.model.lost_majority import (
    ASK_AFTER,
    OFFER_AFTER,
    SURVEY_INTERVAL,
    MajorityWatch,
    is_majority_lost,
)
from wraft.web._shell.ui.recovery import describe_offer, new_cluster_question, newest_members
from wraft.web.html import nodes
from wraft.web.testing import _text


@pytest.fixture
def alone() -> Status:
    """One of three voters; the others are not connected."""
    return make_status(leader=None, connected=())


@pytest.mark.parametrize(
    "changes, lost",
    [
        ({"connected": ()}, True),
        ({"connected": ("b",)}, False),
        ({"connected": ("x", "y")}, True),  # non-members
        ({"recovering_members": ("b", "c")}, True),
        ({"recovering_members": ("b",)}, False),
        ({"recovering_members": ("a", "b", "c"), "recovering": True}, True),
        ({"recovering_members": ("b",), "connected": ("b",)}, True),
        ({"voters": ("a",), "connected": ("l",), "learners": ("l",)}, False),
        ({"voters": ("a",), "learners": ("l",), "recovering_members": ("a",)}, True),
        ({"node_id": "l", "learners": ("l",), "connected": ("a",)}, True),
        ({"node_id": "l", "learners": ("l",), "connected": ("a", "b")}, False),
        ({"voters": ("a", "b"), "outgoing": ("a", "c"), "connected": ("b",)}, True),
        ({"voters": ("a", "b"), "outgoing": ("a", "c"), "connected": ("b", "c")}, False),
        ({"node_id": "x", "connected": ("b",)}, False),  # this window is no member
        ({"voters": (), "connected": ()}, False),
        ({"connected": (), "error": "its storage is full"}, False),
        ({"connected": (), "error": "removed"}, False),
        ({"connected": (), "leader": "b"}, False),
    ],
)
def test_a_majority_needs_connected_voters_that_lost_no_data(
    changes: dict[str, object], lost: bool
) -> None:
    assert is_majority_lost(make_status(**{"leader": None, **changes})) is lost


def test_a_new_cluster_is_offered_after_a_while_and_withdrawn_immediately(alone: Status) -> None:
    watch = MajorityWatch(lambda: None)
    for status, now, offers in (
        (alone, 100.0, False),
        (alone, 100.0 + OFFER_AFTER - 0.1, False),
        (alone, 100.0 + OFFER_AFTER, True),
        (make_status(), 101.0 + OFFER_AFTER, False),
        (alone, 102.0 + OFFER_AFTER, False),
    ):
        watch.update(status, now)
        assert watch.offers is offers


@pytest.mark.parametrize(
    "changes, seconds",
    [
        ({"connected": ()}, ASK_AFTER),  # The others have probably closed the page.
        ({"connected": ("x",)}, ASK_AFTER),  # Somebody new can read meanwhile.
        ({"recovering_members": ("a", "b")}, OFFER_AFTER),  # Waiting may not help.
    ],
)
def test_a_device_asks_late_if_waiting_can_help(changes: dict[str, object], seconds: float) -> None:
    watch, status = MajorityWatch(lambda: None), make_status(**{"leader": None, **changes})
    asked = []
    for now in (100.0, 99.9 + seconds, 100.0 + seconds):
        watch.update(status, now)
        asked.append(watch.asks)
    assert asked == [False, False, True]


def test_logs_are_surveyed_at_intervals_while_there_is_no_leader() -> None:
    """Even if all voters are connected: they may all recover, and then none starts an election."""
    leaderless, times = make_status(leader=None), list[float]()
    watch = MajorityWatch(lambda: times.append(now))
    for half_seconds in range(12):
        now = half_seconds / 2
        watch.update(leaderless, now)
    assert times == [SURVEY_INTERVAL, 2 * SURVEY_INTERVAL]
    watch.update(make_status(), 100.0)
    watch.update(leaderless, 100.0)
    assert len(times) == 2, "a short election needs no survey"


def test_a_member_of_a_closed_cluster_surveys_nothing() -> None:
    watch = MajorityWatch(pytest.fail)
    for now in (0.0, 10.0):
        watch.update(make_status(closed=True, leader=None), now)


def question(status: Status) -> str:
    found = new_cluster_question(status)
    return " ".join((*found.lines, *found.more))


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
    assert newest_members(status) == newest
    advice = "No device that is here" if "a" in newest else "Device b has a newer copy"
    assert advice in _text(nodes([describe_offer(status, str)]))


def test_a_non_member_is_never_recommended() -> None:
    """It may have been removed, or be of another generation of this cluster."""
    summaries = {"x": PeerLogSummary(99, 9, 9, False)}
    status = make_status(leader=None, connected=("x",), log_summaries=summaries)
    assert newest_members(status) == {"a"}
    assert "99" not in question(status)


def test_the_question_says_who_is_removed_and_what_may_be_lost(alone: Status) -> None:
    text = question(alone)
    assert "Changes that this device never received will be missing." in text
    assert "Left out: b, c." in text
    assert "Changes known only to b, c will be missing." in text
    assert "never have been saved, but will count as saved: numbers 8 to 9." in text


def test_the_question_says_which_members_have_newer_data() -> None:
    summaries = {"b": PeerLogSummary(12, 2, 8, False), "c": PeerLogSummary(8, 2, 7, False)}
    text = question(make_status(leader=None, recovering=True, log_summaries=summaries))
    assert "Device b has a newer copy: continue there instead." in text
    assert "Device c" not in text
    assert "This device may itself lack the newest changes." in text
    assert "Changes known only" not in text, "no voter is missing"
