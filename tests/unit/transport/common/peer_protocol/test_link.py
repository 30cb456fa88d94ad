"""A connected link: messages, backpressure, protocol errors and liveness."""

from collections import deque

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.transport.common.peer_protocol.link_ends import (
    LARGE,
    TWO,
    exchange,
    make_connected,
    make_open,
)
from wraft.transport.common import ConnectionSettings, LossReason, peer_protocol
from wraft.transport.common.framing import (
    CHUNK,
    MAX_WHOLE,
    PROTOCOL,
    Bye,
    Hello,
    Ping,
    Pong,
    Ready,
    encode,
    split,
)

# ----------------------------------------------------------------------------------------- messages


@pytest.mark.parametrize("size", [0, 1, MAX_WHOLE, MAX_WHOLE + 1, 4 * 2**20])
def test_a_message_of_any_size_arrives(size: int) -> None:
    one, two = make_connected()
    payload = (bytes(range(251)) * (size // 251 + 1))[:size]
    assert one.link.send(payload)
    exchange(one, two)
    assert two.delivered == [payload]
    assert one.link.buffered == 0


def test_a_message_does_not_pass_an_empty_one_that_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(peer_protocol, "CHANNEL_LIMIT", 1)
    one, two = make_connected(ConnectionSettings(overtake_after=3600))
    one.link.send(LARGE)
    one.link.send(b"")
    while not two.delivered:  # the channel takes one frame at a time
        one.pass_on(two)
        one.link.on_drained()
    one.link.send(b"after it")
    exchange(one, two)
    assert two.delivered == [LARGE, b"", b"after it"]


def test_only_a_part_of_a_large_message_is_in_the_channel_at_a_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(peer_protocol, "CHANNEL_LIMIT", 100_000)
    one, two = make_connected()
    assert one.link.send(LARGE)
    assert 100_000 <= one.channel.buffered() < 170_000
    assert one.link.buffered >= len(LARGE)
    for second in range(1, 6):  # a tick fills the channel, too
        one.pass_on(two)
        one.link.tick(second)
        two.pass_on(one)
    assert two.delivered == [LARGE]


def test_send_returns_false_while_too_much_waits() -> None:
    one, two = make_connected(ConnectionSettings(send_limit=1000))
    sent = 0
    while one.link.send(bytes(99)):
        sent += 1
        assert sent < 20
    assert sent == 11, "the message that passes the limit is still accepted"
    assert not one.link.send(b"")
    one.pass_on(two)
    assert one.link.send(LARGE)
    assert not one.link.send(b"small")
    exchange(one, two)
    assert one.link.send(b"small")


def test_a_message_over_the_peers_limit_is_not_sent() -> None:
    one, _ = make_open()
    one.link.receive(encode(Hello(PROTOCOL, TWO, 100_000)))
    one.link.receive(encode(Ready()))
    assert not one.link.send(bytes(100_001))
    assert one.link.send(bytes(100_000))


def test_send_returns_false_if_the_channel_fails() -> None:
    one, _ = make_connected()
    one.channel.works = False
    assert not one.link.send(b"a")
    one.link.send(LARGE)
    assert one.channel.frames == deque()


# ------------------------------------------------------------------------------------------- errors


@given(st.binary(max_size=100).filter(lambda frame: frame[:1] != b"\x01"))
def test_no_frame_raises(frame: bytes) -> None:
    one, _ = make_connected()
    one.link.receive(frame)
    assert one.link.connected or one.ended != []
    assert one.delivered == []


@pytest.mark.parametrize(
    "frames",
    [
        [b""],
        [bytes([CHUNK])],
        list(reversed(list(split(LARGE)))),
        [next(split(bytes(5 * 2**20)))],
        [encode(Hello(PROTOCOL, TWO, 9))],
    ],
    ids=["empty", "short", "reversed", "too large", "another hello"],
)
def test_a_protocol_error_ends_the_link_for_both(frames: list[bytes]) -> None:
    one, two = make_connected()
    one.link.send(LARGE)
    one.take_frames()
    for frame in frames:
        one.link.receive(frame)
    assert one.reasons == [LossReason.PROTOCOL_ERROR]
    assert not one.link.send(b"too late")
    assert one.link.buffered == one.channel.buffered(), "the queue is empty"
    one.pass_on(two)
    assert two.ended == [(LossReason.BYE, f"protocol_error: {one.ended[0][1]}")]


def test_nothing_is_delivered_or_reported_after_close() -> None:
    one, two = make_connected()
    two.link.send(b"too late")
    one.link.close("no reason")
    two.pass_on(one)
    one.link.receive(b"")
    one.link.end(LossReason.CLOSED, "again")
    one.link.on_drained()
    one.link.tick(100.0)
    one.link.on_opened()
    assert (one.delivered, one.ended) == ([], [])
    assert one.take_frames() == [Bye("no reason")]


# ----------------------------------------------------------------------------------------- liveness


def test_a_silent_peer_is_pinged_and_the_round_trip_is_measured() -> None:
    one, two = make_connected()
    one.now = 1.0
    one.link.tick(one.now)
    assert one.channel.frames == deque([encode(Ping(1))])
    one.link.receive(encode(Pong(77)))
    assert one.link.round_trip is None
    one.pass_on(two)
    one.now = 1.25
    two.pass_on(one)
    assert one.link.round_trip == 0.25


def test_a_channel_that_drains_is_a_sign_of_life() -> None:
    one, _ = make_connected()
    for second in range(1, 30):
        one.link.tick(second)
        one.link.on_drained()
    assert one.ended == []


@pytest.mark.parametrize(
    "request_", [Ping(1), Hello(PROTOCOL, TWO, ConnectionSettings().max_payload)]
)
def test_answers_to_a_peer_that_reads_nothing_do_not_fill_the_memory(
    request_: Ping | Hello,
) -> None:
    one, _ = make_connected(ConnectionSettings(send_limit=1000))
    for _ in range(10_000):
        one.link.receive(encode(request_))
    assert one.channel.buffered() < 1100
    assert one.link.connected
