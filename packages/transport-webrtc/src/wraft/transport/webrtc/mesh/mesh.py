"""The mesh of one member: executes what the negotiations ask for.

No I/O and no clock. A `Backend` makes connections and wakes the mesh, and reports here what happens
to them.
"""

from collections.abc import Callable, Iterable, Sequence
from random import Random

import msgspec

from wraft.transport.common import LossReason, PeerStats
from wraft.transport.common.cluster_key import room_id
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence
from wraft.transport.common.incarnations import Incarnation, IncarnationHistory
from wraft.transport.webrtc.events import (
    IntroducerChanged,
    IntroducerRefused,
    IntroducerStatus,
    NotAuthenticated,
    PeerJoined,
    PeerLeft,
    SignalIgnored,
    TransportEvent,
)
from wraft.transport.webrtc.ice import IceServer, usable_servers
from wraft.transport.webrtc.mesh import peer_negotiation as negotiation
from wraft.transport.webrtc.mesh.backend import Backend, Peering, WebRTCConnection
from wraft.transport.webrtc.mesh.introducers import Introducers
from wraft.transport.webrtc.mesh.peer_links import PeerLinks
from wraft.transport.webrtc.mesh.peer_negotiation import Stage
from wraft.transport.webrtc.mesh.room_negotiations import Negotiator
from wraft.transport.webrtc.settings import MeshSettings
from wraft.transport.webrtc.signalling import frames as introducer
from wraft.transport.webrtc.signalling.signals import (
    Authenticator,
    Candidate,
    Wanted,
    read_body,
    write_body,
)

_SUSPENDED = 20.0
"""A tick that is this many seconds late shows that the process was suspended. The introducer may
have closed the connection meanwhile, because its pings were not answered."""


