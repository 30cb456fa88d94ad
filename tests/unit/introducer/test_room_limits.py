"""The limits of rooms, connections and frames, and slow readers."""

import json

import pytest

from tests.unit.introducer.simulated_server import (
    ANN,
    BOB,
    CLEO,
    LEAVE,
    SMALL,
    SimulatedServer,
    join,
    left,
    receive,
    refusal,
    signal,
)
from wraft.introducer import Limits


def test_a_full_room_refuses_members_until_one_leaves() -> None:
    server = SimulatedServer(SMALL)
    ann, bob, cleo = server.join(ANN), server.join(BOB), server.connect()
    receive(ann)
    server.send(cleo, join(CLEO))
    assert refusal(cleo) == ("room_full", 4006)
    assert receive(ann) == receive(bob) == []
    server.send(bob, LEAVE)
    server.join(CLEO)


def test_a_frame_over_the_limit_in_bytes_is_refused() -> None:
    server = SimulatedServer(SMALL)
    ann, bob = server.join(ANN), server.join(BOB)
    frame = json.dumps(signal(BOB, {"x": "é"}), ensure_ascii=False)
    largest = frame.replace("é", "é" + "x" * (SMALL.message_bytes - len(frame.encode())))
    server.send(ann, largest)
    assert len(receive(bob)) == 1
    server.send(ann, largest.replace("éx", "éé"))
    assert refusal(ann) == ("too_large", 4008)
    assert receive(bob) == [left(ANN, "lost")]


def test_a_client_that_sends_too_fast_is_refused() -> None:
    server = SimulatedServer(SMALL)
    ann, bob = server.join(ANN), server.join(BOB)
    for _ in range(100):
        server.now += 1 / SMALL.rate
        server.send(ann, signal(BOB, {}))
        assert len(receive(bob)) == 1
    for _ in range(SMALL.burst):
        server.send(ann, signal(BOB, {}))
    assert refusal(ann) == ("too_fast", 4009)
    server.send(bob, signal(ANN, {}))
    assert refusal(bob) == ("unknown_peer", None)  # each client has its own rate


# ------------------------------------------------------------------------------------- slow readers


@pytest.mark.parametrize(
    "limits, body",
    [
        (Limits(burst=10_000, queue_frames=16), {}),
        (Limits(burst=10_000, queue_frames=1000, queue_bytes=2**20), {"x": "x" * 65_000}),
    ],
    ids=["frames", "bytes"],
)
def test_only_a_slow_reader_is_closed_when_its_queue_is_full(limits: Limits, body: object) -> None:
    server = SimulatedServer(limits)
    ann, bob, cleo = server.join(ANN), server.join(BOB), server.join(CLEO)
    receive(ann), receive(bob)
    for _ in range(16):
        server.send(ann, signal(BOB, body))
        server.send(ann, signal(CLEO, body))
        assert len(receive(cleo)) == 1
    assert bob.closing is None
    server.send(ann, signal(BOB, body))
    assert refusal(bob) == ("slow_reader", 4011)
    assert receive(ann) == receive(cleo) == [left(BOB, "lost")]


def test_unread_refusals_fill_the_queue_too() -> None:
    server = SimulatedServer(Limits(queue_frames=16))
    ann = server.join(ANN)
    for _ in range(17):
        server.send(ann, signal(BOB, {}))
    assert refusal(ann) == ("slow_reader", 4011)


def test_hundreds_of_slow_readers_can_depart_concurrently() -> None:
    count = 300  # more than a recursion of several functions each could handle
    server = SimulatedServer(Limits(room_members=1000, queue_frames=count))
    names = [f"{number:016x}" for number in range(count)]
    members = [server.join(name) for name in names]
    reader = server.join(ANN)
    for member in members:
        while member.put(b"waits"):
            pass
    server.send(reader, signal(names[0], {}))
    assert all(member.closing is not None for member in members)
    assert [frame["member"] for frame in receive(reader)] == names
    assert server.introducer.counts().members == 1


def test_a_joining_member_gets_its_welcome_before_the_departure_of_slow_readers() -> None:
    server = SimulatedServer(Limits(queue_frames=16))
    ann, bob = server.join(ANN), server.join(BOB)
    receive(ann)
    for _ in range(16):
        server.send(bob, signal(ANN, {}))
        server.send(ann, signal(BOB, {}))
    cleo = server.connect()
    server.send(cleo, join(CLEO))
    welcome, *rest = receive(cleo)
    assert welcome["members"] == [ANN, BOB]
    assert rest == [left(ANN, "lost"), left(BOB, "lost")]
