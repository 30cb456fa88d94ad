"""Linked members introduce their other peers to each other, so a running cluster needs no server.

Each end of a link does for the other what an introducer does:

- A member that needs a peer, and has neither a link nor a way to it, asks its other peers about it.
- With a new link, both ends ask whom the other knows. So a newcomer that reaches one member meets
  all, and two groups that could not meet become one.
- The member that is asked names its peers, and passes signals on to them (`relay.py`).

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

from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Any, Protocol

import msgspec

from wraft.transport.common.link.link import Link
from wraft.transport.webrtc.introductions.frames import (
    Absent,
    Find,
    Found,
    Relayed,
    Signal,
    decode,
    encode,
)
from wraft.transport.webrtc.introductions.relay import KnownIntroducers, Relay
from wraft.transport.webrtc.introductions.search import Search
from wraft.transport.webrtc.signalling.introducer_frames import IceServer


class MemberRoute:
    """The way to other members through the one at the end of a link. Is a `Route`."""

    is_member = True

    def __init__(self, link: Link) -> None:
        self._link = link

    def signal(self, to: str, body: dict[str, Any]) -> None:
        """Send a signal to a member. It is lost if the peer is not linked to it."""
        self._link.introduce(encode(Signal(to, msgspec.Raw(msgspec.json.encode(body)))))


class Choice(Protocol):
    """Decides to whom the member connects."""

    needed: frozenset[str] | None
    """The peers that the member needs, also those that another transport connects; None: all."""

    def needs(self, peer: str) -> bool:
        """Whether the member connects to this peer by itself."""

    def accepts(self, peer: str) -> bool:
        """Whether it also does if only the peer needs the connection."""

    def admit(self, now: float, peer: str) -> None:
        """Accept a connection to this peer for some seconds."""


class Introducers(KnownIntroducers, Protocol):
    """The introducers of the member, and the routes through other members."""

    other_ice_servers: Sequence[IceServer]
    """Used if no introducer has named any."""

    def reaches(self, peer: str) -> bool:
        """Whether a signal can be sent to this peer."""

    def forget_members(self, peer: str) -> None:
        """Forget the ways to a peer through other members: it is connected."""

    def remove_route(self, route: MemberRoute, peer: str) -> None:
        """The peer is not reached this way any more."""

    def on_disconnected(self, route: MemberRoute) -> None:
        """Nobody is reached this way any more."""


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
        choice: Choice,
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
        except (msgspec.MsgspecError, UnicodeError, RecursionError):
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
