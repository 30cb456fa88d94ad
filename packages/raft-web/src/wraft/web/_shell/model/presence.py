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
from collections.abc import Callable, Mapping
from contextlib import suppress
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from wraft.core import MsgpackDecoder, RaftError, Stopped, is_keeper
from wraft.transport.common.decoding import JsonCount
from wraft.web._shell.model.identity import (
    COLOURS,
    Identity,
    Profile,
    clean_name,
    css_colour,
)
from wraft.web._shell.names import translated_name
from wraft.web._shell.storage.cluster_store import MemberNames, has_data
from wraft.web.app import Person

if TYPE_CHECKING:
    from wraft.core import Node, Status
    from wraft.web._shell.model.scheduler import Scheduler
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

    number: JsonCount  # increasing, because announcements can be reordered
    name: str
    colour: JsonCount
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
        """The others who are here now, by name. A person's last active device counts.

        Generated names are in the page's language.
        """
        people = {
            device.person: Person(
                device.person,
                device.name if device.has_name else translated_name(device.name),
                css_colour(device.colour),
                device.activity,
                device.has_name,
            )
            for device in sorted(self.devices.values(), key=attrgetter("number"))
            if device.person != self.profile.id
        }
        return tuple(
            sorted(people.values(), key=lambda person: (person.name.casefold(), person.id))
        )

    @property
    def devices(self) -> dict[str, Announcement]:
        """The latest announcement of each other member that is here."""
        return {member: device for member, device in self._known.items() if member in self._here}

    def person_at(self, member: str) -> str:
        """Return the id of a member's person, or the member's own if it has announced none."""
        return self._known[member].person if member in self._known else member

    # --- this person ----------------------------------------------------------------------------

    @property
    def me(self) -> Person:
        """The person in this window. Apps put the name into commands, so it is not translated."""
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
        colours = {device.colour for device in self._known.values()}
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
        here |= set(status.learners) - {status.node_id}
    return frozenset(here)


class Presence:
    """The people around one member: keeps `People`, `Identity` and the cluster's list in step."""

    def __init__(
        self, scheduler: Scheduler, node: Node[Any], store: ClusterStore, identity: Identity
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
        self._scheduler = scheduler
        self._node = node
        self._profile = identity.profile
        """What `people` was given last. It may have chosen another colour since."""
        self._is_publishing = False
        self._shown: list[tuple[str, str]] = []
        node.observe_messages(self.people.on_message)
        node.observe_status(self.people.on_status)

    @property
    def must_ask_who(self) -> bool:
        """Whether the user may be one of the listed people, on a new device."""
        is_unknown = self.app_asks_who and not self.identity.has_arrived
        return is_unknown and has_data(self._node.status())

    @property
    def is_closed(self) -> bool:
        """Whether the link was replaced, so that no request can be made or answered here."""
        return self._node.status().closed

    @property
    def has_wrong_personal_link(self) -> bool:
        """Whether the user has opened a personal link that belongs to nobody here."""
        identity = self.identity
        if not identity.consent.has_claim or identity.claimed():
            return False
        return has_data(self._node.status())

    def update(self) -> None:
        """Follow the cluster's people and owners, and publish what it lacks about this device.

        Call this after each status change, and periodically to retry a failed attempt.
        """
        identity = self.identity
        status = self._node.status()
        admin = self._node.admin
        was_owner = identity.ownership.is_owner
        identity.update(admin.metadata, admin.metadata_index)
        if identity.ownership.is_owner != was_owner:
            self._scheduler.refresh_app()
        if identity.profile != self._profile:
            self._profile = identity.profile
            self.people.set_profile(self._profile)
            self._on_change()
        entry = identity.unpublished() | identity.ownership.unpublished()
        if not has_data(status):
            return
        if not identity.has_arrived and not identity.candidates():
            identity.arrive()
        if not status.leader or self._is_publishing or status.closed or status.error:
            return
        if requests := identity.consent.unpublished(identity.profile.id):
            # The index keeps an approval from following a withdrawal, or the end of this link.
            self._is_publishing = True
            self._scheduler.spawn(self._publish(entry | requests, admin.metadata_index))
        elif entry:
            self._is_publishing = True
            self._scheduler.spawn(self._publish(entry, None))

    async def _publish(self, entry: Mapping[str, bytes | None], index: int | None) -> None:
        with suppress(RaftError):  # `update` tries again.
            await self._node.admin.set_metadata(entry, expected_index=index)
        self._is_publishing = False

    def _on_change(self) -> None:
        self.names.learn({member: device.name for member, device in self.people.devices.items()})
        self._scheduler.refresh_app()
        # Activities change often, and the bar does not show them.
        everybody = self.people.me, *self.people.others
        if (shown := [(person.name, person.colour) for person in everybody]) != self._shown:
            self._shown = shown
            self._scheduler.redraw()
