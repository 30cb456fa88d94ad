"""Faults of windows, connections and the introducer."""

import json

import pytest

from tests.browser.processes import frozen
from tests.browser.transport.conftest import Window, check_messages, connect
from tools.harness.introducer import IntroducerProcess

pytestmark = [pytest.mark.nightly, pytest.mark.both]


def test_a_killed_renderer_is_lost_and_can_return(
    windows: list[Window], introducer: IntroducerProcess, key: str, browser_name: str
) -> None:
    connect(windows[:2], introducer, key)
    killed, other = windows[:2]
    killed.crash()
    other.wait("member.peers == []")
    # In Firefox another process has the connection, and closes it.
    reason = "closed" if browser_name == "firefox" else "silent"
    assert other.get("member.lost") == [[killed.node_id, reason]]
    return_to(other, killed, introducer, key)


def test_a_reloaded_window_leaves_and_can_return(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key, dead_after=3600)
    other, reloaded = windows[:2]
    reloaded.reload()
    other.wait("member.peers == []")
    return_to(other, reloaded, introducer, key)


def return_to(other: Window, window: Window, introducer: IntroducerProcess, key: str) -> None:
    window.start_member(introducer, key)
    window.wait_for_peers(other)
    other.wait_for_peers(window)
    check_messages(window, other)


def test_links_continue_without_the_introducer_and_members_rejoin_when_it_returns(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    one, two, three = windows
    connect([one, two], introducer, key)
    introducer.kill()
    for window in one, two:
        window.wait("member.state == 'lost'")
    check_messages(one, two)
    introducer.start()
    for window in one, two:
        window.wait("member.state == 'joined'")
    three.start_member(introducer, key)
    three.wait_for_peers(one, two)
    assert one.get("member.lost") == two.get("member.lost") == []


@pytest.mark.parametrize(
    "send",
    ["transmit(b'')", "transmit(bytes(262_144))", "_channel.send('a text')"],
    ids=["empty", "too large", "text"],
)
def test_an_invalid_frame_ends_the_link_which_is_made_again(
    windows: list[Window], introducer: IntroducerProcess, key: str, send: str
) -> None:
    connect(windows[:2], introducer, key)
    one, two = windows[:2]
    one.run(f"member.session({two.node_id!r}).connection.{send}")
    two.wait("len(member.lost) == 1")
    assert two.get("member.lost") == [[one.node_id, "protocol_error"]]
    two.wait_for_peers(one)
    one.wait_for_peers(two)
    check_messages(one, two)


def test_an_invalid_candidate_is_ignored_and_an_invalid_sdp_is_a_failed_attempt(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key)
    one, two = windows[:2]
    one.run(
        "from wraft.transport.webrtc._signalling.signals import Candidate, Offer\n"
        f"session = member.session({two.node_id!r})\n"
        f"member.signal({two.node_id!r}, Candidate(session.offer, '?'))"
    )
    check_messages(one, two)
    one.run(
        "session.connection.close()\n"  # or the receiver would keep its connection
        f"member.signal({two.node_id!r}, Offer('made-1', 'v=0'))"
    )
    two.wait("member.has_event('the browser reports an error')")
    assert len(two.get("member.lost")) == 1
    two.wait_for_peers(one)
    one.wait_for_peers(two)
    check_messages(one, two)


def test_a_frozen_page_loses_no_peer_when_it_continues(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    suspended, other = windows[:2]
    # Longer than a busy machine delays an answer.
    link = {"ping_interval": 0.1, "dead_after": 5.0}
    other.start_member(introducer, key, settings={**link, "dead_after": 3600})
    suspended.start_member(introducer, key, settings=link)
    suspended.wait_for_peers(other)
    other.wait_for_peers(suspended)
    assert suspended.page is not None
    liveness = f"member.session({suspended.node_id!r}).protocol._liveness"
    with frozen(suspended.page):
        other.wait(f"{liveness}._silent_rounds > 60")
    other.wait(f"{liveness}._silent_rounds == 0")
    check_messages(other, suspended)
    assert suspended.get("member.lost") == []


# Chromium allows a page 500 connections, and counts those that Python has not freed. Python frees
# objects that refer to each other much later.
CONNECTIONS = "[type(obj).__name__ for obj in gc.get_objects()].count('BrowserConnection')"


def test_closed_connections_are_freed_immediately(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key)
    one, two = windows[:2]
    one.run("import gc\ngc.collect()\ngc.disable()")
    try:
        before = one.get(CONNECTIONS)
        for times in range(1, 4):
            assert one.get(f"member.transport.drop({two.node_id!r})")
            one.wait(f"len(member.lost) == {times} and member.peers == [{two.node_id!r}]")
        one.wait(f"{CONNECTIONS} == {before}")
    finally:
        one.run("gc.enable()")


def test_connections_that_are_closed_while_they_are_made_are_freed_immediately(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    one = windows[0]
    one.start_member(introducer, key)
    one.wait("member.state == 'joined'")
    one.run("import gc\ngc.collect()\ngc.disable()")
    one.run(
        "from wraft.transport.webrtc._mesh import negotiation\n"
        "timeout, negotiation.CONNECT_TIMEOUT = negotiation.CONNECT_TIMEOUT, 0.004"
    )
    try:
        before = one.get(CONNECTIONS)
        for kind in "joined", "left":
            frame = json.dumps({"type": kind, "member": "f" * 16, "reason": "left"})
            one.run(f"member.transport._mesh.introducers[0].on_received({frame!r})")
            one.wait("sum(event.startswith('ConnectionFailed') for event in member.events) >= 5")
        one.wait(f"{CONNECTIONS} == {before}")
    finally:
        one.run("gc.enable()\nnegotiation.CONNECT_TIMEOUT = timeout")
