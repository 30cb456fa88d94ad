"""Linked members introduce their other peers to each other, so a running cluster needs no server.

Each end of a link does for the other what an introducer does:

- A member that needs a peer, and has neither a link nor a way to it, asks its other peers about it.
- With a new link, both ends ask whom the other knows. So a newcomer that reaches one member meets
  all, and two groups that could not meet become one.
- The member that is asked names its peers, and passes signals on to them (`Relay`).

A name is only a hint. The member sends one signal that way, and connects if the answer is
authentic. So a dishonest member can drop, delay and repeat signals, like a dishonest introducer,
and each member that it invents costs the others one signal.

**Which way signals take.** An introducer's, while one works: the first two questions are left out
if one reaches the peer. An introducer or a member can vanish without notice. So the later questions
are asked unless the peer was heard, each goes to another member, and signals take the way on which
the peer answered. When the link stands, that way is forgotten.

**Large clusters.** Learners are linked to the voters only, and accept no others. But if a newcomer
meets learners at the introducer, and none of the voters, only they can introduce it. Then each of
them accepts its connection, and closes it after 20 seconds, unless the newcomer does so earlier.

**What it costs.** Nothing while no link begins or ends. When a member joins a room of n that are
all linked, and an introducer works, each of them asks once and gets no answer, because both can
meet without help: n + 3 frames of 30 bytes. When learners are linked only to the voters, that is
one question of each voter. Without an introducer, each question has an answer with the names of all
peers that the asker does not know, and two small signals follow for each name. A peer that is gone
for good costs each member that needs it four questions of 60 bytes within 15 seconds.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from random import Random
from typing import Annotated, Any, Protocol

import msgspec

from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.link import Link
from wraft.transport.common.member_id import MemberId
from wraft.transport.webrtc.ice import IceServer
from wraft.transport.webrtc.mesh.introducers import Introducers
from wraft.transport.webrtc.mesh.room_negotiations import Negotiator


class MemberRoute:
    """The way to other members through the one at the end of a link. Is a `Route`."""

    is_member = True

    def __init__(self, link: Link) -> None:
        self._link = link

    def signal(self, to: str, body: dict[str, Any]) -> None:
        """Send a signal to a member. It is lost if the peer is not linked to it."""
        self._link.introduce(encode(Signal(to, msgspec.Raw(msgspec.json.encode(body)))))


class IntroductionsOwner(Protocol):
    """The member, which connects to those who were found."""

    @property
    def member(self) -> str:
        """Its id."""

    @property
    def introducers(self) -> Introducers:
        """Its introducers."""

    def on_hint(self, route: MemberRoute, peer: str) -> None:
        """The peer may be reached this way. Send it a signal."""

    def on_relayed(self, route: MemberRoute, sender: str, body: object) -> None:
        """Take a signal that came this way. Anybody may have made it."""

    def schedule(self) -> None:
        """A deadline may have changed."""


class Introductions:
    """What a member and its peers do for each other. Is a `LinkObserver`."""

    def __init__(
        self,
        owner: IntroductionsOwner,
        choice: Negotiator,
        *,
        clock: Callable[[], float],
        rng: Random,
    ) -> None:
        self._owner = owner
        self._choice = choice
        self._introducers = owner.introducers
        self._clock = clock
        self._links: dict[str, Link] = {}
        self._routes: dict[Link, MemberRoute] = {}
        self._closed: list[MemberRoute] = []
        """Routes whose end the owner does not know yet: it may be in the middle of something."""
        self._asked: set[str] = set()
        """Peers that may answer. An answer that nobody asked for is ignored."""
        self._relay = Relay(self._links, owner.introducers, clock)
        self._search = Search(rng)

    @property
    def deadline(self) -> float | None:
        """When to call `tick`; None if nothing is to be done."""
        return self._clock() if self._closed else self._search.deadline

    def seek(self, peers: Iterable[str]) -> None:
        """Ask about these peers, if the member still lacks them a moment later."""
        self._search.add_missing(self._clock(), (one for one in peers if one not in self._links))

    def tick(self, now: float) -> None:
        """Do what is due."""
        closed, self._closed = self._closed, []
        for route in closed:
            self._introducers.on_disconnected(route)
        if self._search.deadline is not None and self._search.deadline <= now:
            self._ask_all_questions(now)

    def _ask_all_questions(self, now: float) -> None:
        missing = [
            peer
            for peer, is_late in self._search.take_missing(now)
            if self._choice.needs(peer) and (is_late or not self._introducers.reaches(peer))
        ]
        able = [peer for peer, link in self._links.items() if link.introduces]
        if missing and (asked := self._search.next_peer(able)) is not None:
            self._ask(asked, Find(tuple(missing)))
        for peer in self._search.take_new(now, able):
            self._ask(peer, Find())

    def _ask(self, peer: str, question: Find) -> None:
        if self._links[peer].introduce(encode(question)):
            self._asked.add(peer)

    def _may_connect(self, peer: str) -> bool:
        """Whether a link to this peer is possible, and perhaps only through other members."""
        if peer == self._owner.member or peer in self._links or not self._choice.accepts(peer):
            return False
        return self._search.is_missing(peer) or not self._introducers.reaches(peer)

    def on_heard(self, peer: str) -> None:
        """An authentic signal of the peer has arrived, so there is a way to it."""
        self._search.stop(peer)

    def on_request(self, peer: str) -> None:
        """The peer asks for a connection. Admit it if it meets no voter there.

        See "Large clusters" above.
        """
        if self._choice.accepts(peer):
            return
        needed = self._choice.needed or frozenset()
        able = [one for one, link in self._links.items() if one in needed and link.introduces]
        if able and not any(self._introducers.can_meet(peer, one) for one in able):
            self._choice.admit(self._clock(), peer)

    # ------------------------------------------------------------------------ reports of the links

    def on_linked(self, link: Link) -> None:
        """See `LinkObserver`."""
        self._links[link.peer] = link
        self._routes[link] = MemberRoute(link)
        self._introducers.forget_members(link.peer)
        self._search.stop(link.peer)
        if link.introduces:
            self._search.add_new(self._clock(), link.peer)
        self._owner.schedule()

    def on_unlinked(self, link: Link) -> None:
        """See `LinkObserver`."""
        if (route := self._routes.pop(link, None)) is not None:
            self._closed.append(route)
        if self._links.get(link.peer) is link:
            del self._links[link.peer]
            self._relay.forget(link.peer)
            self._asked.discard(link.peer)
            for other in self._routes:  # of another transport
                if other.peer == link.peer:
                    self._links[link.peer] = other
            if not link.peer_has_left:
                self.seek([link.peer])
        self._owner.schedule()

    def on_introduction(self, link: Link, text: bytes) -> None:
        """See `LinkObserver`. An invalid frame is ignored."""
        route = self._routes.get(link)
        try:
            frame = decode(text)
        except msgspec.DecodeError:
            return
        if route is None:
            return
        match frame:
            case Find(members):
                self._relay.on_find(link, members)
            case Signal():
                self._relay.on_signal(link, frame)
            case Found(members, ice_servers) if link.peer in self._asked:
                self._asked.remove(link.peer)
                if ice_servers:
                    self._introducers.other_ice_servers = ice_servers
                for peer in filter(self._may_connect, members):
                    self._owner.on_hint(route, peer)
            case Relayed(sender, body):
                self._owner.on_relayed(route, sender, body)
            case Absent(member):
                self._introducers.remove_route(route, member)
        self._owner.schedule()


# --------------------------------------------------------------------------------------- the frames


MAX_MEMBERS = 256
"""Members in a frame: twice as many as an introducer allows in a room by default."""
_Members = Annotated[tuple[MemberId, ...], msgspec.Meta(max_length=MAX_MEMBERS)]


class Find(msgspec.Struct, frozen=True, tag_field="type", tag="find", omit_defaults=True):
    """Asks to which other members the receiver is linked."""

    members: _Members = ()
    """Only these. Empty: all that no introducer known to the receiver can introduce."""


class Found(msgspec.Struct, frozen=True, tag_field="type", tag="found", omit_defaults=True):
    """The answer to `Find`. Nobody answers if it is linked to none of them."""

    members: _Members
    ice_servers: Annotated[tuple[IceServer, ...], msgspec.Meta(max_length=16)] = ()
    """For a member that learns of none from an introducer."""


class Signal(msgspec.Struct, frozen=True, tag_field="type", tag="signal"):
    """Asks to pass a signal on."""

    to: MemberId
    body: msgspec.Raw


class Relayed(msgspec.Struct, frozen=True, tag_field="type", tag="relayed"):
    """A signal that is passed on. The receiver is its destination, and keeps it."""

    sender: MemberId
    body: Any


class Absent(msgspec.Struct, frozen=True, tag_field="type", tag="absent"):
    """The answer to a `Signal` to a member to which the receiver is not linked."""

    member: MemberId


Frame = Find | Found | Signal | Relayed | Absent

encode = msgspec.json.Encoder().encode
decode = JsonDecoder(Frame).decode
"""Decode a frame. Unknown fields are ignored: a newer member may send more."""


# ------------------------------------------------------------------------------------------- asking


_FIRST_DELAY = 0.3
"""Seconds before the first question about a peer. Each further delay is three times as long."""
_QUESTIONS = 4
"""How often a member asks about a peer, each time another member."""
_EARLY = 2
"""As many of these questions are needed only if no introducer reaches the peer. After that, nothing
was heard from it for two seconds, so the introducer may be gone, too."""
_NEW_DELAY = 1.0
"""Seconds from a new link to the question whom the peer knows. Others may connect meanwhile."""
_MAX_NEW = 3
"""How many of the new peers are asked."""


class Search:
    """The questions of one member."""

    def __init__(self, rng: Random) -> None:
        self._rng = rng
        self._missing: dict[str, tuple[float, int]] = {}
        """When to ask about each missing peer, and how often that was done."""
        self._new: list[str] = []
        """Peers that were not asked yet whom they know."""
        self._ask_new_at: float | None = None
        self._turn = rng.randrange(MAX_MEMBERS)

    @property
    def deadline(self) -> float | None:
        """When to call `take_missing` and `take_new`; None if there is nothing to ask."""
        times = [at for at, _ in self._missing.values()]
        if self._ask_new_at is not None:
            times.append(self._ask_new_at)
        return min(times, default=None)

    def add_missing(self, now: float, peers: Iterable[str]) -> None:
        """Ask about these peers, from the first question on."""
        at = now + self._delay(_FIRST_DELAY)
        for peer in peers:
            if len(self._missing) < MAX_MEMBERS:
                self._missing[peer] = at, 0

    def add_new(self, now: float, peer: str) -> None:
        """Ask a new peer whom it knows."""
        self._new.append(peer)
        if self._ask_new_at is None:
            self._ask_new_at = now + self._delay(_NEW_DELAY)

    def take_missing(self, now: float) -> list[tuple[str, bool]]:
        """Return the peers about which to ask now, and whether an introducer had its time."""
        due = [(peer, asked) for peer, (at, asked) in self._missing.items() if at <= now]
        delay = self._delay(_FIRST_DELAY)
        for peer, asked in due:
            if asked < _QUESTIONS:
                self._missing[peer] = now + delay * 3.0 ** (asked + 1), asked + 1
            else:
                del self._missing[peer]  # the last answer had its time
        return [(peer, asked >= _EARLY) for peer, asked in due if asked < _QUESTIONS]

    def is_missing(self, peer: str) -> bool:
        """Whether the member still asks about this peer."""
        return peer in self._missing

    def stop(self, peer: str) -> None:
        """Ask about this peer no more."""
        self._missing.pop(peer, None)

    def take_new(self, now: float, linked: Collection[str]) -> list[str]:
        """Return the new peers to ask now whom they know."""
        if self._ask_new_at is None or now < self._ask_new_at:
            return []
        new = [peer for peer in self._new if peer in linked]
        self._new, self._ask_new_at = [], None
        return self._rng.sample(new, min(len(new), _MAX_NEW))

    def next_peer(self, linked: Collection[str]) -> str | None:
        """Return the peer to ask about missing ones: each time another one."""
        self._turn += 1
        return sorted(linked)[self._turn % len(linked)] if linked else None

    def _delay(self, seconds: float) -> float:
        return seconds * self._rng.uniform(0.5, 1.0)


# ---------------------------------------------------------------------------------------- answering


class Relay:
    """Answers the peers at the end of `links`.

    A signal goes one hop only: from the sender's link to the receiver's. So it cannot circle.
    """

    def __init__(
        self, links: Mapping[str, Link], introducers: Introducers, clock: Callable[[], float]
    ) -> None:
        self._links = links
        self._introducers = introducers
        self._clock = clock
        self._limits: dict[str, RateLimit] = {}

    def on_find(self, link: Link, members: Collection[str]) -> None:
        """Name the members among these that are linked; all if there are none."""
        asker = link.peer
        ice_servers: tuple[IceServer, ...] = ()
        found = [peer for peer, other in self._links.items() if other.introduces and peer != asker]
        if members:
            wanted = frozenset(members)
            found = [peer for peer in found if peer in wanted]
        else:
            found = [peer for peer in found if not self._introducers.can_meet(asker, peer)]
            ice_servers = tuple(self._introducers.ice_servers)
        if found:
            self._send(link, encode(Found(tuple(found[:MAX_MEMBERS]), ice_servers)), asker)

    def on_signal(self, link: Link, signal: Signal) -> None:
        """Pass a signal on, or say that its receiver is not linked. It is lost above the limits."""
        receiver = self._links.get(signal.to)
        if receiver is None or not receiver.introduces or signal.to == link.peer:
            self._send(link, encode(Absent(signal.to)), link.peer)
        else:
            self._send(receiver, encode(Relayed(link.peer, signal.body)), link.peer)

    def forget(self, peer: str) -> None:
        """The link to a peer has ended."""
        self._limits.pop(peer, None)

    def _send(self, link: Link, text: bytes, asker: str) -> None:
        now = self._clock()
        if asker not in self._limits:
            self._limits[asker] = RateLimit(now)
        if self._limits[asker].allows(now, len(text)):
            link.introduce(text)


_RATE = 50.0
"""KiB a second. As an introducer does by default, a smaller frame counts as one KiB."""
_BURST = 1000.0
"""KiB that can be saved up: enough for a newcomer that connects to a hundred members."""


class RateLimit:
    """What one peer may still send, in KiB. Times are seconds of any clock."""

    def __init__(self, now: float, rate: float = _RATE, burst: float = _BURST) -> None:
        self._rate = rate
        self._left = self._burst = burst
        self._filled_at = now

    def allows(self, now: float, size: int = 0) -> bool:
        """Count a frame of `size` bytes, unless it is too much."""
        self._left = min(self._burst, self._left + (now - self._filled_at) * self._rate)
        self._filled_at = now
        cost = max(1.0, size / 1024)
        if self._left < cost:
            return False
        self._left -= cost
        return True
