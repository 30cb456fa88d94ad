"""The mesh of one member: joins its room at all introducers, and connects to the peers there.

No I/O and no clock: the transport opens the sockets and connections, and wakes the mesh.
"""

from collections.abc import Callable, Iterable, Sequence
from random import Random

from wraft.transport.common import ConnectionSettings, LossReason, PeerStats, signalling
from wraft.transport.common.cluster_key import room_id
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence, IncarnationHistory
from wraft.transport.common.framing import Incarnation
from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._events import (
    IntroducerState,
    IntroducerStatus,
    NotAuthenticated,
    PeerJoined,
    PeerLeft,
    SignalIgnored,
    TransportEvent,
)
from wraft.transport.webrtc._ice import MAX_NAMED_URLS, usable_servers
from wraft.transport.webrtc._mesh import negotiation
from wraft.transport.webrtc._mesh.negotiation import MAX_PEERS, Negotiator, Stage
from wraft.transport.webrtc._mesh.peers import Connect, WebRTCPeers, WebRTCSession
from wraft.transport.webrtc._signalling import frames
from wraft.transport.webrtc._signalling.client import IntroducerClient
from wraft.transport.webrtc._signalling.signals import Authenticator, Wanted, read_body

_SUSPENDED = 20.0
"""A tick that is this many seconds late shows that the process was suspended. The introducer may
have closed the connection meanwhile, because its pings were not answered."""

_BEST_FIRST = (
    IntroducerState.JOINED,
    IntroducerState.CONNECTING,
    IntroducerState.REFUSED,
    IntroducerState.LOST,
)


