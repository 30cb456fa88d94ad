"""Messages between three windows."""

import pytest

from tests.browser.transport.conftest import Window, connect
from tools.harness.introducer import IntroducerProcess

pytestmark = [pytest.mark.both, pytest.mark.nightly]

SIZES = [0, 1, 100, 65_534, 65_535, 65_536, 200_000, 262_144, 7, 1_000_000, 0, 4 * 2**20, 3]
IN_ORDER = {"overtake_after": 3600}
"""Even on a busy machine no small message overtakes a large one."""


def check_received(receiver: Window, sender: Window, sizes: list[int]) -> None:
    """Check that messages of these sizes arrive in order."""
    received = f"member.received[{sender.node_id!r}]"
    receiver.wait(f"len({received}) == {len(sizes)}")
    assert receiver.get(f"{received} == digests({sizes})")


def test_messages_of_all_sizes_arrive_in_order(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key, **IN_ORDER)
    one, two = windows[:2]
    for sender, receiver in (one, two), (two, one):
        sender.run(f"await member.send_all({receiver.node_id!r}, {SIZES})")
        check_received(receiver, sender, SIZES)


def test_messages_pass_after_the_memory_of_webassembly_has_grown(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key)
    one, two = windows[:2]
    for sizes in [1000], [1000, 1001]:
        for sender, receiver in (one, two), (two, one):
            assert sender.get(
                f"member.transport.send({receiver.node_id!r}, payload_of({sizes[-1]}))"
            )
            check_received(receiver, sender, sizes)
        one.run("del bytearray(2**28)[:]")  # detaches all buffers that JavaScript has


def test_the_bytes_that_wait_have_a_limit(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows[:2], introducer, key, **IN_ORDER)
    one, two = windows[:2]
    sizes = [16_384, 100, 70_000, 1000] * 300
    one.run(f"rejected = await member.send_all({two.node_id!r}, {sizes})")
    check_received(two, one, sizes)
    assert one.get("rejected") > 0
    one.wait(f"member.transport.stats()[{two.node_id!r}].buffered == 0")


def test_a_stopped_transport_leaves_nothing_and_calls_nothing(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    connect(windows, introducer, key)
    one, two, three = windows
    one.run("await member.transport.stop()\nawait member.transport.stop()")
    two.wait_for_peers(three)
    three.wait_for_peers(two)
    assert one.get("live_proxies()") == 0
    assert one.get("len(asyncio.all_tasks())") == 0
    assert not one.get(f"member.transport.send({two.node_id!r}, b'too late')")
    assert one.get("member.peers") == [two.node_id, three.node_id]


def test_a_browser_without_webrtc_is_an_error_for_its_user(
    windows: list[Window], introducer: IntroducerProcess, key: str
) -> None:
    window = windows[0]
    window.open()
    window.run(
        "connections = js.RTCPeerConnection\n"
        "del js.window.RTCPeerConnection\n"
        "try:\n"
        f"    await BrowserTransport({introducer.url!r}, {key!r}).start('1' * 16, print, print)\n"
        "except Exception as caught:\n"
        "    error = repr(caught)\n"
        "finally:\n"
        "    js.window.RTCPeerConnection = connections\n"
    )
    assert window.get("error").startswith("WebRTCUnavailable('This browser has no WebRTC")
