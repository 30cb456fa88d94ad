"""People find out who is here and what each one does, and nothing is sent while nothing changes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec
import pytest

from tests.unit.statuses import make_status
from wraft.core import Stopped
from wraft.web._shell.model.identity import Profile, css_colour
from wraft.web._shell.model.presence import MARK, Announcement, People


class Room:
    """Connected windows with one leader. Messages arrive immediately, unless they are lost."""

    def __init__(self) -> None:
        self.people: dict[str, People] = {}
        self.voters: tuple[str, ...] = ("a", "b", "c")
        self.learners: tuple[str, ...] = ()
        self.leader = "a"
        self.sent = 0
        self.losing = False
        self.timers: list[Callable[[], None]] = []
        self.changes = 0

    def join(self, member: str, name: str = "", colour: int = -1) -> People:
        """Open a window. All members learn of it."""

        def send(data: bytes, to: str | None = None) -> None:
            self.sent += 1
            for other, people in list(self.people.items()):
                if other != member and to in {None, other} and not self.losing:
                    people.on_message(member, data)

        def count() -> None:
            self.changes += 1

        self.people[member] = people = People(
            Profile(name or member.upper(), len(self.people) if colour < 0 else colour, id=member),
            send=send,
            call_later=lambda _delay, callback: self.timers.append(callback),
            clock=lambda: 0.0,
            changed=count,
        )
        self.update()
        return people

    def update(self, **changes: Any) -> None:
        """Report the present status to all."""
        for member, people in list(self.people.items()):
            connected = tuple(self.people.keys() - {member})
            if member in self.learners:
                connected = tuple({*connected} & {*self.voters})
            status = make_status(
                node_id=member,
                leader=self.leader,
                voters=self.voters,
                learners=self.learners,
                connected=connected,
            )
            people.on_status(msgspec.structs.replace(status, **changes))

    def pass_time(self) -> None:
        """Call all timers, and those that they set."""
        while self.timers:
            self.timers.pop(0)()

    def seen_by(self, member: str) -> list[str]:
        return [person.name for person in self.people[member].others]


@pytest.fixture
def room() -> Room:
    """Three windows, whose people know each other."""
    room = Room()
    for member in "abc":
        room.join(member)
    room.pass_time()
    return room


def test_nothing_is_sent_while_nothing_changes(room: Room) -> None:
    sent = room.sent
    room.update()
    room.people["a"].set_activity("")
    room.pass_time()
    assert room.sent == sent


def test_a_new_name_and_an_activity_reach_the_others(room: Room) -> None:
    room.people["a"].set_profile(Profile("Ada", 5, id="a"))
    room.people["a"].set_activity("item 1")
    (person,) = [person for person in room.people["b"].others if person.id == "a"]
    assert (person.name, person.colour, person.activity) == ("Ada", "#2a74c8", "item 1")


def test_a_person_sees_itself_as_the_others_do(room: Room) -> None:
    room.people["a"].set_activity("item 7")
    assert room.people["a"].me in room.people["b"].others


def test_who_closes_the_window_or_loses_the_connection_is_gone(room: Room) -> None:
    room.people["a"].leave()
    assert room.seen_by("b") == ["C"]
    del room.people["c"]
    room.update()
    assert room.seen_by("b") == []
    room.join("c", "Cleo")
    assert room.seen_by("b") == ["Cleo"]


def test_who_has_left_is_not_asked_again(room: Room) -> None:
    room.people["a"].leave()
    sent = room.sent
    room.update()
    room.pass_time()
    assert room.sent == sent


def test_learners_see_each_other_without_a_connection(room: Room) -> None:
    room.learners = ("d", "e")
    for member in room.learners:
        room.join(member)
    room.pass_time()
    assert room.seen_by("d") == ["A", "B", "C", "E"]
    room.learners = ("d",)
    room.update()
    assert room.seen_by("d") == ["A", "B", "C"]


def test_lost_announcements_are_asked_for_but_members_without_a_window_only_three_times() -> None:
    room = Room()
    room.join("a")
    room.losing = True
    room.join("b")
    room.losing = False
    assert room.seen_by("a") == []
    room.timers.pop(0)()
    assert (room.seen_by("a"), room.seen_by("b")) == (["B"], ["A"])
    room.people["a"].on_status(make_status(connected=("b", "c")))
    sent = room.sent
    room.pass_time()
    assert room.sent == sent + 3


def test_a_new_leader_is_told_again(room: Room) -> None:
    room.losing = True
    room.people["c"].set_activity("lost with the old leader")
    room.losing = False
    room.leader = "b"
    room.update()
    assert room.people["a"].others[1].activity == "lost with the old leader"


def test_a_made_up_colour_yields_to_one_that_was_here_before() -> None:
    room = Room()
    first, second = room.join("a", colour=3), room.join("b", colour=3)
    assert first.profile.colour == 3
    assert second.profile.colour != 3
    assert first.others[0].colour == css_colour(second.profile.colour)


def test_a_stopped_member_sees_and_tells_nobody(room: Room) -> None:
    def send(data: bytes, to: str | None = None) -> None:
        raise Stopped("over")

    people = People(
        Profile("A", 1), send=send, call_later=print, clock=lambda: 0.0, changed=lambda: None
    )
    people.on_status(make_status())
    people.set_activity("x")
    room.update(error="over")
    assert room.seen_by("a") == []


def announce(people: People, sender: str, **fields: Any) -> None:
    message = Announcement(**{"number": 1, "name": "X", "colour": 0, "activity": "", **fields})
    people.on_message(sender, MARK + msgspec.msgpack.encode(message))


def test_what_others_send_is_limited_and_cleaned(room: Room) -> None:
    people = room.people["a"]
    announce(people, "b", number=10**6, name="\u202ex\n" * 100, colour=10**6, activity="y" * 1000)
    person = people.others[0] if people.others[0].id == "b" else people.others[1]
    assert person.name == "x x x x x x x x x x x x"
    assert person.activity == "y" * 100
    before = people.others
    for data in (
        b"of the app",
        MARK,
        MARK + b"\xa3abc",
        MARK + b"\x96\x01\xa1\xff\x00\xa0\xc2\xc2",
        MARK + b"\x96\x09\xa1x\xfb\xa0\xc2\xc2",  # colour -5
    ):
        people.on_message("c", data)
    announce(people, "b", number=3, name="overtaken")
    assert people.others == before
    for number in range(2000):
        announce(people, f"nobody {number}")
    assert people.others == before


def test_an_activity_is_short(room: Room) -> None:
    with pytest.raises(ValueError, match="at most 100"):
        room.people["a"].set_activity("x" * 101)
