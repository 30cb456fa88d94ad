"""Who is in the room, and which way signals take."""

from typing import Any

from wraft.transport.webrtc.mesh.introducers import Room


class FakeRoute:
    def __init__(self, *, is_member: bool = False) -> None:
        self.is_member = is_member

    def signal(self, to: str, body: dict[str, Any]) -> None:
        raise NotImplementedError


FIRST, SECOND = FakeRoute(), FakeRoute()


def test_an_introducer_that_names_too_many_peers_is_not_believed() -> None:
    room = Room()
    added = [room.add(FIRST, f"{number}") for number in range(1000)]
    assert added.count(True) == len(room.peers_of(FIRST)) == 256
    assert room.add(SECOND, "0") is False
