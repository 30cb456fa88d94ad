"""Which part of the way to the other devices fails."""

import pytest

from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.webrtc import NotAuthenticated, PeerLeft
from wraft.web.notices.connection import UNREACHABLE, ConnectionProblems, event_notice


@pytest.mark.parametrize(
    "state, reason, text",
    [
        ("connecting", None, ""),
        ("joined", None, ""),
        ("lost", None, "cannot be reached. Check your internet connection."),
        ("refused", "The room is full.", "refuses this one: The room is full."),
        ("refused", None, "it gives no reason."),
    ],
)
def test_a_meeting_server_that_does_not_work_is_named(
    state: str, reason: str | None, text: str
) -> None:
    found = ConnectionProblems().describe(state, reason)
    assert text in found
    assert bool(found) is bool(text)


def test_without_a_network_the_meeting_server_is_not_to_blame() -> None:
    assert ConnectionProblems().describe("lost", None, offline=True) == "You are offline."
    assert ConnectionProblems().describe("joined", None, offline=True) == ""


@pytest.mark.parametrize("end", [PeerConnected("b"), PeerLeft("b", "left")])
def test_a_device_without_a_direct_path_is_reported_until_it_is_reached_or_leaves(
    end: PeerConnected | PeerLeft,
) -> None:
    problems = ConnectionProblems()
    problems.on_event(ConnectionFailed("b", LossReason.LEFT, ""))
    assert problems.describe("joined", None) == ""
    problems.on_event(ConnectionFailed("b", LossReason.TIMEOUT, "10 s"))
    assert problems.describe("joined", None) == UNREACHABLE
    problems.on_event(end)
    assert problems.describe("joined", None) == ""


def test_an_unauthenticated_message_is_reported_with_what_to_do() -> None:
    notice = event_notice(NotAuthenticated("b"))
    assert "Nothing is lost" in notice
    assert "reload it" in notice
    assert event_notice(PeerConnected("b")) == ""
