"""Presence: who is here now, their names and colours, and what they are doing.

A window broadcasts an announcement when it joins, when something changes, and when there is a new
leader, since the previous one may not have forwarded the latest announcement. A joining window asks
the others to reply. Nothing is sent while nothing changes, because the status shows who has left.

Announcements can be lost, so a window also queries members that it has not heard from. It gives up
after a few attempts, because headless members never reply.
"""

from __future__ import annotations

import asyncio
import secrets
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from wraft.core import MsgpackDecoder, RaftError, Stopped, is_keeper
from wraft.transport.common.unstable.decoding import Count
from wraft.web import html as h
from wraft.web._shell.identity import (
    COLOURS,
    MAX_NAME,
    Identity,
    Profile,
    clean_name,
    css_colour,
    initials,
    new_profile,
)
from wraft.web._shell.page.messages import button, dialog
from wraft.web._shell.storage.cluster_store import MemberNames, has_data
from wraft.web.app import Person

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web._shell.document import Document
    from wraft.web._shell.storage.cluster_store import ClusterStore

MARK: Final = b"\xc1person"
"""The prefix that sets announcements apart from app messages. No text or msgpack starts with it."""

MAX_ACTIVITY: Final = 100
"""The maximum length of an activity, in characters."""

_ATTEMPTS: Final = 3
_SECONDS_TO_ANSWER: Final = 2.0
_MAX_KNOWN: Final = 1000


class Announcement(msgspec.Struct, frozen=True, array_like=True):
    """What a window says about its person. A new field goes to the end and has a default."""

    number: Count  # increasing, because announcements can be reordered
    name: str
    colour: Count
    activity: str
    asks: bool = False  # the receiver should reply with its own announcement
    leaves: bool = False
    has_name: bool = False
    person: str = ""  # their id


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
        """The others who are here now, by name. A person's last active device counts."""
        people = {
            one.person: Person(
                one.person, one.name, css_colour(one.colour), one.activity, one.has_name
            )
            for one in sorted(self.devices.values(), key=lambda one: one.number)
            if one.person != self.profile.id
        }
        return tuple(sorted(people.values(), key=lambda one: (one.name.casefold(), one.id)))

    @property
    def devices(self) -> dict[str, Announcement]:
        """The latest announcement of each other member that is here."""
        return {member: one for member, one in self._known.items() if member in self._here}

    def person_at(self, member: str) -> str:
        """Return the id of a member's person, or the member's own if it has announced none."""
        return self._known[member].person if member in self._known else member

    # --- this person ----------------------------------------------------------------------------

    @property
    def me(self) -> Person:
        """The person in this window."""
        profile = self.profile
        return Person(
            profile.id, profile.name, css_colour(profile.colour), self._activity, profile.chosen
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
            own = self.profile
            message = Announcement(
                self._number, own.name, own.colour, self._activity, asks, leaves, own.chosen, own.id
            )
            with suppress(Stopped):
                self._send(MARK + msgspec.msgpack.encode(message), to)

    # --- the others -----------------------------------------------------------------------------

    def on_status(self, status: Status) -> None:
        """Handle a change of the members, their connections or the leader."""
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
        """Handle a message from another member, ignoring anything but announcements."""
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
                person=message.person or sender,
            )
            self._attempts.pop(sender, None)
            if message.asks:
                self._announce(sender)
            elif not self.profile.chosen:
                self._avoid_colour(message.colour)
        self._changed()

    def _avoid_colour(self, taken: int) -> None:
        """Switch colours if the generated one is taken by someone who arrived earlier."""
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
    if status.error is not None:
        return frozenset()
    members = {*status.voters, *status.learners}
    here = {peer for peer in status.connected if peer in members and not is_keeper(peer)}
    if here and status.node_id in status.learners and not status.keepers:
        here |= {*status.learners} - {status.node_id}
    return frozenset(here)


