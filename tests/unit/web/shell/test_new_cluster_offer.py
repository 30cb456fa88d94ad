"""What the user reads before recovering a cluster from one survivor."""

import pytest

from tests.unit.statuses import make_status
from wraft.core import Status
from wraft.core.observability.status import PeerLogSummary
from wraft.web.html import nodes
from wraft.web.shell.dialogs.recovery import (
    describe_offer,
    member_logs,
    new_cluster_question,
)
from wraft.web.testing import _text


@pytest.fixture
def alone() -> Status:
    """One of three voters; the others are not connected."""
    return make_status(leader=None, connected=())


def question(status: Status) -> str:
    return " ".join(new_cluster_question(status).lines)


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
    advice = "No device that is here" if "a" in newest else "Device b has a newer copy"
    assert advice in _text(nodes([describe_offer(status, str)]))


def test_a_non_member_is_never_recommended() -> None:
    """It may have been removed, or be of another generation of this cluster."""
    summaries = {"x": PeerLogSummary(99, 9, 9, False)}
    status = make_status(leader=None, connected=("x",), log_summaries=summaries)
    assert {log.node_id for log in member_logs(status) if log.newest} == {"a"}
    assert "99" not in question(status)


def test_the_question_says_who_is_removed_and_what_may_be_lost(alone: Status) -> None:
    text = question(alone)
    assert "This device continues alone with its copy." in text
    assert "Left out: b, c." in text
    assert "Changes known only to b, c will be missing." in text
    assert "never have been saved, but will count as saved: numbers 8 to 9." in text


def test_the_question_says_which_members_have_newer_data() -> None:
    summaries = {"b": PeerLogSummary(12, 2, 8, False), "c": PeerLogSummary(8, 2, 7, False)}
    text = question(make_status(leader=None, recovering=True, log_summaries=summaries))
    assert "Device b has a newer copy." in text
    assert "Device c" not in text
    assert "This device may itself lack the newest changes." in text
    assert "Changes known only" not in text, "no voter is missing"
