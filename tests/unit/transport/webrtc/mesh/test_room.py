"""Who is in the room, and which way signals take."""

from typing import Any

from wraft.transport.webrtc.mesh.introducers import Room


class FakeRoute:
    def __init__(self, *, is_member: bool = False) -> None:
        self.is_member = is_member

    def signal(self, to: str, body: dict[str, Any]) -> None:
        raise NotImplementedError


FIRST, SECOND = FakeRoute(), FakeRoute()


def test_signals_take_the_first_route_until_it_fails() -> None:
    room = Room()
    assert room.route("a") is None
    assert room.add(FIRST, "a")
    assert not room.add(SECOND, "a")
    assert room.route("a") is FIRST
    assert room.remove(FIRST, "a")
    assert room.route("a") is SECOND
    assert room.remove(SECOND, "a")
    assert room.route("a") is None


def test_the_end_of_another_route_changes_nothing() -> None:
    room = Room()
    room.add(FIRST, "a")
    room.add(SECOND, "a")
    assert not room.remove(SECOND, "a")
    assert not room.remove(SECOND, "a")
    assert room.route("a") is FIRST


def test_a_peer_that_joins_again_is_reached_anew() -> None:
    room = Room()
    assert room.add(FIRST, "a")
    assert room.add(FIRST, "a")
    room.remove(FIRST, "a")
    assert room.route("a") is None


def test_signals_take_a_way_through_a_member_where_the_peer_was_heard() -> None:
    room, member = Room(), FakeRoute(is_member=True)
    assert not room.add_member(member, "b")
    room.add(FIRST, "a")
    assert room.add_member(member, "a")
    assert room.route("a") is member
    assert not room.add_member(member, "a")


def test_ways_through_members_are_forgotten_when_the_peer_is_connected() -> None:
    room, member = Room(), FakeRoute(is_member=True)
    room.add(FIRST, "a")
    for peer in "a", "b":
        room.add_member(member, peer)
    assert not room.forget_members("a")
    assert room.route("a") is FIRST
    assert room.forget_members("b")
    assert room.route("b") is None


def test_two_peers_can_meet_if_one_introducer_reaches_both() -> None:
    room, member = Room(), FakeRoute(is_member=True)
    for route, peer in (FIRST, "a"), (SECOND, "b"), (member, "a"), (member, "b"):
        room.add(route, peer)
    assert not room.can_meet("a", "b")
    room.add(FIRST, "b")
    assert room.can_meet("a", "b")
    assert not room.can_meet("a", "c")


def test_each_route_has_its_peers() -> None:
    room = Room()
    room.add(FIRST, "a")
    room.add(SECOND, "a")
    room.add(SECOND, "b")
    assert room.peers_of(FIRST) == ["a"]
    assert room.peers_of(SECOND) == ["a", "b"]


def test_an_introducer_that_names_too_many_peers_is_not_believed() -> None:
    room = Room()
    added = [room.add(FIRST, f"{number}") for number in range(1000)]
    assert added.count(True) == len(room.peers_of(FIRST)) == 256
    assert room.add(SECOND, "0") is False
