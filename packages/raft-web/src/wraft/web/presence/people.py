"""Knows the other people who are here now, and tells them about this one.

Each window announces its person to all when it joins, when something changes, and to a new leader's
cluster, since the last leader may not have passed on the latest announcement. A window that joins
asks the others to answer. While nothing changes, nothing is sent: the status tells who has left.

Announcements can get lost. So a window asks those that it knows nothing of, a few times: members
without a window never answer.
"""

from __future__ import annotations

import secrets
import unicodedata
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from wraft.core import MsgpackDecoder, Stopped, is_keeper
from wraft.transport.common.decoding import Count, JsonDecoder
from wraft.web.app import Person

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.storage.localstorage import Area

MARK: Final = b"\xc1person"
"""How announcements begin. No text and no msgpack begins so: an app's messages are others."""

MAX_ACTIVITY: Final = 100
"""The length of an activity in characters."""

_ATTEMPTS: Final = 3
_SECONDS_TO_ANSWER: Final = 2.0
_MAX_KNOWN: Final = 1000


# --- a person's name and colour, which this browser remembers for all clusters --------------------


MAX_NAME: Final = 24
"""The length of a name in characters."""

COLOURS: Final = {
    "Red": "#d13b48",
    "Orange": "#bb551b",
    "Ochre": "#926d10",
    "Green": "#2c8349",
    "Teal": "#208080",
    "Blue": "#2a74c8",
    "Violet": "#855ec9",
    "Pink": "#c63c8d",
}
"""Each has a contrast of 4.7 to white text, and of 3.2 to a dark page."""

_KEY: Final = "raft-person"
_JOINER: Final = "\u200d"  # within emojis

# For people who have not chosen a name: 840 friendly ones, like "Quiet Otter".
_ADJECTIVES: Final = """
Brave Bright Calm Cheerful Clever Cosy Curious Daring Eager Gentle Happy Honest Jolly Kind Lively
Lucky Merry Mighty Nimble Patient Proud Quick Quiet Sunny Swift Tidy Wise Witty
"""
_ANIMALS: Final = """
Badger Bear Beaver Crane Deer Dolphin Falcon Finch Fox Hare Hedgehog Heron Kestrel Koala Lark Lynx
Mole Otter Owl Panda Penguin Puffin Robin Seal Sparrow Squirrel Swan Turtle Whale Wren
"""


class Profile(msgspec.Struct, frozen=True):
    """How a person appears. `colour` is an index of `COLOURS`."""

    name: str
    colour: int
    chosen: bool = False  # by the person, not made up


def css_colour(colour: int) -> str:
    """Return one of `COLOURS` by its index. A newer version may have more."""
    return list(COLOURS.values())[colour % len(COLOURS)]


def clean_name(text: str) -> str:
    """Return a text in one line, without invisible characters, with at most `MAX_NAME` ones.

    Some invisible characters would turn the text around them.
    """
    visible = (
        " " if each.isspace() else each
        for each in text[: 10 * MAX_NAME]
        if each.isspace() or each == _JOINER or unicodedata.category(each)[0] != "C"
    )
    return " ".join("".join(visible).split())[:MAX_NAME].strip(f" {_JOINER}")


def initials(name: str) -> str:
    """Return one or two letters for a name: "QO" for "Quiet Otter"."""
    words = name.split()
    letters = [words[0][0], words[-1][0]] if len(words) > 1 else [name[:1]]
    return "".join(letters).upper()


def load_profile(area: Area) -> Profile:
    """Return this browser's profile. If there is none, make one up and remember it."""
    stored = area.getItem(_KEY)
    if isinstance(stored, str):
        try:
            profile = JsonDecoder(Profile).decode(stored)
        except msgspec.DecodeError:
            pass
        else:
            if name := clean_name(profile.name):
                return Profile(name, profile.colour % len(COLOURS), profile.chosen)
    name = f"{secrets.choice(_ADJECTIVES.split())} {secrets.choice(_ANIMALS.split())}"
    profile = Profile(name, secrets.randbelow(len(COLOURS)))
    save_profile(area, profile)
    return profile


def save_profile(area: Area, profile: Profile) -> None:
    """Remember a profile. If the browser refuses, it lasts until the page is closed."""
    try:
        area.setItem(_KEY, msgspec.json.encode(profile).decode())
    except Exception:  # noqa: BLE001  JsException exists only inside Pyodide; the name is no loss
        return


# --- the others -----------------------------------------------------------------------------------


class Announcement(msgspec.Struct, frozen=True, array_like=True):
    """What a window says about its person. A new field goes to the end and has a default."""

    number: Count  # grows, because announcements can overtake each other
    name: str
    colour: Count
    activity: str
    asks: bool = False  # the receiver shall announce its own person to the sender
    leaves: bool = False
    has_name: bool = False


_decode: Final = MsgpackDecoder(Announcement).decode


