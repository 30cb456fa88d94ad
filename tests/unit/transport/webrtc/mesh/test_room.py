"""Who is in the room, and which way signals take."""

from unittest.mock import sentinel

from wraft.transport.webrtc._mesh.mesh import Roster

FIRST, SECOND = sentinel.first, sentinel.second


def test_an_introducer_that_names_too_many_peers_is_not_believed() -> None:
    room = Roster()
    added = [room.add(FIRST, f"{number}") for number in range(1000)]
    assert added.count(True) == len(room.peers_of(FIRST)) == 256
    assert room.add(SECOND, "0") is False
