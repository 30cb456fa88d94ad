"""A server can stall the browser's connections by flooding it, but no change is lost."""

from __future__ import annotations

import asyncio
import threading
import time
from contextlib import suppress
from typing import TYPE_CHECKING

import pytest
from anyio.from_thread import start_blocking_portal
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve

from tests.unit.transport.keeper.floods import FLOODS, flooding
from wraft.transport.webrtc._signalling.frames import MAX_FRAME_LENGTH

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly

FLOOD_TIME = 15.0
"""Seconds; longer than members take to give up a silent connection."""


def test_changes_made_during_a_flood_are_applied_after_it(
    windows: list[Window], site: Site, introducer: IntroducerProcess
) -> None:
    first, *others = windows
    has_begun = asyncio.Event()
    with (
        start_blocking_portal() as portal,
        portal.wrap_async_context_manager(flooding(FLOODS["pings"](), has_begun)) as url,
    ):
        site.settings(introducer=introducer.page_url, keepers=[url])
        first.open("#new-devices")
        first.wait_for("running")
        for window in others:
            window.open(first.fragment)
        for window in windows:
            window.wait_for("running")
            window.expect_fault_tolerance()
        portal.call(has_begun.set)
        for title in "milk", "tea":
            others[0].type(title)
            time.sleep(FLOOD_TIME / 2)  # This is the length of the attack, not a wait.
    for window in windows:
        window.expect_titles("milk", "tea")


def test_a_page_disconnects_from_an_introducer_that_sends_an_oversized_frame(
    windows: list[Window], site: Site
) -> None:
    """Python must never see it, because converting a huge one freezes the page."""
    has_left = threading.Event()

    def attack(connection: ServerConnection) -> None:
        with suppress(ConnectionClosed):
            connection.recv()
            connection.send('{"type": "welcome", "members": []}')
            connection.send("a" * (MAX_FRAME_LENGTH + 1))
            for _ in connection:
                connection.send('{"type": "pong"}')
        has_left.set()

    with serve(attack, "127.0.0.1", 0) as server:
        threading.Thread(target=server.serve_forever).start()
        site.settings(introducer=f"ws://127.0.0.1:{server.socket.getsockname()[1]}/v1")
        windows[0].open("#new-devices")
        windows[0].wait_for("running")
        assert has_left.wait(60)
