"""The handshake of a link: it completes whatever is lost of it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.transport.common.peer_protocol.link_ends import (
    LARGE,
    ONE,
    TWO,
    End,
    exchange,
    make_ends,
    make_open,
)
from wraft.transport.common import LossReason
from wraft.transport.common.framing import PROTOCOL, Bye, Hello, Ready, encode, split
from wraft.transport.common.peer_protocol import Handshake, IncompatibleProtocol


def end_round(one: End, two: End) -> None:
    """Let a second pass, and deliver everything."""
    for end in one, two:
        end.now += 1.0
        end.link.tick(end.now)
    exchange(one, two)


@pytest.mark.parametrize("version", [PROTOCOL + 1, PROTOCOL - 1])
def test_another_version_of_the_protocol_ends_the_link(version: int) -> None:
    hello = Hello(version, TWO, 1)
    with pytest.raises(IncompatibleProtocol, match=f"the peer speaks version {version}"):
        Handshake(ONE, TWO, 1000).on_hello(hello)
    one, _ = make_open()
    one.link.receive(encode(hello))
    assert one.reasons == [LossReason.INCOMPATIBLE]


def test_a_frame_can_arrive_before_the_report_that_the_channel_is_open() -> None:
    one, two = make_ends()
    one.link.on_opened()
    one.pass_on(two)
    two.link.on_opened()
    exchange(one, two)
    assert one.connected == two.connected == 1


def test_messages_can_be_sent_only_when_connected_and_then_immediately() -> None:
    one, two = make_ends()
    one.link.on_opened()
    assert not any(map(one.link.send, [b"", b"early", LARGE]))
    one.first_message = two.first_message = b"immediately"
    two.link.on_opened()
    exchange(one, two)
    assert one.delivered == two.delivered == [b"immediately"]


@given(st.lists(st.tuples(st.booleans(), st.booleans()), max_size=5))
def test_it_completes_in_the_first_round_without_a_loss(cuts: list[tuple[bool, bool]]) -> None:
    one, two = make_open()
    for cut in cuts:
        for _ in range(4):
            for is_cut, end, other in (cut[0], one, two), (cut[1], two, one):
                if is_cut:
                    end.channel.frames.clear()
                end.pass_on(other)
        for end in one, two:
            end.now += 1.0
            end.link.tick(end.now)
    exchange(one, two)
    end_round(one, two)
    assert one.connected == two.connected == 1


@pytest.mark.parametrize("payload", [b"", b"small", LARGE])
def test_a_message_stands_for_a_lost_ready(payload: bytes) -> None:
    one, two = make_open()
    one.pass_on(two)
    two.pass_on(one)
    one.take_frames()
    assert (one.connected, two.connected) == (1, 0)
    assert one.link.send(payload)
    exchange(one, two)
    assert two.connected == 1
    assert two.delivered == [payload]


def test_no_message_is_delivered_if_the_owner_closes_the_link_when_it_connects() -> None:
    one, _ = make_open()
    one.link._on_connected = lambda link: link.close("enough")
    one.link.receive(encode(Hello(PROTOCOL, TWO, 9)))
    one.link.receive(b"\x01message")
    assert one.delivered == []


def test_an_end_that_receives_nothing_ends_the_link_for_both() -> None:
    one, two = make_open()
    for second in range(1, 10):
        for end in one, two:
            end.link.tick(second)
        one.take_frames()
        two.pass_on(one)
    assert (two.reasons, one.reasons) == ([LossReason.SILENT], [LossReason.BYE])


@pytest.mark.parametrize(
    "frames",
    [
        [b"\x01too early"],
        [encode(Ready()), b"\x01too early"],
        list(split(b"too early")),
        [encode(Hello(PROTOCOL, TWO, 9)), encode(Hello(PROTOCOL, TWO, 8))],
        [encode(Hello(PROTOCOL, "another member", 9))],
        [b""],
    ],
    ids=repr,
)
def test_a_protocol_error_ends_the_link(frames: list[bytes]) -> None:
    one, _ = make_open()
    for frame in frames:
        one.link.receive(frame)
    assert one.reasons == [LossReason.PROTOCOL_ERROR]
    assert one.delivered == []
    assert isinstance(one.take_frames()[-1], Bye)
