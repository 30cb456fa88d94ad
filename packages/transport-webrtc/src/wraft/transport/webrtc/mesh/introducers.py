"""All introducers of a member. To the mesh they are one.

The member joins its room at each of them, so it meets every peer that reaches at least one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import Any, Protocol

from wraft.transport.webrtc.events import IntroducerState, IntroducerStatus
from wraft.transport.webrtc.ice import IceServer
from wraft.transport.webrtc.mesh.backend import Backend
from wraft.transport.webrtc.settings import SignallingSettings
from wraft.transport.webrtc.signalling import client as signalling
from wraft.transport.webrtc.signalling.addresses import address_for_room, public_address
from wraft.transport.webrtc.signalling.client import IntroducerClient
from wraft.transport.webrtc.signalling.frames import (
    IceServers,
    Joined,
    Left,
    Refusal,
    ServerFrame,
    Signal,
    Socket,
    Welcome,
)

_BEST_FIRST = (
    IntroducerState.JOINED,
    IntroducerState.CONNECTING,
    IntroducerState.REFUSED,
    IntroducerState.LOST,
)


class IntroducersOwner(Protocol):
    """Learns who can be reached, and what arrives."""

    def on_found(self, peers: Sequence[str]) -> None:
        """These peers were in the room before."""

    def on_rerouted(self, peers: Sequence[str]) -> None:
        """Signals to these peers take another way now. Earlier ones may be lost."""

    def on_unreachable(self, peers: Sequence[str]) -> None:
        """No introducer reaches these peers now. They may still be in the room."""

    def on_introducer_frame(self, frame: ServerFrame) -> None:
        """Take a frame that concerns the mesh."""

    def on_invalid_frame(self, reason: str) -> None:
        """A frame was ignored."""

    def on_introducer_refusal(self, address: str, refusal: Refusal) -> None:
        """The introducer at this public address refused a frame."""

    def on_introducer_changed(self, status: IntroducerStatus) -> None:
        """The state or the problem of an introducer changed."""

    def schedule(self) -> None:
        """A deadline may have changed."""


class Introducers:
    """The introducers at these addresses. Is an `IntroducerOwner`."""

    def __init__(
        self,
        member: str,
        room: str,
        addresses: Sequence[str],
        *,
        backend: Backend,
        clock: Callable[[], float],
        rng: Random,
        owner: IntroducersOwner,
        settings: SignallingSettings | None = None,
    ) -> None:
        self.state = IntroducerState.CONNECTING
        """The best state of all of them."""
        self.problem: str | None = None
        """What is wrong with the best one, as a sentence for the user of a page. None if one works.
        """
        self._owner = owner
        self._room = Room()
        self._ice_servers: dict[Introducer, Sequence[IceServer]] = {}
        self._all = [
            Introducer(
                address_for_room(address, room),
                IntroducerClient(member, room, rng=rng, settings=settings),
                backend=backend,
                clock=clock,
                owner=self,
            )
            for address in addresses
        ]

    @property
    def deadline(self) -> float | None:
        """When to call `tick`; None if nothing is to be done."""
        deadlines = (one.client.deadline for one in self._all)
        return min((time for time in deadlines if time is not None), default=None)

    @property
    def statuses(self) -> tuple[IntroducerStatus, ...]:
        """The state of each introducer."""
        return tuple(one.status for one in self._all)

    @property
    def ice_servers(self) -> tuple[IceServer, ...]:
        """The STUN and TURN servers that the introducers have named."""
        servers: list[IceServer] = []
        for named in self._ice_servers.values():
            servers += [server for server in named if server not in servers]
        return tuple(servers)

    def start(self) -> None:
        """Begin to connect. Call it once."""
        for one in self._all:
            one.start()

    def signal(self, peer: str, body: dict[str, Any]) -> None:
        """Send a signal to a peer. It is lost if no introducer reaches it."""
        route = self._room.route(peer)
        if route is not None:
            route.signal(peer, body)

    def reconnect(self) -> None:
        """Connect anew at once, because the network changed and the connections may be dead."""
        for one in self._all:
            one.reconnect()

    def tick(self, now: float) -> None:
        """Do what is due."""
        for one in self._all:
            one.tick(now)

    def leave(self) -> None:
        """Leave the room, and report nothing any more. Idempotent."""
        for one in self._all:
            one.leave()

    # ------------------------------------------------------------------ reports of the introducers

    def on_frame(self, introducer: Introducer, frame: ServerFrame) -> None:
        """See `IntroducerOwner`."""
        match frame:
            case Welcome(members, ice_servers):
                self._ice_servers[introducer] = ice_servers
                self._owner.on_found([one for one in members if self._room.add(introducer, one)])
            case IceServers(ice_servers):
                self._ice_servers[introducer] = ice_servers
            case Joined(member):
                if self._room.add(introducer, member):
                    self._owner.on_introducer_frame(frame)
            case Left(member):
                if self._room.remove(introducer, member):
                    if self._room.route(member) is None:
                        self._owner.on_introducer_frame(frame)
                    else:
                        self._owner.on_rerouted([member])
            case Signal(sender):
                self._room.add(introducer, sender)
                self._owner.on_introducer_frame(frame)
            case Refusal():
                self._owner.on_introducer_refusal(introducer.status.address, frame)

    def on_disconnected(self, introducer: Introducer) -> None:
        """See `IntroducerOwner`."""
        peers = self._room.peers_of(introducer)
        affected = [peer for peer in peers if self._room.remove(introducer, peer)]
        self._owner.on_unreachable([one for one in affected if self._room.route(one) is None])
        self._owner.on_rerouted([one for one in affected if self._room.route(one) is not None])

    def on_invalid_frame(self, reason: str) -> None:
        """See `IntroducerOwner`."""
        self._owner.on_invalid_frame(reason)

    def on_state_changed(self, introducer: Introducer) -> None:
        """See `IntroducerOwner`."""
        best = min((one.client for one in self._all), key=lambda one: _BEST_FIRST.index(one.state))
        self.state, self.problem = best.state, best.problem
        self._owner.on_introducer_changed(introducer.status)

    def schedule(self) -> None:
        """See `IntroducerOwner`."""
        self._owner.schedule()


# ----------------------------------------------------------------------------------- one introducer


class IntroducerOwner(Protocol):
    """Learns what an introducer sends, and what becomes of the connection to it."""

    def on_frame(self, introducer: Introducer, frame: ServerFrame) -> None:
        """Take a frame."""

    def on_invalid_frame(self, reason: str) -> None:
        """A frame was ignored."""

    def on_disconnected(self, introducer: Introducer) -> None:
        """It reaches nobody until its next `Welcome`. May be reported again."""

    def on_state_changed(self, introducer: Introducer) -> None:
        """Its `status` changed."""

    def schedule(self) -> None:
        """A deadline may have changed."""


class Introducer:
    """An introducer at `address`. Is a `SocketOwner`."""

    def __init__(
        self,
        address: str,
        client: IntroducerClient,
        *,
        backend: Backend,
        clock: Callable[[], float],
        owner: IntroducerOwner,
    ) -> None:
        self.client = client
        self._address = address
        self._backend = backend
        self._clock = clock
        self._owner = owner
        self._socket: Socket | None = None
        self._has_left = False

    @property
    def status(self) -> IntroducerStatus:
        """Its state now."""
        client = self.client
        return IntroducerStatus(
            public_address(self._address), client.state, client.problem, client.code
        )

    def start(self) -> None:
        """Begin to connect. Call it once."""
        self._execute(self.client.start(self._clock()))

    def signal(self, to: str, body: dict[str, Any]) -> None:
        """Send a signal to a member of the room."""
        self._execute(self.client.signal(to, body))

    def reconnect(self) -> None:
        """Connect anew at once, because the network changed."""
        self._execute(self.client.reconnect(self._clock()))

    def tick(self, now: float) -> None:
        """Do what is due."""
        self._execute(self.client.tick(now))

    def leave(self) -> None:
        """Leave the room, and report nothing any more. Idempotent."""
        self._execute(self.client.leave())
        self._has_left = True

    # ---------------------------------------------------------------------- reports of the socket

    def on_opened(self) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_opened())
        self._owner.schedule()

    def on_received(self, text: str) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_received(self._clock(), text))
        self._owner.schedule()

    def on_closed(self) -> None:
        """See `SocketOwner`."""
        self._execute(self.client.on_closed(self._clock()))
        self._owner.schedule()

    def _execute(self, actions: Iterable[signalling.Action]) -> None:
        for action in actions:
            if self._has_left:
                return  # a report to the owner had this effect
            match action:
                case signalling.OpenSocket():
                    self._close_socket()
                    self._owner.on_disconnected(self)
                    self._socket = self._backend.open_socket(self._address, self)
                case signalling.SendText(text):
                    if self._socket is not None:
                        self._socket.send(text)
                case signalling.CloseSocket():
                    self._close_socket()
                case signalling.StateChanged(state):
                    if state is not IntroducerState.JOINED:
                        self._owner.on_disconnected(self)
                    self._owner.on_state_changed(self)
                case signalling.InvalidFrame(reason):
                    self._owner.on_invalid_frame(reason)
                case _:
                    self._owner.on_frame(self, action)

    def _close_socket(self) -> None:
        if self._socket is not None:
            self._socket.close()
            self._socket = None


# ------------------------------------------------------------------------------------------- routes


_MAX_PEERS = 256
"""Twice as many as an introducer allows by default: a wrong one could name any number."""


class Room:
    """The peers in the room, and their routes.

    A peer can be reached through several introducers. Signals take the first one that reported it,
    until that one fails or reports that the peer left.
    """

    def __init__(self) -> None:
        self._routes: dict[str, list[Introducer]] = {}

    def route(self, peer: str) -> Introducer | None:
        """Return the route that signals to the peer take; None if there is none."""
        routes = self._routes.get(peer)
        return routes[0] if routes else None

    def peers_of(self, route: Introducer) -> list[str]:
        """Return the peers that this route reaches."""
        return [peer for peer, routes in self._routes.items() if route in routes]

    def add(self, route: Introducer, peer: str) -> bool:
        """Add a route to a peer. Return whether signals take it."""
        if peer not in self._routes and len(self._routes) >= _MAX_PEERS:
            return False
        routes = self._routes.setdefault(peer, [])
        if route not in routes:
            routes.append(route)
        return routes[0] is route

    def remove(self, route: Introducer, peer: str) -> bool:
        """Remove a route to a peer. Return whether signals took it."""
        routes = self._routes.get(peer, [])
        if route not in routes:
            return False
        was_used = routes[0] is route
        routes.remove(route)
        if not routes:
            del self._routes[peer]
        return was_used
