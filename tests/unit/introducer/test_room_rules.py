"""Joining, signals, leaving and stopping, without sockets."""

import pytest
from msgspec import to_builtins

from tests.unit.introducer.simulated_server import (
    ANN,
    BOB,
    CLEO,
    LEAVE,
    OTHER_ROOM,
    SMALL,
    SimulatedServer,
    join,
    joined,
    left,
    receive,
    refusal,
    signal,
)
from wraft.introducer._frames import GOING_AWAY, LEFT
from wraft.transport.common.settings import IceServer


@pytest.fixture
def server() -> SimulatedServer:
    return SimulatedServer()


# --------------------------------------------------------------------------------------------- join


def test_a_joining_member_gets_the_others_and_they_get_a_report(server: SimulatedServer) -> None:
    bob, ann = server.join(BOB), server.join(ANN)
    assert receive(bob) == [joined(ANN)]
    cleo = server.connect()
    server.send(cleo, join(CLEO))
    assert set(server.ready) == {ann, bob, cleo}
    assert receive(cleo) == [{"type": "welcome", "members": [BOB, ANN], "ice_servers": []}]
    assert receive(ann) == receive(bob) == [joined(CLEO)]


def test_rooms_are_separate_even_for_equal_member_ids(server: SimulatedServer) -> None:
    ann, bob = server.join(ANN), server.join(BOB, OTHER_ROOM)
    namesake = server.join(ANN, OTHER_ROOM)
    assert receive(bob) == [joined(ANN)]
    server.send(bob, signal(ANN, {}))
    assert receive(namesake) == [{"type": "signal", "sender": BOB, "body": {}}]
    server.send(bob, LEAVE)
    assert receive(ann) == []
    assert server.introducer.counts().members == 2


def test_a_second_join_ends_the_connection(server: SimulatedServer) -> None:
    ann, bob = server.join(ANN), server.join(BOB)
    server.send(ann, join(CLEO))
    assert refusal(ann) == ("already_joined", 4005)
    assert receive(bob) == [left(ANN, "lost")]


@pytest.mark.parametrize("frame", [LEAVE, signal(BOB, {})])
def test_the_first_frame_must_be_a_join(server: SimulatedServer, frame: dict[str, object]) -> None:
    bob, stranger = server.join(BOB), server.connect()
    server.send(stranger, frame)
    assert refusal(stranger) == ("not_joined", 4004)
    assert receive(bob) == []


def test_a_client_that_does_not_join_in_time_is_refused(server: SimulatedServer) -> None:
    ann, silent = server.join(ANN), server.connect()
    assert server.introducer.on_join_timeout(ann) == ()
    assert server.introducer.on_join_timeout(silent) == (silent,)
    assert refusal(silent) == ("not_joined", 4004)


# ------------------------------------------------------------------------------------------ signals


def test_a_signal_reaches_only_its_receiver_with_the_true_sender(server: SimulatedServer) -> None:
    ann, bob, cleo = server.join(ANN), server.join(BOB), server.join(CLEO)
    receive(ann), receive(bob)
    for number in range(20):
        server.send(ann, signal(BOB, {"sender": CLEO, "number": number}))
        assert server.ready == (bob,)
    assert receive(bob) == [
        {"type": "signal", "sender": ANN, "body": {"sender": CLEO, "number": number}}
        for number in range(20)
    ]
    assert receive(ann) == receive(cleo) == []


@pytest.mark.parametrize("to", [ANN, CLEO])
def test_a_signal_to_no_other_member_is_refused_and_the_connection_continues(
    server: SimulatedServer, to: str
) -> None:
    ann, bob = server.join(ANN), server.join(BOB)
    server.send(ann, signal(to, {}))
    assert refusal(ann) == ("unknown_peer", None)
    server.send(ann, signal(BOB, {}))
    assert receive(bob) != []


@pytest.mark.parametrize("frame", ["", "{", "\ud800", '{"type":"leave","x":1}', b"{}", b"\x00"])
def test_an_invalid_frame_ends_only_the_connection_of_its_sender(
    server: SimulatedServer, frame: str | bytes
) -> None:
    ann, bob, cleo = server.join(ANN), server.join(BOB), server.join(CLEO)
    receive(ann), receive(bob)
    server.send(ann, frame)
    assert refusal(ann) == ("bad_frame", 4000)
    assert receive(bob) == receive(cleo) == [left(ANN, "lost")]
    for ignored in signal(BOB, {}), join(ANN), LEAVE, "{":
        server.send(ann, ignored)
        assert server.ready == ()
    server.send(bob, signal(CLEO, {}))
    assert receive(cleo) != []


# ------------------------------------------------------------------------------------------ leaving


def test_leave_is_reported_once_and_closes_the_connection(server: SimulatedServer) -> None:
    ann, bob = server.join(ANN), server.join(BOB)
    receive(ann)
    server.send(ann, LEAVE)
    assert receive(bob) == [left(ANN, "left")]
    assert (receive(ann), ann.closing) == ([], LEFT)
    assert server.introducer.on_closed(ann) == ()
    server.join(ANN)
    assert receive(bob) == [joined(ANN)]


def test_stop_closes_all_connections_without_further_frames(server: SimulatedServer) -> None:
    ann, bob, stranger = server.join(ANN), server.join(BOB), server.connect()
    receive(ann)
    server.send(bob, LEAVE)
    assert receive(ann) == [left(BOB, "left")]
    assert set(server.introducer.on_stop()) == {ann, stranger}
    late = server.connect()
    assert (ann.closing, stranger.closing, late.closing) == (GOING_AWAY,) * 3
    assert bob.closing == LEFT
    server.send(late, join(CLEO))
    for connection in ann, bob, stranger, late:
        assert server.introducer.on_closed(connection) == ()
        assert receive(connection) == []
    assert server.introducer.counts().connections == 0


# -------------------------------------------------------------------------------------- ICE servers


def ice_servers_for(member: str) -> list[IceServer]:
    return [IceServer("turn:turn.example.org", member)]


def test_each_member_gets_its_own_credentials_and_later_new_ones() -> None:
    server = SimulatedServer(ice_servers=ice_servers_for)
    ann = server.connect()
    server.send(ann, join(ANN))
    assert receive(ann)[0]["ice_servers"] == to_builtins(ice_servers_for(ANN))
    bob, stranger = server.join(BOB, OTHER_ROOM), server.connect()
    assert set(server.introducer.on_credentials_due()) == {ann, bob}
    for member, connection in (ANN, ann), (BOB, bob):
        new = {"type": "ice_servers", "ice_servers": to_builtins(ice_servers_for(member))}
        assert receive(connection) == [new]
    assert receive(stranger) == []


def test_a_slow_reader_does_not_keep_new_credentials_from_others() -> None:
    server = SimulatedServer(SMALL, ice_servers_for)
    slow, bob = server.join(ANN), server.join(BOB)
    receive(slow)
    for _ in range(SMALL.queue_frames):
        server.introducer.on_credentials_due()
        receive(bob)
    assert set(server.introducer.on_credentials_due()) == {slow, bob}
    assert refusal(slow) == ("slow_reader", 4011)
    assert [frame["type"] for frame in receive(bob)] == ["ice_servers", "left"]
