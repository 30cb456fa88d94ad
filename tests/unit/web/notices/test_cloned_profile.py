"""The notices about a clone of this member."""

import re

import pytest

from wraft.transport.webrtc import IntroducerRefused, PeerJoined, TransportEvent
from wraft.web.notices.connection import event_notice


@pytest.mark.parametrize(
    "event, pattern",
    [
        (IntroducerRefused("", "replaced", "", fatal=True), "If a copy .* Use only one copy"),
        (PeerJoined("a"), ""),
    ],
)
def test_the_user_is_warned_if_the_introducer_sees_a_copy(
    event: TransportEvent, pattern: str
) -> None:
    notice = event_notice(event)
    assert re.search(pattern, notice)
    assert bool(notice) is bool(pattern)
