"""The notices about windows with another version of the page."""

from wraft.transport.common import ConnectionFailed, LossReason, PeerConnected
from wraft.web.notices.connection import (
    INCOMPATIBLE,
    VersionNotices,
    event_notice,
)


def test_an_incompatible_link_is_reported_with_what_to_do() -> None:
    notice = event_notice(ConnectionFailed("b", LossReason.INCOMPATIBLE, "it speaks 2"))
    assert notice == INCOMPATIBLE
    assert event_notice(ConnectionFailed("b", LossReason.TIMEOUT, "no answer")) == ""
    assert event_notice(PeerConnected("b")) == ""


def test_an_incompatible_peer_is_reported_once_until_it_understands_us() -> None:
    notices = VersionNotices()
    assert len(notices.update({"b": "x"})) == 1
    assert len(notices.update({"b": "x", "c": "y"})) == 1
    assert notices.update({}) == []
    assert len(notices.update({"b": "x"})) == 1