class Mesh:
    """The connections from `member` to all others that have the cluster key.

    :param introducers: their addresses. The member meets every peer that reaches at least one
    :param wake_at: calls `tick` at this time of the clock. An additional call does no harm
    :param history: the incarnations that the member's storage has recorded; None disables clone
        detection
    :param ice_servers: STUN and TURN servers in addition to those that the introducer advertises
    :raises ValueError: the cluster key is malformed.
    """

    def __init__(
        self,
        member: str,
        cluster_key: str,
        introducers: Sequence[str],
        callbacks: Callbacks[TransportEvent],
        *,
        open_socket: frames.OpenSocket,
        connect: Connect,
        wake_at: Callable[[float], None],
        clock: Callable[[], float],
        rng: Random,
        settings: ConnectionSettings,
        history: IncarnationHistory | None = None,
        ice_servers: Sequence[IceServer] = (),
    ) -> None:
        self.member = member
        self._wake_at = wake_at
        self._callbacks = callbacks
        self._clock = clock
        self._own_ice_servers = usable_servers(ice_servers)
        self._report_limiter = ReportLimiter()
        self._authenticator = Authenticator(member, cluster_key)
        self._fence = Fence(member, history, callbacks, self._on_superseded)
        self._room = Roster()
        self._named_ice_servers: dict[IntroducerClient, Sequence[IceServer]] = {}
        self.introducers = [
            IntroducerClient(
                address,
                member,
                room_id(cluster_key),
                open_socket=open_socket,
                clock=clock,
                rng=rng,
                emit=callbacks.emit,
                on_frame=self._on_frame,
                on_disconnected=self._on_disconnected,
                schedule=self._schedule,
            )
            for address in introducers
        ]
        self._negotiator = Negotiator(member, rng=rng)
        self._table = WebRTCPeers(
            member=member,
            make_connection=connect,
            negotiator=self._negotiator,
            fence=self._fence,
            callbacks=callbacks,
            clock=clock,
            settings=settings,
            schedule=self._schedule,
        )
        self.connected = self._table.connected
        """The connections that are ready for messages."""
        self._next_tick: float | None = None

    @property
    def best_introducer(self) -> IntroducerStatus:
        """The status of the introducer that works best."""
        statuses = (introducer.status for introducer in self.introducers)
        return min(statuses, key=lambda status: _BEST_FIRST.index(status.state))

    def start(self) -> None:
        """Connect to the introducers. Call it once."""
        for introducer in self.introducers:
            introducer.connect()
        self._schedule()

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to these peers only: see `MeshTransport.choose_peers`."""
        actions = self._negotiator.choose(self._clock(), needed, accept_others=accept_others)
        self._execute(actions)
        self._schedule()

    def exclude_peers(self, peers: frozenset[str]) -> None:
        """Connect to all but these peers: see `MeshTransport.exclude_peers`."""
        self._execute(self._negotiator.exclude(self._clock(), peers))
        self._schedule()

    def set_fallback_peers(self, peers: frozenset[str]) -> None:
        self._negotiator.set_fallback_peers(self._clock(), peers)
        self._schedule()

    def drop(self, peer: str) -> bool:
        """Drop the connection to a peer as if it had failed. Returns False if there is none."""
        protocol = self.connected.get(peer)
        if protocol is not None:
            protocol.end(LossReason.CLOSED, "dropped on request")
        return protocol is not None

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        return self._table.stats()

    def stop(self) -> None:
        """Leave the room and close everything immediately. No callback is called afterwards."""
        if self._callbacks.stopped:
            return
        for introducer in self.introducers:
            introducer.leave()
        self._callbacks.stopped = True
        self._table.close()

    # ------------------------------------------------------------------ reports of the transport

    def on_network_changed(self) -> None:
        """Retry everything that failed immediately, because the network has changed or is back."""
        if self._callbacks.stopped:
            return
        now = self._clock()
        for introducer in self.introducers:
            introducer.reconnect()
        self._execute(self._negotiator.retry_soon(now))
        self._schedule()

    def tick(self) -> None:
        """Run the timers that are due. Extra calls are harmless."""
        if self._callbacks.stopped:
            return
        now = self._clock()
        if self._next_tick is not None and now - self._next_tick > _SUSPENDED:
            for introducer in self.introducers:
                introducer.reconnect()
        for introducer in self.introducers:
            introducer.tick(now)
        # The negotiator has no room for some peers while an introducer lists invented ones.
        self._execute(self._negotiator.on_found(now, self._room.peers - self._negotiator.present))
        self._fence.tick(now)
        self._table.tick(now)
        self._schedule()

    def _schedule(self) -> None:
        """Let the transport wake the mesh when the next thing is due."""
        deadlines = (
            *(introducer.deadline for introducer in self.introducers),
            self._negotiator.deadline,
            self._fence.deadline,
            self._table.deadline,
        )
        self._next_tick = min((time for time in deadlines if time is not None), default=None)
        if self._next_tick is not None and not self._callbacks.stopped:
            self._wake_at(self._next_tick)

    def _on_superseded(self, own: Incarnation, newer: Incarnation) -> None:
        self._table.yield_to(own, newer, self.stop)

    # ------------------------------------------------------------------ reports of the introducers

    def _on_frame(self, introducer: IntroducerClient, frame: signalling.ServerFrame) -> None:
        now = self._clock()
        room = self._room
        if isinstance(frame, signalling.Welcome | signalling.NewIceServers):
            self._named_ice_servers[introducer] = usable_servers(frame.ice_servers, MAX_NAMED_URLS)
        match frame:
            case signalling.Welcome(members):
                peers = [peer for peer in members[:MAX_PEERS] if room.add(introducer, peer)]
                for peer in peers:
                    self._callbacks.emit(PeerJoined(peer))
                self._execute(self._negotiator.on_found(now, peers))
                self._request_offers(peers)
            case signalling.Joined(peer):
                if room.add(introducer, peer):
                    self._callbacks.emit(PeerJoined(peer))
                    self._execute(self._negotiator.on_joined(now, peer))
            case signalling.Left(peer, reason):
                if room.remove(introducer, peer):
                    self._on_left(now, peer, reason)
            case signalling.RelayedSignal(sender, body):
                self._on_signal(now, introducer, sender, body)

    def _on_left(self, now: float, peer: str, reason: str) -> None:
        if self._room.route(peer) is None:
            self._callbacks.emit(PeerLeft(peer, reason))
            self._execute(self._negotiator.on_left(peer, reason))
        else:  # It is still at another introducer, but earlier signals may be lost.
            self._execute(self._negotiator.on_found(now, [peer]))

    def _on_disconnected(self, introducer: IntroducerClient) -> None:
        self._named_ice_servers.pop(introducer, None)
        room = self._room
        affected = [peer for peer in room.peers_of(introducer) if room.remove(introducer, peer)]
        self._negotiator.on_unreachable(peer for peer in affected if room.route(peer) is None)
        rerouted = [peer for peer in affected if room.route(peer) is not None]
        self._execute(self._negotiator.on_found(self._clock(), rerouted))

    def _request_offers(self, members: Iterable[str]) -> None:
        """Ask the offering peers for an offer: they may be connected to an older incarnation."""
        offerers = [
            member
            for member in members
            if member < self.member and self._negotiator.accepts(member)
        ]
        idle = [peer for peer in offerers if self._negotiator.stage(peer) is Stage.IDLE]
        self._execute(negotiation.SendBody(peer, Wanted()) for peer in idle)

    def _on_signal(self, now: float, route: IntroducerClient, sender: str, raw: object) -> None:
        """Handle a signal, but only if it is authentic: the introducer could have forged it."""
        try:
            body = read_body(raw)
        except ValueError as error:
            self._callbacks.emit(SignalIgnored(sender, f"an invalid signal: {error}"))
            return
        if self._authenticator.verify(sender, body):
            self._room.add(route, sender)
            if sender in self._room.peers:  # Otherwise nothing would report that it has left.
                self._execute(self._negotiator.on_signal(now, sender, body))
        elif self._report_limiter.allows(now, sender):
            self._callbacks.emit(NotAuthenticated(sender))

    # ------------------------------------------------------------------------------ the connections

    def _execute(self, actions: Iterable[negotiation.Action]) -> None:
        for action in actions:
            if self._callbacks.stopped:
                return
            match action:
                case negotiation.MakeOffer(peer, offer):
                    if session := self._connect(peer, offer):
                        session.connection.make_offer()
                case negotiation.MakeAnswer(peer, offer, sdp):
                    if session := self._connect(peer, offer):
                        session.connection.make_answer(sdp)
                case negotiation.SendBody(peer, body):
                    if introducer := self._room.route(peer):
                        introducer.signal(peer, self._authenticator.sign(peer, body))
                case SignalIgnored():
                    self._callbacks.emit(action)
                case _:
                    self._execute_on_connection(action)

    def _connect(self, peer: str, offer: str) -> WebRTCSession | None:
        negotiator = self._negotiator
        execute = self._execute
        session = WebRTCSession(
            peer,
            offer,
            send_description=lambda sdp: execute(negotiator.on_local_description(peer, offer, sdp)),
            send_candidate=lambda found: execute(negotiator.on_local_candidate(peer, found)),
        )
        return session if self._table.connect(session, self._ice_servers()) else None

    def _ice_servers(self) -> Sequence[IceServer]:
        servers = list(self._own_ice_servers)
        for named in self._named_ice_servers.values():
            servers += [server for server in named if server not in servers]
        return tuple(servers)

    def _execute_on_connection(
        self,
        action: negotiation.TakeAnswer | negotiation.TakeCandidate | negotiation.Drop,
    ) -> None:
        session = self._table.find(action.peer, action.offer)
        if session is None:
            return  # it failed after the negotiation decided this
        match action:
            case negotiation.TakeAnswer(_, _, sdp):
                session.connection.take_answer(sdp)
            case negotiation.TakeCandidate(_, _, candidate):
                session.connection.take_candidate(candidate)
            case negotiation.Drop(_, _, reason, detail):
                self._table.drop(session, reason, detail)


class Roster:
    """The peers in the room, and their routes.

    A peer can be reached through several introducers. Signals take the first one that reported it,
    until that one fails or reports that the peer left.
    """

    def __init__(self) -> None:
        self._routes: dict[str, list[IntroducerClient]] = {}
        self.peers = self._routes.keys()

    def route(self, peer: str) -> IntroducerClient | None:
        """Return the route that signals to the peer take; None if there is none."""
        routes = self._routes.get(peer)
        return routes[0] if routes else None

    def peers_of(self, route: IntroducerClient) -> list[str]:
        """Return the peers that this route reaches."""
        return [peer for peer, routes in self._routes.items() if route in routes]

    def add(self, route: IntroducerClient, peer: str) -> bool:
        """Add a route to a peer. Return whether signals take it."""
        if route not in self._routes.get(peer, ()) and len(self.peers_of(route)) < MAX_PEERS:
            self._routes.setdefault(peer, []).append(route)
        return self.route(peer) is route

    def remove(self, route: IntroducerClient, peer: str) -> bool:
        """Remove a route to a peer. Return whether signals took it."""
        routes = self._routes.get(peer, [])
        if route not in routes:
            return False
        was_used = routes[0] is route
        routes.remove(route)
        if not routes:
            del self._routes[peer]
        return was_used


_INTERVAL = 60.0
"""Seconds between two reports about one sender."""
_MAX_SENDERS = 16
"""How many senders are reported in this time. An introducer can invent any number of them."""


class ReportLimiter:
    """Rate-limits reports of unauthenticated signals."""

    def __init__(self) -> None:
        self._reported: dict[str, float] = {}

    def allows(self, now: float, sender: str) -> bool:
        """Whether to report a fault of this sender now."""
        self._reported = {
            peer: when for peer, when in self._reported.items() if now - when < _INTERVAL
        }
        if sender in self._reported or len(self._reported) >= _MAX_SENDERS:
            return False
        self._reported[sender] = now
        return True
