"""The limits that several connections share. `test_room_limits.py` has the others."""

from tests.unit.introducer.simulated_server import (
    ANN,
    BOB,
    CLEO,
    OTHER_ROOM,
    SimulatedServer,
    join,
    left,
    receive,
    refusal,
    signal,
)
from wraft.introducer import Limits

SCHOOL, HOME = "192.0.2.1", "192.0.2.2"


def test_an_address_has_a_maximum_of_connections_until_one_closes() -> None:
    server = SimulatedServer(Limits(address_connections=2))
    ann, _ = server.connect(SCHOOL), server.connect(SCHOOL)
    refused = server.connect(SCHOOL)
    assert refusal(refused) == ("too_many_connections", 4012)
    assert server.connect(HOME).closing is None
    assert server.connect(None).closing is None
    for _ in range(2):
        server.introducer.on_closed(refused)
        server.introducer.on_closed(ann)
    assert server.connect(SCHOOL).closing is None
    assert server.connect(SCHOOL).closing is not None


def test_an_address_can_connect_so_often_in_a_minute() -> None:
    server = SimulatedServer(Limits(address_attempts=60))
    may_connect = server.introducer.may_connect
    assert all(may_connect(SCHOOL, server.now) for _ in range(60))
    assert not may_connect(SCHOOL, server.now)
    assert may_connect(HOME, server.now)
    assert may_connect(None, server.now)
    assert may_connect(SCHOOL, server.now + 1)
    assert not may_connect(SCHOOL, server.now + 1)


def test_an_address_has_one_rate_for_all_of_its_connections() -> None:
    server = SimulatedServer(Limits(address_rate=1.0))  # 60 frames can be saved up
    ann, bob = server.join(ANN, address=SCHOOL), server.join(BOB, address=SCHOOL)
    cleo = server.join(CLEO, address=HOME)
    for _ in range(29):
        server.send(ann, signal(CLEO, {}))
        server.send(bob, signal(CLEO, {}))
    assert bob.closing is None
    server.send(bob, signal(CLEO, {}))
    assert refusal(bob) == ("too_fast", 4009)
    assert receive(cleo)[-1] == left(BOB, "lost")
    server.send(cleo, signal(ANN, {"still": "here"}))
    assert receive(ann)[-1]["body"] == {"still": "here"}


def test_a_room_has_one_rate_for_all_of_its_members() -> None:
    server = SimulatedServer(Limits(room_rate=1.0))  # 60 frames can be saved up
    ann, bob = server.join(ANN), server.join(BOB)  # costs 2
    others = server.join(ANN, OTHER_ROOM), server.join(BOB, OTHER_ROOM)
    for _ in range(29):
        server.send(ann, signal(BOB, {}))
        server.send(bob, signal(ANN, {}))
    late = server.connect()
    server.send(late, join(CLEO))
    assert refusal(late) == ("too_fast", 4009)
    server.send(bob, signal(ANN, {}))
    assert refusal(bob) == ("too_fast", 4009)
    server.send(others[0], signal(BOB, {"other": "room"}))
    assert receive(others[1])[-1]["body"] == {"other": "room"}
