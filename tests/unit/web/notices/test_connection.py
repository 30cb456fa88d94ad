"""Which part of the way to the other devices fails."""

import pytest

from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.webrtc import PeerLeft
from wraft.web.notices.connection import UNREACHABLE, ConnectionProblems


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
