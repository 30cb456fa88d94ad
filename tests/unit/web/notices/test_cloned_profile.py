"""The notices about a clone of this member."""

import re

import pytest

from wraft.transport.common import OlderIncarnationSeen, SupersededBy
from wraft.transport.webrtc import IntroducerRefused, PeerJoined, TransportEvent
from wraft.web.notices.connection import event_notice


@pytest.mark.parametrize(
    "event, pattern",
    [
        (SupersededBy(7), "This device has stopped.* Nothing is lost.* open the link again"),
        (OlderIncarnationSeen(6), "has stopped there.* use only one copy"),
        (IntroducerRefused("", "replaced", "", fatal=True), "If a copy .* Use only one copy"),
        (PeerJoined("a"), ""),
    ],
)
def test_the_user_learns_which_copy_has_stopped(event: TransportEvent, pattern: str) -> None:
    notice = event_notice(event)
    assert re.search(pattern, notice)
    assert bool(notice) is bool(pattern)
