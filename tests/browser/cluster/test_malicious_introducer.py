"""A page keeps working whatever a malicious introducer sends."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.malicious_introducer import MaliciousIntroducer
from wraft.transport.webrtc._signalling.frames import MAX_FRAME_LENGTH

if TYPE_CHECKING:
    from collections.abc import Iterator

    from tests.browser.cluster.window import Window
    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly


@pytest.fixture
def malicious(introducer: IntroducerProcess, site: Site) -> Iterator[MaliciousIntroducer]:
    """The introducer of all pages."""
    malicious = MaliciousIntroducer(introducer.url)
    site.settings(introducer=malicious.url.replace("127.0.0.1", "{hostname}"))
    yield malicious
    malicious.close()


def test_huge_frames_do_not_freeze_a_page(
    windows: list[Window], malicious: MaliciousIntroducer
) -> None:
    window = windows[0]
    window.start_cluster()
    expect(window.by_id("introducer-state")).to_have_text("connected")
    servers = [{"urls": f"stun:{number}.invalid"} for number in range(30_000)]
    signal = {"type": "signal", "sender": "0" * 16}
    for frame in (
        {"type": "ice_servers", "ice_servers": servers},
        {**signal, "body": [[]] * (MAX_FRAME_LENGTH // 5)},
        *({"type": "joined", "member": member} for member in ("0" * 16, "z-00000000")),
        *[{"type": "refused", "code": "replaced", "message": "", "fatal": False}] * 3,
    ):
        malicious.send_to_all(json.dumps(frame))
    expect(window.by_id("message")).to_contain_text("has seen this device twice")
    # This comes last, because an oversized frame makes the page drop the connection.
    malicious.send_to_all(json.dumps({**signal, "body": [[]] * 2_000_000}))
    window.add("still working")
