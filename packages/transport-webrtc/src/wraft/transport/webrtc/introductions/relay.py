"""What a member does for its peers: it names its other peers, and passes signals on to them."""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Protocol

from wraft.transport.common.link.link import Link
from wraft.transport.webrtc.introductions.frames import (
    MAX_MEMBERS,
    Absent,
    Found,
    Relayed,
    Signal,
    encode,
)
from wraft.transport.webrtc.introductions.rate_limit import RateLimit
from wraft.transport.webrtc.signalling.introducer_frames import IceServer


class KnownIntroducers(Protocol):
    """What a member knows from its introducers."""

    @property
    def ice_servers(self) -> Sequence[IceServer]:
        """The STUN and TURN servers that they have named."""

    def can_meet(self, one: str, other: str) -> bool:
        """Whether both are in the room of one introducer, and meet without help."""


class Relay:
    """Answers the peers at the end of `links`.

    A signal goes one hop only: from the sender's link to the receiver's. So it cannot circle.
    """

    def __init__(
        self, links: Mapping[str, Link], introducers: KnownIntroducers, clock: Callable[[], float]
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
