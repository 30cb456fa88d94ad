"""The negotiations with all members of the room: who is there, and who is needed.

`peer_negotiation.py` has the rules for two members. The rules here are:

- The introducer's word ends no connection. A member that lost its introducer is still a good peer,
  and one that leaves or restarts tells its peers itself.
- Nor does a signal end one. Only links tell which incarnation of a peer runs: see `peer_links.py`.

No I/O, no clock and no randomness of its own. Methods return what is to be done, and whatever a
peer sends, none raises.
"""

from collections.abc import Iterable
from random import Random

from wraft.transport.webrtc.mesh.peer_negotiation import (
    Action,
    Ignored,
    OfferIds,
    PeerNegotiation,
    Stage,
)
from wraft.transport.webrtc.settings import NegotiationSettings
from wraft.transport.webrtc.signalling.signals import (
    Answer,
    Body,
    Candidate,
    Check,
    Gone,
    Offer,
    Wanted,
)

_MAX_PEERS = 256
"""Twice as many as an introducer allows by default: a wrong one could name any number."""


class Negotiator:
    """The negotiations of `member` with all others.

    The owner executes the returned actions in order, and calls `tick` at `deadline`. It reports
    what the introducer and the connections report. A report about a connection that has been
    replaced has no effect.
    """

    def __init__(
        self,
        member: str,
        *,
        rng: Random,
        settings: NegotiationSettings | None = None,
    ) -> None:
        self._member = member
        self._rng = rng
        self._settings = settings or NegotiationSettings()
        self._ids = OfferIds(rng)
        self._peers: dict[str, PeerNegotiation] = {}
        self._needed: frozenset[str] | None = None
        """The peers that the member needs, also those that another transport connects; None: all.
        """
        self._accepts_others = True
        self._connects_to_all = True
        self._excluded: frozenset[str] = frozenset()
        """Peers that another transport has connected."""
        self._check_at: float | None = None
        """When to see whether a needed peer is connected."""

    def stage(self, peer: str) -> Stage:
        """Return how far the connection to a peer is."""
        known = self._peers.get(peer)
        return known.stage if known else Stage.IDLE

    @property
    def present(self) -> frozenset[str]:
        """The others in the room, as far as known."""
        return frozenset(peer for peer, known in self._peers.items() if known.present)

    @property
    def deadline(self) -> float | None:
        """When to call `tick`; None if nothing is to be done."""
        deadlines = (self._check_at, *(known.deadline for known in self._peers.values()))
        return min((time for time in deadlines if time is not None), default=None)

    def choose(
        self, now: float, needed: frozenset[str] | None, *, accept_others: bool
    ) -> list[Action]:
        """Connect to these peers only; None: to all. See `MeshTransport.choose_peers`."""
        self._needed = needed
        self._accepts_others = accept_others
        self._connects_to_all = needed is None
        self._check_at = None if needed is None else now + self._settings.patience
        return self._choose_all(now) + self.tick(now)

    def exclude(self, now: float, peers: frozenset[str]) -> list[Action]:
        """Connect to none of these. See `MeshTransport.exclude_peers`."""
        self._excluded = peers
        return self._choose_all(now) + self.tick(now)

    def _choose_all(self, now: float) -> list[Action]:
        return [action for known in self._peers.values() for action in self._choose(now, known)]

    def _needs(self, peer: str) -> bool:
        """Whether the member connects to this peer by itself."""
        is_needed = self._connects_to_all or peer in (self._needed or ())
        return is_needed and peer not in self._excluded

    def accepts(self, peer: str) -> bool:
        """Whether it also does if only the peer needs the connection."""
        return self._needs(peer) or (self._accepts_others and peer not in self._excluded)

    def _choose(self, now: float, known: PeerNegotiation) -> list[Action]:
        peer = known.peer
        return known.choose(now, is_needed=self._needs(peer), is_accepted=self.accepts(peer))

    def _check_needed(self, now: float) -> list[Action]:
        """If no needed peer is connected, connect to all: one of them may know better."""
        self._check_at = now + self._settings.patience
        connected = {peer for peer, known in self._peers.items() if known.stage is Stage.CONNECTED}
        connected |= self._excluded
        self._connects_to_all = not (connected & self._needed if self._needed else connected)
        return self._choose_all(now)

    def tick(self, now: float) -> list[Action]:
        """Do what is due."""
        actions: list[Action] = []
        if self._check_at is not None and self._check_at <= now:
            actions += self._check_needed(now)
        for known in list(self._peers.values()):
            if known.deadline is not None and known.deadline <= now:
                actions += known.tick(now)
                self._forget_if_over(known)
        return actions

    # ------------------------------------------------------------------------------------- the room

    def on_found(self, now: float, peers: Iterable[str]) -> list[Action]:
        """Take peers that were in the room before, or that are reached in another way now.

        Connections continue.
        """
        actions: list[Action] = []
        for peer in sorted(set(peers) - {self._member}):
            member = self._find_or_add(peer)
            actions += [] if member is None else member.on_joined(now)
        return actions + self.tick(now)

    def on_joined(self, now: float, peer: str) -> list[Action]:
        """A peer joined the room."""
        known = self._find_or_add(peer)
        return [] if known is None else known.on_joined(now, is_new=True) + self.tick(now)

    def on_left(self, peer: str, reason: str) -> list[Action]:
        """A peer left the room."""
        known = self._peers.get(peer)
        if known is None:
            return []
        actions = known.on_left(reason)
        self._forget_if_over(known)
        return actions

    def on_unreachable(self, peers: Iterable[str]) -> None:
        """Begin no attempts with these peers until an introducer reaches them again."""
        for peer in peers:
            known = self._peers.get(peer)
            if known is not None:
                known.set_absent()
                self._forget_if_over(known)

    def retry_soon(self, now: float) -> list[Action]:
        """Forget all failures, because the network changed."""
        for known in self._peers.values():
            known.retry_soon(now)
        return self.tick(now)

    # ---------------------------------------------------------------------------------- the signals

    def on_signal(self, now: float, sender: str, body: Body) -> list[Action]:
        """Handle a signal of a peer. The owner has verified it."""
        known = None if sender == self._member else self._find_or_add(sender)
        if known is None:
            return [
                Ignored(sender, "it has this member's own id, or the room has too many members")
            ]
        actions = [] if known.present else self.on_joined(now, sender)
        match body:
            case Offer():
                actions += known.on_offer(now, body)
            case Answer():
                actions += known.on_answer(body)
            case Candidate():
                actions += known.on_candidate(body)
            case Wanted():
                actions += known.on_wanted(now)
                actions += self.tick(now)
            case Check():
                actions += known.on_check(body)
            case Gone():
                actions += known.on_gone(now, body)
                actions += self.tick(now)
        return actions

    # ------------------------------------------------------------------------------ the connections

    def on_local_description(self, peer: str, offer: str, sdp: str) -> list[Action]:
        """Send a connection's offer or answer."""
        known = self._peers.get(peer)
        return [] if known is None else known.on_local_description(offer, sdp)

    def on_local_candidate(self, peer: str, candidate: Candidate) -> list[Action]:
        """Send a candidate of a connection."""
        known = self._peers.get(peer)
        return [] if known is None else known.on_local_candidate(candidate)

    def on_connected(self, now: float, peer: str, offer: str) -> None:
        """The link of this offer is connected."""
        known = self._peers.get(peer)
        if known is not None:
            known.on_connected(now, offer)

    def go_back(self, now: float, peer: str, offer: str) -> None:
        """An attempt has ended, and the link of this earlier offer still stands."""
        known = self._find_or_add(peer)
        if known is not None:
            known.go_back(now, offer)

    def on_lost(self, now: float, peer: str, offer: str) -> None:
        """A connection ended, connected or not. The owner has closed it."""
        known = self._peers.get(peer)
        if known is not None:
            known.on_lost(now, offer)
            self._forget_if_over(known)

    def _find_or_add(self, peer: str) -> PeerNegotiation | None:
        known = self._peers.get(peer)
        if known is None and len(self._peers) < _MAX_PEERS:
            known = self._peers[peer] = PeerNegotiation(
                peer,
                is_offerer=self._member < peer,
                ids=self._ids,
                rng=self._rng,
                settings=self._settings,
            )
            self._choose(0.0, known)  # It is not present yet, so this does nothing more.
        return known

    def _forget_if_over(self, known: PeerNegotiation) -> None:
        if known.is_over:
            self._peers.pop(known.peer, None)
