"""The room at a broker, as one member sees it."""

from __future__ import annotations

from typing import Any

import msgspec

from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc._mqtt.room import (
    Action,
    BrokerRoom,
    Message,
    Publish,
    Report,
    RoomKeys,
    decode,
    encode,
)

KEYS = RoomKeys("0" * 32)
ONE, TWO, THREE = "1" * 16, "2" * 16, "3" * 16


class Room:
    """The room of `ONE`, and what it has reported and published since the last look."""

    def __init__(self) -> None:
        join = msgspec.json.encode({"type": "join", "member": ONE})
        self.room = BrokerRoom(join.decode(), KEYS, "own", ice_servers=[IceServer("stun:example")])
        self.now = 0.0
        self.published: list[Publish] = []
        self.reported: list[dict[str, Any]] = []
        self.take(self.room.on_subscribed(0.0))

    def take(self, actions: list[Action]) -> None:
        for action in actions:
            if isinstance(action, Report):
                self.reported.append(msgspec.json.decode(action.text))
            else:
                self.published.append(action)

    def receive(self, topic: str, message: Message | None) -> None:
        data = b"" if message is None else encode(message)
        self.take(self.room.on_message(self.now, topic, data))

    def find(self, member: str, connection: str = "first") -> None:
        """Receive the presence of a member."""
        self.receive(KEYS.presence(member), Message(member, connection))

    def echo(self) -> None:
        """Receive the member's own presence."""
        self.find(ONE, "own")

    def run(self, seconds: float) -> None:
        end = self.now + seconds
        while self.room.deadline is not None and self.room.deadline <= end:
            self.now = self.room.deadline
            self.take(self.room.tick(self.now))
        self.now = end

    def reports(self) -> list[dict[str, Any]]:
        reported, self.reported = self.reported, []
        return reported

    def messages(self) -> list[tuple[str, Message | None]]:
        published, self.published = self.published, []
        return [
            (message.topic, decode(message.payload) if message.payload else None)
            for message in published
        ]


def enter() -> Room:
    """Enter the room, in which `TWO` is."""
    room = Room()
    room.echo()
    room.receive(KEYS.inbox(ONE), Message(TWO, "first"))
    room.reports()
    room.messages()
    return room


def test_a_member_that_finds_nobody_waits_for_answers_for_a_moment() -> None:
    alone, answered = Room(), Room()
    for room in alone, answered:
        room.echo()
        assert room.reports() == []
    alone.run(2)
    assert [report["members"] for report in alone.reports()] == [[]]
    answered.receive(KEYS.inbox(ONE), Message(TWO, "first"))
    assert [report["members"] for report in answered.reports()] == [[TWO]]


def test_a_member_with_a_new_connection_has_joined_again() -> None:
    room = enter()
    room.find(TWO, "second")
    assert room.reports() == [{"type": "joined", "member": TWO}]
    assert room.messages() == [(KEYS.inbox(TWO), Message(ONE, "own"))]


def test_a_member_whose_presence_is_deleted_has_left() -> None:
    room = enter()
    room.receive(KEYS.presence(TWO), None)
    room.receive(KEYS.presence(TWO), None)
    assert room.reports() == [{"type": "left", "member": TWO, "reason": "left"}]


def test_a_member_whose_own_presence_is_deleted_publishes_it_again() -> None:
    room = enter()
    room.receive(KEYS.presence(ONE), None)
    assert room.messages() == [(KEYS.presence(ONE), Message(ONE, "own"))]


def test_a_member_that_answers_after_the_welcome_has_joined() -> None:
    room = Room()
    room.run(5)
    room.echo()
    room.run(0.99)
    assert room.reports() == []
    room.run(5)
    assert [report["members"] for report in room.reports()] == [[]]
    for member in TWO, THREE:
        room.receive(KEYS.inbox(ONE), Message(member, "first"))
        assert room.reports() == [{"type": "joined", "member": member}]


def test_who_does_not_answer_signals_any_more_is_forgotten() -> None:
    room = enter()
    room.run(60)
    assert room.reports() == []  # nobody has asked it
    assert room.messages() == [(KEYS.presence(ONE), Message(ONE, "own"))] * 2
    signal = msgspec.json.encode({"type": "signal", "to": TWO, "body": {"n": 1}}).decode()
    for _ in range(2):
        room.take(room.room.on_frame(room.now, signal))
    first, second = [message for _, message in room.messages()]
    assert first == Message(ONE, "own", asks=True, body={"n": 1})
    assert second == Message(ONE, "own", body={"n": 1})
    room.run(20)
    assert room.reports() == [{"type": "left", "member": TWO, "reason": "lost"}]
    assert room.messages()[-1] == (KEYS.presence(TWO), None)


def test_a_later_connection_with_the_same_id_replaces_this_one() -> None:
    room = enter()
    room.find(ONE, "other")
    (refusal,) = room.reports()
    assert (refusal["code"], refusal["fatal"]) == ("replaced", True)
    # The other one keeps its presence.
    assert room.room.on_leaving() == []
    room.receive(KEYS.presence(ONE), None)
    assert room.messages() == []


def test_an_earlier_connection_with_the_same_id_replaces_nothing() -> None:
    room = Room()
    room.find(ONE, "just before")
    room.echo()
    room.run(2)
    assert [report["type"] for report in room.reports()] == ["welcome"]


def test_what_is_no_message_is_ignored() -> None:
    room = enter()
    for data in b"{}", b"\xff", b"[" * 5000:
        room.take(room.room.on_message(0.0, KEYS.inbox(ONE), data))
    assert room.reports() == []
    assert room.messages() == []


def test_a_message_to_another_member_is_ignored() -> None:
    room = enter()
    for topic in KEYS.inbox(THREE), KEYS.presence(THREE):
        room.receive(topic, Message(TWO, "second", asks=True, body={"n": 1}))
    assert room.reports() == []
    assert room.messages() == []


def test_a_presence_that_is_deleted_again_and_again_returns_once_a_second() -> None:
    room = enter()
    for _ in range(100):
        room.receive(KEYS.presence(ONE), None)
        room.run(0.1)
    assert 10 <= len(room.messages()) <= 11


def test_a_member_that_finds_nobody_asks_again() -> None:
    room = Room()
    room.echo()
    room.run(100)
    (_, first), *others = room.messages()
    assert first == Message(ONE, "own")
    assert others == [(KEYS.presence(ONE), Message(ONE, "own", asks=True))] * 3
    room.receive(KEYS.inbox(ONE), Message(TWO, "first"))
    room.messages()
    room.run(200)
    assert room.messages() == [(KEYS.presence(ONE), Message(ONE, "own"))] * 7


def test_a_ping_is_answered_only_by_way_of_the_broker() -> None:
    room = enter()
    room.take(room.room.on_frame(0.0, '{"type": "ping"}'))
    assert (room.published, room.reports()) == ([Publish(KEYS.inbox(ONE), b"")], [])
    room.receive(KEYS.inbox(ONE), None)
    assert room.reports() == [{"type": "pong"}]
