"""Windows that the introducer asks to connect again, to find where a load balancer sends them."""

from collections.abc import Iterator

import pytest

from tests.browser.transport.conftest import Window, check_messages
from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly

CHECKS = 4


@pytest.fixture
def checking_introducer() -> Iterator[IntroducerProcess]:
    """An introducer that lets a member connect again each second."""
    process = IntroducerProcess()
    process.start("--check-seconds", "1")
    yield process
    process.kill()


def start(window: Window, introducer: IntroducerProcess, key: str) -> None:
    """Start a member at this introducer."""
    window.open()
    window.run(
        f"member = Member({window.node_id!r}, {introducer.url!r}, {key!r}, {{}})\n"
        "await member.start()"
    )


def test_windows_notice_nothing(
    windows: list[Window], checking_introducer: IntroducerProcess, key: str
) -> None:
    one, two = windows[:2]
    start(one, checking_introducer, key)
    start(two, checking_introducer, key)
    one.wait_for_peers(two)
    assert one.page is not None
    for _ in range(CHECKS):
        one.page.wait_for_event("websocket")
    check_messages(one, two)
    for window in one, two:
        kinds = window.get("[event.partition('(')[0] for event in member.events]")
        assert sorted(kinds) == ["IntroducerChanged", "PeerConnected", "PeerJoined"]
        assert window.get("member.state") == "joined"