class Mesh:
    """The links of `member` to all others that have the cluster key.

    :param introducers: their addresses
    :param history: the incarnations that the member's storage has recorded; None if it does not
        number them, and then a clone of the member is not detected
    :param ice_servers: STUN and TURN servers beside those that the introducer names
    :raises ValueError: the cluster key is malformed.
    """

    def __init__(
        self,
        member: str,
        cluster_key: str,
        introducers: Sequence[str],
        backend: Backend,
        callbacks: Callbacks[TransportEvent],
        *,
        clock: Callable[[], float],
        rng: Random,
        history: IncarnationHistory | None = None,
        ice_servers: Sequence[IceServer] = (),
        settings: MeshSettings | None = None,
    ) -> None:
        settings = settings or MeshSettings()
        self.member, self._backend = member, backend
        self._callbacks, self._clock = callbacks, clock
        self._own_ice_servers = tuple(ice_servers)
        self._report_limiter = ReportLimiter()
        self._authenticator = Authenticator(member, cluster_key)
        self._fence = Fence(member, history, callbacks, self._on_superseded)
        self.introducers = Introducers(
            member,
            room_id(cluster_key),
            introducers,
            backend=backend,
            clock=clock,
            rng=rng,
            owner=self,
            settings=settings.signalling,
        )
        self._negotiator = Negotiator(member, rng=rng, settings=settings.negotiation)
        self._links = PeerLinks(
            member,
            backend=backend,
            owner=self,
            negotiator=self._negotiator,
            fence=self._fence,
            callbacks=callbacks,
            clock=clock,
            settings=settings.link,
            on_ended=self.schedule,
        )
        self._connected = self._links.connected
        self._next_tick: float | None = None

    def start(self) -> None:
        """Connect to the introducers. Call it once."""
        self.introducers.start()
        self.schedule()

    def send(self, peer: str, payload: bytes) -> bool:
        """Send a message. False: the peer is not connected, or too much waits already."""
        link = self._connected.get(peer)
        return link is not None and link.send(payload)

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Connect to these peers only: see `MeshTransport.choose_peers`."""
        actions = self._negotiator.choose(self._clock(), needed, accept_others=accept_others)
        self._execute(actions)
        self.schedule()

    def exclude_peers(self, peers: frozenset[str]) -> None:
        """Connect to all but these peers: see `MeshTransport.exclude_peers`."""
        self._execute(self._negotiator.exclude(self._clock(), peers))
        self.schedule()

    def drop(self, peer: str) -> bool:
        """End the link to a peer as if it had failed. False: there is none."""
        link = self._connected.get(peer)
        if link is not None:
            link.end(LossReason.CLOSED, "dropped on request")
        return link is not None

    def connections(self) -> dict[str, WebRTCConnection]:
        """Return the connections to connected peers."""
        return self._links.connections()

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        return self._links.stats()

    def stop(self) -> None:
        """Leave the room and close everything at once. No callback is called afterwards."""
        if self._callbacks.stopped:
            return
        self.introducers.leave()
        self._callbacks.stopped = True
        self._links.close()

    # -------------------------------------------------------------------- reports of the backend

    def on_network_changed(self) -> None:
        """Try again at once what failed, because the network changed or is back."""
        if self._callbacks.stopped:
            return
        now = self._clock()
        self.introducers.reconnect()
        self._execute(self._negotiator.retry_soon(now))
        self.schedule()

    def tick(self) -> None:
        """Do what is due. An additional call does no harm."""
        if self._callbacks.stopped:
            return
        now = self._clock()
        if self._next_tick is not None and now - self._next_tick > _SUSPENDED:
            self.introducers.reconnect()
        self.introducers.tick(now)
        self._execute(self._negotiator.tick(now))
        self._fence.tick(now)
        self._links.tick(now)
        self.schedule()

    def on_local_description(self, peering: Peering, sdp: str) -> None:
        """Take the offer or answer of a connection."""
        self._execute(self._negotiator.on_local_description(peering.peer, peering.offer, sdp))

    def on_local_candidate(self, peering: Peering, candidate: Candidate) -> None:
        """Take an ICE candidate of a connection."""
        self._execute(self._negotiator.on_local_candidate(peering.peer, candidate))

    def schedule(self) -> None:
        """Let the backend wake the mesh when the next thing is due."""
        deadlines = (
            self.introducers.deadline,
            self._negotiator.deadline,
            self._fence.deadline,
            self._links.deadline,
        )
        self._next_tick = min((time for time in deadlines if time is not None), default=None)
        if self._next_tick is not None and not self._callbacks.stopped:
            self._backend.wake_at(self._next_tick)

    def _on_superseded(self, own: Incarnation, newer: Incarnation) -> None:
        self._links.yield_to(own, newer, self.stop)

    # ------------------------------------------------------------------ reports of the introducers

    def on_found(self, peers: Sequence[str]) -> None:
        """See `IntroducersOwner`."""
        for peer in peers:
            self._callbacks.emit(PeerJoined(peer))
        self._execute(self._negotiator.on_found(self._clock(), peers))
        self._request_offers(peers)

    def on_rerouted(self, peers: Sequence[str]) -> None:
        """See `IntroducersOwner`."""
        self._execute(self._negotiator.on_found(self._clock(), peers))

    def on_unreachable(self, peers: Sequence[str]) -> None:
        """See `IntroducersOwner`."""
        self._negotiator.on_unreachable(peers)

    def on_introducer_changed(self, status: IntroducerStatus) -> None:
        """See `IntroducersOwner`."""
        self._callbacks.emit(IntroducerChanged(*msgspec.structs.astuple(status)))

    def on_introducer_refusal(self, address: str, refusal: introducer.Refusal) -> None:
        """See `IntroducersOwner`."""
        self._callbacks.emit(
            IntroducerRefused(address, refusal.code, refusal.message, refusal.fatal)
        )

    def on_invalid_frame(self, reason: str) -> None:
        """See `IntroducersOwner`."""
        self._callbacks.emit(SignalIgnored("introducer", reason))

    def on_introducer_frame(self, frame: introducer.ServerFrame) -> None:
        """See `IntroducersOwner`."""
        match frame:
            case introducer.Joined(member):
                self._callbacks.emit(PeerJoined(member))
                self._execute(self._negotiator.on_joined(self._clock(), member))
            case introducer.Left(member, reason):
                self._callbacks.emit(PeerLeft(member, reason))
                self._execute(self._negotiator.on_left(member, reason))
            case introducer.Signal(sender, body):
                self._on_signal(self._clock(), sender, body)

    def _request_offers(self, members: Iterable[str]) -> None:
        """Send `Wanted` to the peers that make the offers: they may have a link to an older start.

        Not to those with whom this member wants no connection: they may admit it.
        """
        offerers = [one for one in members if one < self.member and self._negotiator.accepts(one)]
        idle = [peer for peer in offerers if self._negotiator.stage(peer) is Stage.IDLE]
        self._execute(negotiation.SendBody(peer, Wanted()) for peer in idle)

    def _on_signal(self, now: float, sender: str, raw: object) -> None:
        """Handle a signal, but only if it is authentic: the introducer could have forged it."""
        try:
            body = read_body(raw)
        except ValueError as error:
            self._callbacks.emit(SignalIgnored(sender, f"an invalid signal: {error}"))
            return
        if self._authenticator.verify(sender, body):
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
                    peering = self._links.connect(peer, offer, self._ice_servers())
                    if peering is not None:
                        peering.connection.make_offer()
                case negotiation.MakeAnswer(peer, offer, sdp):
                    peering = self._links.connect(peer, offer, self._ice_servers())
                    if peering is not None:
                        peering.connection.make_answer(sdp)
                case negotiation.SendBody(peer, body):
                    signed = write_body(self._authenticator.sign(peer, body))
                    self.introducers.signal(peer, signed)
                case negotiation.Ignored(peer, reason):
                    self._callbacks.emit(SignalIgnored(peer, reason))
                case _:
                    self._execute_on_connection(action)

    def _ice_servers(self) -> Sequence[IceServer]:
        return tuple(usable_servers((*self._own_ice_servers, *self.introducers.ice_servers)))

    def _execute_on_connection(
        self,
        action: negotiation.TakeAnswer | negotiation.TakeCandidate | negotiation.Drop,
    ) -> None:
        peering = self._links.find(action.peer, action.offer)
        if peering is None:
            return  # it failed after the negotiation decided this
        match action:
            case negotiation.TakeAnswer(_, _, sdp):
                peering.connection.take_answer(sdp)
            case negotiation.TakeCandidate(_, _, candidate):
                peering.connection.take_candidate(candidate)
            case negotiation.Drop(_, _, reason, detail):
                self._links.drop(peering, reason, detail)


_INTERVAL = 60.0
"""Seconds between two reports about one sender."""
_MAX_SENDERS = 16
"""How many senders are reported in this time. An introducer can invent any number of them."""


class ReportLimiter:
    """Decides which faults to report."""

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
