"""Members that are asked to connect again, so that no room stays at two introducers."""

from typing import Any

from tests.unit.introducer.simulated_server import (
    ANN,
    BOB,
    CLEO,
    ROOM,
    SimulatedServer,
    join,
    joined,
    left,
    receive,
    signal,
)
from wraft.introducer.limits import Limits

RECONNECT = {"type": "reconnect"}
LIMITS = Limits()


class Room(SimulatedServer):
    """A room of members. All have received everything."""

    def __init__(self, *members: str) -> None:
        super().__init__()
        self.introducer.on_time(self.now)
        self.connections = {member: self.join(member) for member in members}
        for connection in self.connections.values():
            receive(connection)

    def wait(self, seconds: float) -> None:
        self.now += seconds
        self.ready = self.introducer.on_time(self.now)

    def check(self) -> str:
        """Let the time of the next check come. Return who is asked to connect again."""
        self.wait(LIMITS.check_seconds)
        (asked,) = (one for one in self.ready if receive(one) == [RECONNECT])
        return str(asked.member)

    def close(self, member: str) -> None:
        self.introducer.on_closed(self.connections[member])

    def reconnect(self, member: str) -> list[dict[str, Any]]:
        """Connect again. Return the frames that the member receives."""
        self.close(member)
        connection = self.connections[member] = self.connect()
        self.send(connection, join(member) | {"resume": True})
        return receive(connection)


def test_one_member_of_a_room_after_the_other_connects_again() -> None:
    room = Room(ANN, BOB)
    for member, other in (ANN, BOB), (BOB, ANN), (ANN, BOB):
        assert room.check() == member
        (welcome,) = room.reconnect(member)
        assert (welcome["resumed"], welcome["members"]) == (True, [other])
        room.wait(LIMITS.resume_seconds)
        assert receive(room.connections[other]) == [], "the others notice nothing"


def test_no_signal_is_lost_meanwhile() -> None:
    room = Room(ANN, BOB)
    room.check()
    room.send(room.connections[ANN], signal(BOB, {"number": 1}))
    room.send(room.connections[BOB], signal(ANN, {"number": 2}))
    room.close(ANN)
    room.send(room.connections[BOB], signal(ANN, {"number": 3}))
    missed = room.reconnect(ANN)[1:]
    assert [frame["body"]["number"] for frame in missed] == [2, 3]
    assert [frame["body"]["number"] for frame in receive(room.connections[BOB])] == [1]


def test_if_it_does_not_come_back_the_others_follow_it() -> None:
    room = Room(ANN, BOB, CLEO)
    room.check()
    room.close(ANN)
    room.wait(LIMITS.resume_seconds)
    for member in BOB, CLEO:
        assert receive(room.connections[member]) == [RECONNECT]
    assert room.reconnect(BOB)[1:] == [left(ANN, "lost")], "Bob is still sent here"
    room.close(CLEO)
    room.wait(LIMITS.resume_seconds)
    assert receive(room.connections[BOB]) == [left(CLEO, "lost")]
    room.close(BOB)
    assert room.introducer.counts().rooms == 0


def test_a_client_that_does_not_know_the_frame_is_closed() -> None:
    room = Room(ANN, BOB)
    room.check()
    room.wait(LIMITS.resume_seconds)
    assert receive(room.connections[BOB]) == [left(ANN, "lost")]
    closing = room.connections[ANN].closing
    assert closing is not None
    assert closing.code == 1001


def test_another_start_of_the_member_does_not_continue() -> None:
    room = Room(ANN, BOB)
    room.check()
    room.close(ANN)
    connection = room.connect()
    room.send(connection, join(ANN))
    assert "resumed" not in receive(connection)[0]
    assert receive(room.connections[BOB]) == [left(ANN, "replaced"), joined(ANN)]
    room.wait(LIMITS.resume_seconds)
    assert receive(room.connections[BOB]) == []


def test_before_the_introducer_stops_one_room_after_the_other_leaves() -> None:
    server = SimulatedServer()
    rooms = [str(number) * 64 for number in range(3)]
    members = [server.join(member, room) for room in rooms for member in (ANN, BOB)]
    for connection in members:
        receive(connection)
    asked = []
    for count in 1, 2, 3, 5, 6:
        server.introducer.on_drain(count, server.now)
        asked.append([str(one.room)[0] for one in members if receive(one) == [RECONNECT]])
    assert asked == [["0", "0"], [], ["1", "1"], ["2", "2"], []]


def test_rooms_are_checked_evenly_over_the_time() -> None:
    server = SimulatedServer()
    server.introducer.on_time(server.now)
    rooms = [f"{number:02x}" + ROOM[2:] for number in range(256)]
    for room in rooms:
        server.join(ANN, room)
    steps = 16
    server.now += LIMITS.check_seconds - 1
    assert server.introducer.on_time(server.now) == (), "the balancer has just chosen"
    for _ in range(steps):
        server.now += LIMITS.check_seconds / steps
        asked = server.introducer.on_time(server.now)
        assert [receive(one) for one in asked].count([RECONNECT]) == len(rooms) / steps