# --- the people in the status bar -----------------------------------------------------------------


MAX_SHOWN: Final = 4
"""How many of the others have initials of their own."""


class PeopleBar:
    """The people around one member: in the status bar, and the dialog for one's own name."""

    def __init__(
        self, document: Document, node: Node[Any], store: ClusterStore, identity: Identity
    ) -> None:
        self.identity = identity
        self.app_asks_who = False
        """The app has asked who its user is. The users of other apps are not asked."""
        self.names = MemberNames(store)
        self.people = People(
            identity.profile,
            send=node.send_message,
            call_later=asyncio.get_running_loop().call_later,
            clock=time.time,
            changed=self._on_change,
        )
        self._document = document
        self._node = node
        self._profile = identity.profile
        """What `people` was given last. It may have chosen another colour since."""
        self._is_publishing = False
        self._shown: list[tuple[str, str]] = []
        self._edited: Profile | None = None
        """What the dialog began with, while it is open."""
        self._closed = asyncio.Event()
        node.observe_messages(self.people.on_message)
        node.observe_status(self.people.on_status)

    def update(self) -> None:
        """Follow the cluster's list of people, and add this person to it.

        Call this after each status change, and periodically to retry a failed attempt.
        """
        identity, status = self.identity, self._node.status()
        identity.directory.update(self._node.admin.metadata)
        if identity.profile != self._profile:
            self._profile = identity.profile
            self.people.set_profile(self._profile)
            self._on_change()
        entry = identity.unpublished()
        if not has_data(status):
            return
        if not identity.has_arrived and not any(one.chosen for one in identity.candidates()):
            identity.arrive()
        elif not identity.has_arrived and self.app_asks_who and self._edited is None:
            self._ask()
        if entry and status.leader and not (self._is_publishing or status.closed or status.error):
            self._is_publishing = True
            self._document.spawn(self._publish(entry))

    async def _publish(self, entry: dict[str, bytes]) -> None:
        with suppress(RaftError):  # `update` tries again.
            await self._node.admin.set_metadata(entry)
        self._is_publishing = False

    def _on_change(self) -> None:
        self.names.learn({member: one.name for member, one in self.people.devices.items()})
        self._document.refresh_app()
        # Activities change often, and the bar does not show them.
        everybody = self.people.me, *self.people.others
        if (shown := [(one.name, one.colour) for one in everybody]) != self._shown:
            self._shown = shown
            self._document.redraw()

    def view(self) -> h.Element:
        """Return who is here now."""
        profile, others = self.people.profile, self.people.others
        # One that is left over needs no more space than "+1".
        count = len(others) if len(others) <= MAX_SHOWN + 1 else MAX_SHOWN
        items = [_item(initials(one.name), one.name, _colour(one.colour)) for one in others[:count]]
        if rest := others[count:]:
            items.append(_item(f"+{len(rest)}", ", ".join(one.name for one in rest)))
        # Nobody knows the initials of a name that the page made up.
        short = initials(profile.name) if profile.chosen else "You"
        own = button(
            short,
            "own-person",
            self.edit,
            "person own",
            style=_colour(css_colour(profile.colour)),
            title=f"{profile.name} (you)",
            aria_label=f"{short}: you are {profile.name}. Change it",
        )
        listed = h.ul(items, hidden=not items, aria_label="Also here", data_testid="others-here")
        return h.div(listed, own, class_="presence")

    def dialog(self) -> h.Element:
        return dialog("profile", self._edited is not None and self._form(self._edited), self._close)

    def _form(self, profile: Profile) -> h.Element:
        swatches = [
            h.label(
                h.input(
                    type="radio",
                    name="colour",
                    value=number,
                    checked=number == profile.colour,
                    aria_label=name,
                ),
                class_="person",
                style=_colour(value),
            )
            for number, (name, value) in enumerate(COLOURS.items())
        ]
        others = [h.li(one.name, style=_colour(one.colour)) for one in self.people.others]
        known = [
            button(
                one.name if one.chosen else f"I created this {self._document.settings.noun}",
                "known-person",
                partial(self._pick, one),
                "",
                style=_colour(css_colour(one.colour)),
                key=one.id,
            )
            for one in self.identity.candidates()
        ]
        title, hint = "Your name and colour", "The others see them, and what you are working on."
        if known:
            title, hint = "Who are you?", "Pick your name if you have been here before."
        is_listed = profile.id in self.identity.directory.profiles
        name = profile.name if profile.chosen else "the organiser"
        return h.form(
            # With the focus on the first name, a stray key would pick it.
            h.h2(title, id="raft-profile", tabindex=-1 if known else None, autofocus=bool(known)),
            h.p(hint, class_="quiet"),
            h.div(known, class_="known", hidden=not known),
            h.label("New here? Your name" if known else "Name", for_="raft-name"),
            h.input(
                id="raft-name",
                name="name",
                value=profile.name,
                maxlength=MAX_NAME,
                autocomplete="off",
                enterkeyhint="done",
                data_testid="own-name",
                on_mount=None if known else lambda field: field.select(),
                key=profile.id,
            ),
            h.fieldset(h.legend("Colour"), swatches, class_="colours"),
            h.div(
                h.h3("Also here", id="raft-others"),
                h.ul(others, class_="people", aria_labelledby="raft-others"),
                hidden=not (others and profile.name),
            ),
            h.p(
                h.button("Save", type="submit", class_="primary", data_testid="save-person"),
                button("Not now" if known else "Cancel", "cancel-person", self._close, ""),
                is_listed and button(f"I am not {name}", "other-person", self._leave, "text"),
                class_="buttons",
            ),
            on_submit=self._save,
        )

    def edit(self) -> None:
        """Show the dialog with the current name."""
        self._open(self.people.profile)

    async def ask_name(self) -> None:
        """Show the dialog with an empty name, and wait until it is closed."""
        if self._edited is None:
            self._ask()
            self._document.draw("bar")
        await self._closed.wait()

    def _ask(self) -> None:
        self._open(replace(self.people.profile, name=""))
        self._document.redraw()

    def _open(self, profile: Profile) -> None:
        self._edited = profile
        self._closed.clear()

    def _close(self) -> None:
        self._edited = None
        self._closed.set()
        if self.identity.directory.profiles:  # Otherwise they may not have arrived yet.
            self.identity.arrive()

    def _save(self, name: str, colour: int) -> None:
        name = clean_name(name)
        for known in self.identity.candidates():
            if known.name.casefold() == name.casefold():
                self._document.spawn(self._pick(known, is_typed=True))
                return
        self._close()
        if name:
            self.identity.rename(name, colour)
            self.update()

    async def _pick(self, profile: Profile, *, is_typed: bool = False) -> None:
        name, noun = profile.name, self._document.settings.noun
        is_owner = profile.id in self.identity.directory.owners
        question = ""
        if not profile.chosen:
            name, question = "the organiser", f"Are you the organiser, who created this {noun}?"
        elif is_owner != self.identity.is_owner:  # One of the two would become an owner.
            verb = "is" if is_owner else "would become"
            question = f"{name} {verb} an owner of this {noun}. Are you {name}?"
        elif is_typed:
            question = f"Are you the {name} who was here before? If not, choose another name."
        if question and not await self._document.dialog.confirm(question, f"I am {name}"):
            return
        self._close()
        self.identity.become(profile)
        self.update()

    def _leave(self) -> None:
        self.identity.become(new_profile())
        self.update()
        self._ask()


def _item(short: str, names: str, style: str | None = None) -> h.Element:
    person = h.span(short, class_="person", title=names, role="img", aria_label=names, style=style)
    return h.li(person)


def _colour(value: str) -> str:
    return f"--colour: {value}"
