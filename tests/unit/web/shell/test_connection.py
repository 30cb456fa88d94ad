"""Which part of the way to the other devices fails."""

import pytest

from tests.unit.statuses import make_status
from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.webrtc import PeerLeft
from wraft.web._shell.ui.connection import (
    INCOMPATIBLE,
    UNREACHABLE,
    ConnectionFailures,
    event_notice,
    incompatible_notices,
)


def test_without_a_network_the_meeting_server_is_not_to_blame() -> None:
    assert ConnectionFailures().describe("lost", None, offline=True) == "You are offline."
    assert ConnectionFailures().describe("joined", None, offline=True) == ""


@pytest.mark.parametrize("end", [PeerConnected("b"), PeerLeft("b", "left")])
def test_a_device_without_a_direct_path_is_reported_until_it_is_reached_or_leaves(
    end: PeerConnected | PeerLeft,
) -> None:
    failures = ConnectionFailures()
    failures.on_event(ConnectionFailed("b", LossReason.LEFT, ""))
    assert failures.describe("joined", None) == ""
    failures.on_event(ConnectionFailed("b", LossReason.TIMEOUT, "10 s"))
    assert failures.describe("joined", None) == UNREACHABLE
    failures.on_event(end)
    assert failures.describe("joined", None) == ""


# --- The notices about windows with another version of the page ----------------------------------


def test_an_incompatible_link_is_reported_with_what_to_do() -> None:
    notice = event_notice(ConnectionFailed("b", LossReason.INCOMPATIBLE, "it speaks 2"))
    assert notice == INCOMPATIBLE
    assert event_notice(ConnectionFailed("b", LossReason.TIMEOUT, "no answer")) == ""
    assert event_notice(PeerConnected("b")) == ""


def test_an_incompatible_peer_is_reported_once_until_it_understands_us() -> None:
    one, two = (make_status(incompatible=dict.fromkeys(peers, "x")) for peers in ("b", "bc"))
    for before, now in (None, one), (one, two), (make_status(), one):
        assert incompatible_notices(before, now) == [INCOMPATIBLE]
    assert incompatible_notices(two, one) == []