class People:
    """The people in the windows of one cluster.

    :param send: `wraft.core.Node.send_message`
    :param call_later: the event loop's
    :param clock: returns seconds, also after a reload of the page
    :param changed: called when `others` has changed
    """

    def __init__(
        self,
        profile: Profile,
        *,
        send: Callable[[bytes, str | None], None],
        call_later: Callable[[float, Callable[[], None]], object],
        clock: Callable[[], float],
        changed: Callable[[], None],
    ) -> None:
        self.profile = profile
        self._send = send
        self._call_later = call_later
        self._clock = clock
        self._changed = changed
        self._activity = ""
        self._number = 0
        self._known: dict[str, Announcement] = {}
        """The latest announcement of each member."""
        self._here: frozenset[str] = frozenset()
        """The other members that are here."""
        self._attempts: dict[str, int] = {}
        """How often each member was asked, without an answer."""
        self._asks_later = False
        self._leader: str | None = None

    @property
    def others(self) -> tuple[Person, ...]:
        """The others who are here now, by name."""
        people = [
            Person(member, one.name, css_colour(one.colour), one.activity, one.has_name)
            for member, one in self._known.items()
            if member in self._here
        ]
        return tuple(sorted(people, key=lambda person: (person.name.casefold(), person.id)))

    # --- this person ----------------------------------------------------------------------------

    def person(self, member: str) -> Person:
        """Return the person in this window, whose member has this id."""
        profile = self.profile
        return Person(
            member, profile.name, css_colour(profile.colour), self._activity, profile.chosen
        )

    def set_profile(self, profile: Profile) -> None:
        """Tell the others a new name and colour."""
        self.profile = profile
        self._announce()

    def set_activity(self, activity: str) -> None:
        """Tell the others what this person does now.

        :raises ValueError: it has more than `MAX_ACTIVITY` characters
        """
        if len(activity) > MAX_ACTIVITY:
            raise ValueError(f"an activity has at most {MAX_ACTIVITY} characters: {activity!r:.50}")
        if activity != self._activity:
            self._activity = activity
            self._announce()

    def leave(self) -> None:
        """Tell the others that this window is being closed."""
        self._announce(leaves=True)

    def _announce(self, to: str | None = None, *, asks: bool = False, leaves: bool = False) -> None:
        if self._here or to:
            self._number = max(self._number + 1, int(self._clock() * 1000))
            name, colour, chosen = self.profile.name, self.profile.colour, self.profile.chosen
            message = Announcement(self._number, name, colour, self._activity, asks, leaves, chosen)
            with suppress(Stopped):
                self._send(MARK + msgspec.msgpack.encode(message), to)

    # --- the others -----------------------------------------------------------------------------

    def on_status(self, status: Status) -> None:
        """Take a change of the members, their connections or the leader."""
        before, self._here = self._here, _members_here(status)
        for member in before - self._here:
            self._known.pop(member, None)
            self._attempts.pop(member, None)
        is_member = status.node_id in (*status.voters, *status.learners)
        leader = status.leader if is_member else None
        if leader not in (None, self._leader):
            self._announce(asks=bool(self._unknown()))
        self._leader = leader
        self._ask_later()
        if before != self._here:
            self._changed()

    def on_message(self, sender: str, data: bytes) -> None:
        """Take a message of another member. Those that are no announcements are ignored."""
        if not data.startswith(MARK):
            return
        try:
            message = _decode(data[len(MARK) :])
        except msgspec.DecodeError:
            return
        known = self._known.get(sender)
        if known is None and len(self._known) >= _MAX_KNOWN:
            return
        if known is not None and known.number > message.number:
            return
        if message.leaves:
            self._known.pop(sender, None)
            self._attempts[sender] = _ATTEMPTS
        else:
            self._known[sender] = replace(
                message,
                name=clean_name(message.name) or "?",
                activity=message.activity[:MAX_ACTIVITY],
            )
            self._attempts.pop(sender, None)
            if message.asks:
                self._announce(sender)
            elif not self.profile.chosen:
                self._avoid_colour(message.colour)
        self._changed()

    def _avoid_colour(self, taken: int) -> None:
        """Take another colour if the made-up one is that of somebody who was here before."""
        colours = {one.colour for one in self._known.values()}
        free = [colour for colour in range(len(COLOURS)) if colour not in colours]
        if taken == self.profile.colour and free:
            self.set_profile(replace(self.profile, colour=secrets.choice(free)))

    def _unknown(self) -> list[str]:
        return [
            member
            for member in sorted(self._here - self._known.keys())
            if self._attempts.get(member, 0) < _ATTEMPTS
        ]

    def _ask_later(self) -> None:
        if self._unknown() and not self._asks_later:
            self._asks_later = True
            self._call_later(_SECONDS_TO_ANSWER, self._ask)

    def _ask(self) -> None:
        self._asks_later = False
        for member in self._unknown():
            self._attempts[member] = self._attempts.get(member, 0) + 1
            self._announce(member, asks=True)
        self._ask_later()


def _members_here(status: Status) -> frozenset[str]:
    """Return the other members that are here.

    Learners need not be connected to each other. The leader removes a silent one. Keepers connect
    all of them.
    """
    if status.problem is not None:
        return frozenset()
    members = {*status.voters, *status.learners}
    here = {peer for peer in status.connected if peer in members and not is_keeper(peer)}
    if here and status.node_id in status.learners and not status.keepers:
        here |= {*status.learners} - {status.node_id}
    return frozenset(here)
