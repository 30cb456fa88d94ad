"""A member that joins again, or a stranger with its id."""

import pytest

from tests.unit.introducer.simulated_server import (
    ANN,
    BOB,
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


@pytest.fixture
def server() -> SimulatedServer:
    return SimulatedServer()


def test_a_newer_connection_replaces_the_older_one(server: SimulatedServer) -> None:
    old, bob = server.join(ANN), server.join(BOB)
    receive(old)
    new = server.connect()
    server.send(new, join(ANN))
    (refused,) = receive(old)
    assert (refused["code"], refused["fatal"]) == ("replaced", True)
    assert receive(bob) == [left(ANN, "replaced"), joined(ANN)]
    (welcome,) = receive(new)
    assert welcome["members"] == [BOB]
    assert server.introducer.on_closed(old) == ()
    server.send(bob, signal(ANN, {}))
    assert receive(new) != []


def test_a_delayed_join_on_an_older_connection_replaces_nothing(server: SimulatedServer) -> None:
    bob, given_up, new = server.join(BOB), server.connect(), server.join(ANN)
    receive(bob)
    server.send(given_up, join(ANN))
    assert refusal(given_up) == ("replaced", 4010)
    assert receive(new) == receive(bob) == []
    server.send(bob, signal(ANN, {}))
    assert receive(new) != []


def test_a_member_can_be_replaced_in_a_full_room_of_a_full_introducer() -> None:
    server = SimulatedServer(SMALL)
    server.join(ANN, OTHER_ROOM)
    for member in ANN, BOB, ANN:
        server.join(member)
    assert (server.introducer.counts().rooms, server.introducer.counts().members) == (2, 3)
