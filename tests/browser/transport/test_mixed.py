"""A member in a window and one in a process."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.browser.transport.conftest import Window
from tests.headless.transport.member_process import MemberProcess
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess

SIZES = [1, 100, 65_535, 65_536, 300_000, 7]
TIMEOUT = 30
"""Seconds until a test that waits in vain fails."""


@contextmanager
def running(introducer: IntroducerProcess, key: str, digit: int) -> Iterator[MemberProcess]:
    process = MemberProcess(introducer.url, key, str(digit) * 16)
    try:
        yield process
    finally:
        process.kill()
        process.end()


@pytest.mark.parametrize("digit", [0, 9], ids=["the process offers", "the window offers"])
def test_a_window_and_a_process_exchange_messages(
    windows: list[Window], introducer: IntroducerProcess, key: str, digit: int
) -> None:
    window = windows[0]
    with running(introducer, key, digit) as process:
        window.start_member(introducer, key, settings={"overtake_after": 3600})
        window.wait(f"member.peers == [{process.node_id!r}]")
        wait_until(lambda: process.peers == [window.node_id], "the process is connected")
        window.run(f"await member.send_all({process.node_id!r}, {SIZES})")
        wait_until(lambda: len(process.messages) == len(SIZES), "all messages of the window")
        expected = window.get(f"digests({SIZES})")
        assert process.messages == [[window.node_id, *digest] for digest in expected]
        for size in SIZES:
            process.send(window.node_id, size)
        window.wait(f"sorted(member.received[{process.node_id!r}]) == sorted(digests({SIZES}))")
        assert process.end() == 0
        window.wait("member.peers == []")
        assert window.get("member.lost") == [[process.node_id, "bye"]]
