"""Decides when to connect to each peer, and reconnects after a failure.

The rules for any two members:

- The member with the smaller id offers, so two offers never cross. The other one answers, and sends
  `Wanted` when it has no connection and no offer arrives.
- All signals of an attempt name its offer. A signal about an offer that is over is ignored, and a
  candidate that arrives early waits.
- A member that sends an offer or `Wanted` has lost its connection, for example after a reload. But
  the introducer could deliver such a signal much later, so a member that has a connection or an
  attempt first asks the peer whether it still has its end (`Check`), and only the answer `Gone`
  starts a new attempt. An established connection stays open meanwhile, because the answer may come
  from a clone of the peer. `peers.py` chooses between the two once the new one is established.
- A report from the introducer never ends a connection. A member that lost its introducer is still a
  good peer, and one that leaves or restarts tells its peers directly.
- After a failure the next attempt follows automatically, with exponential backoff.

This module has no I/O, clock or randomness of its own. Methods return the actions to perform, and
never raise, whatever a peer sends.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable
from random import Random

import msgspec

from wraft.transport.common import LossReason
from wraft.transport.common.dialing import retry_delay
from wraft.transport.webrtc._events import SignalIgnored
from wraft.transport.webrtc._signalling.signals import (
    Answer,
    Body,
    Candidate,
    Check,
    Gone,
    Offer,
    Wanted,
)

CONNECT_TIMEOUT = 15.0
"""The timeout in seconds from the offer to an established connection."""
FIRST_DELAY = 0.4
"""Seconds between the first failure and the next attempt; doubled for each further failure."""
MAX_DELAY = 5.0
"""The longest delay. A user waits for about this long once the network works again."""
MAX_FALLBACK_DELAY = 300.0
"""The longest delay while another transport reaches the peer, so that nobody waits."""
RESET_BACKOFF_AFTER = 10.0
"""A connection that lasts this many seconds resets the backoff to `FIRST_DELAY`."""
_WANTED_DELAY = 1.0
"""How much longer the member with the larger id waits before it sends `Wanted`."""
_IGNORE_WANTED_FOR = 3.0
"""`Wanted` is ignored for these seconds after an offer, because most likely the two crossed."""
_NEEDED_TIMEOUT = 3.0
"""Seconds that a member waits for a peer that it needs before it connects to everyone."""
MAX_PEERS = 256
"""Twice an introducer's default room size. A hostile introducer could list any number of peers."""


class Negotiator:
    """The negotiations of `member` with all others.

    The owner executes the returned actions in order, and calls `tick` at `deadline`. It reports
    what the introducer and the connections report. A report about a connection that has been
    replaced has no effect.
    """

    def __init__(self, member: str, *, rng: Random) -> None:
        self._member = member
        self._rng = rng
        self._ids = OfferIds(rng)
        self._peers: dict[str, PeerNegotiation] = {}
        self._needed: frozenset[str] | None = None
        """The peers that the member needs, also those that another transport connects; None: all.
        """
        self._accepts_others = True
        self._connects_to_all = True
        self._excluded: frozenset[str] = frozenset()
        """Peers that another transport has connected."""
        self._with_fallback: frozenset[str] = frozenset()
        self._check_at: float | None = None
        """When to see whether a needed peer is connected."""

    def stage(self, peer: str) -> Stage:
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
        self._check_at = None if needed is None else now + _NEEDED_TIMEOUT
        return self._choose_all(now) + self.tick(now)

    def exclude(self, now: float, peers: frozenset[str]) -> list[Action]:
        """Connect to none of these. See `MeshTransport.exclude_peers`."""
        self._excluded = peers
        return self._choose_all(now) + self.tick(now)

    def set_fallback_peers(self, now: float, peers: frozenset[str]) -> None:
        """Back off further from these peers, and retry those that have lost their fallback."""
        self._with_fallback = peers
        for peer, known in self._peers.items():
            if known.has_fallback and peer not in peers and known.stage is Stage.IDLE:
                known.retry_soon(now)
            known.has_fallback = peer in peers

    def _choose_all(self, now: float) -> list[Action]:
        return [action for known in self._peers.values() for action in self._choose(now, known)]

    def _needs(self, peer: str) -> bool:
        """Whether the member initiates a connection to this peer."""
        is_needed = self._connects_to_all or peer in (self._needed or ())
        return is_needed and peer not in self._excluded

    def accepts(self, peer: str) -> bool:
        """Whether the member connects to this peer even if only the peer needs the connection."""
        return self._needs(peer) or (self._accepts_others and peer not in self._excluded)

    def _choose(self, now: float, known: PeerNegotiation) -> list[Action]:
        peer = known.peer
        return known.choose(now, is_needed=self._needs(peer), is_accepted=self.accepts(peer))

    def _check_needed(self, now: float) -> list[Action]:
        """If no needed peer is connected, connect to all: one of them may know better."""
        self._check_at = now + _NEEDED_TIMEOUT
        connected = {peer for peer, known in self._peers.items() if known.stage is Stage.CONNECTED}
        connected |= self._excluded
        self._connects_to_all = not (connected & self._needed if self._needed else connected)
        return self._choose_all(now)

    def tick(self, now: float) -> list[Action]:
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
        known = self._find_or_add(peer)
        return [] if known is None else known.on_joined(now, is_new=True) + self.tick(now)

    def on_left(self, peer: str, reason: str) -> list[Action]:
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
                SignalIgnored(
                    sender, "it has this member's own id, or the room has too many members"
                )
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
        known = self._peers.get(peer)
        return [] if known is None else known.on_local_description(offer, sdp)

    def on_local_candidate(self, peer: str, candidate: Candidate) -> list[Action]:
        known = self._peers.get(peer)
        return [] if known is None else known.on_local_candidate(candidate)

    def on_connected(self, now: float, peer: str, offer: str) -> None:
        known = self._peers.get(peer)
        if known is not None:
            known.on_connected(now, offer)

    def go_back(self, now: float, peer: str, offer: str) -> None:
        """An attempt has ended, and the connection of this earlier offer is still open."""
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
        if known is None and len(self._peers) < MAX_PEERS:
            known = self._peers[peer] = PeerNegotiation(
                peer, is_offerer=self._member < peer, ids=self._ids, rng=self._rng
            )
            known.has_fallback = peer in self._with_fallback
            self._choose(0.0, known)  # It is not present yet, so this does nothing more.
        return known

    def _forget_if_over(self, known: PeerNegotiation) -> None:
        if known.is_over:
            self._peers.pop(known.peer, None)


# ----------------------------------------------------------------------------------------- one peer


class Stage(enum.Enum):
    """The progress of the connection to a peer."""

    IDLE = enum.auto()
    OFFERING = enum.auto()
    """The offer is being made, or has no answer yet."""
    CONNECTING = enum.auto()
    """Offer and answer are exchanged, or the answer is being made."""
    CONNECTED = enum.auto()


class PeerNegotiation:
    """The negotiation with `peer`.

    :param is_offerer: the local member has the smaller id, and makes the offers
    """

    def __init__(self, peer: str, *, is_offerer: bool, ids: OfferIds, rng: Random) -> None:
        self.peer = peer
        self.present = False
        """The peer is in the room."""
        self.is_needed = True
        """The local member initiates a connection to this peer."""
        self.is_accepted = True
        """The local member connects even if only the peer needs the connection."""
        self.has_fallback = False
        self.stage = Stage.IDLE
        self.offer = ""
        """The id of the offer that began the connection or the attempt."""
        self.deadline: float | None = None
        """When to call `tick`."""
        self._is_offerer = is_offerer
        self._ids = ids
        self._rng = rng
        self._began_at = 0.0
        self._sent = ""
        """The id of the latest offer whose local description was sent."""
        self._failures = 0
        self._pending: Offer | None = None
        """An offer that arrived while there was a connection or an attempt."""
        self._pending_at = 0.0
        self._seen = OffersSeen()
        self._early = EarlyCandidates()

    @property
    def is_over(self) -> bool:
        """The peer has left the room and there is no connection."""
        return not self.present and self.stage is Stage.IDLE

    # ------------------------------------------------------------------------------------- the room

    def on_joined(self, now: float, *, is_new: bool = False) -> list[Action]:
        """The peer joined the room. An existing connection continues.

        :param is_new: it joined just now. It may wait for a request before it makes an offer
        """
        self.present = True
        self._failures = 0
        actions: list[Action] = []
        if self.stage is Stage.OFFERING:
            # The offer may have gone to the connection that the peer had before.
            actions.append(self._drop(LossReason.RESTARTED, "the peer joined again"))
        if self.stage is Stage.CONNECTED and is_new:
            # It may be a clone that is connected to clones of the others, and so requests no offer.
            actions.append(SendBody(self.peer, Check(self.offer)))
        if self.stage is Stage.IDLE and self.is_needed:
            self.deadline = now if is_new else self._earliest(now)
        return actions

    def choose(self, now: float, *, is_needed: bool, is_accepted: bool) -> list[Action]:
        """Decide whether to connect to this peer from now on."""
        was_needed = self.is_needed
        self.is_needed, self.is_accepted = is_needed, is_accepted
        if not is_accepted:
            self._pending = None
            if self.stage is not Stage.IDLE:
                return [self._drop(LossReason.UNNEEDED, "neither member needs the connection")]
        if self.stage is Stage.IDLE and is_needed != was_needed and self._pending is None:
            self.deadline = now if is_needed and self.present else None
        return []

    def on_left(self, reason: str) -> list[Action]:
        """The peer left the room. This ends attempts, but no connection."""
        self._pending = None
        self.set_absent()
        if self.stage in {Stage.OFFERING, Stage.CONNECTING}:
            return [self._drop(LossReason.LEFT, f"the introducer reports: {reason}")]
        return []

    def set_absent(self) -> None:
        """Make no further attempts, because the peer cannot be reached through the introducer."""
        self.present = False
        if self.stage is Stage.IDLE:
            self.deadline = None

    def retry_soon(self, now: float) -> None:
        """Forget the failures, because the network changed."""
        self._failures = 0
        if self.stage is Stage.IDLE and self.deadline is not None:
            self.deadline = min(self.deadline, self._earliest(now))

    # ---------------------------------------------------------------------------------- the signals

    def on_offer(self, now: float, body: Offer) -> list[Action]:
        """Accept an offer, or ask first whether the peer has lost the present connection."""
        if self._is_offerer:
            return [SignalIgnored(self.peer, "an offer from the member with the larger id")]
        if not self.is_accepted or not self._seen.add(body.offer):
            return []
        if self.stage is Stage.IDLE:
            return self._accept(now, body)
        self._pending, self._pending_at = body, now
        return [SendBody(self.peer, Check(self.offer))]

    def on_answer(self, body: Answer) -> list[Action]:
        if self.stage is not Stage.OFFERING or self.offer != body.offer:
            return []
        self.stage = Stage.CONNECTING
        return [TakeAnswer(self.peer, body.offer, body.sdp), *self._take_early(body.offer)]

    def on_candidate(self, body: Candidate) -> list[Action]:
        """Take a candidate, or store it until its offer or answer arrives."""
        if self.offer == body.offer and self.stage in {Stage.CONNECTING, Stage.CONNECTED}:
            return [TakeCandidate(self.peer, body.offer, body)]
        before_answer = self.offer == body.offer and self.stage is Stage.OFFERING
        is_pending = self._pending is not None and self._pending.offer == body.offer
        before_offer = not self._is_offerer and self._seen.is_new(body.offer)
        if before_answer or is_pending or before_offer:
            self._early.add(body)
        return []

    def on_wanted(self, now: float) -> list[Action]:
        """Make an offer, or ask first whether the peer has lost the current one."""
        if not self._is_offerer:
            return [
                SignalIgnored(
                    self.peer, "a request for an offer from the member with the smaller id"
                )
            ]
        if self.stage is Stage.IDLE:
            # The next offer has its time, which no number of requests brings forward.
            if self.deadline is None and self.is_accepted:
                self.deadline = now + (self._backoff() if self._failures else 0.0)
            return []
        # An unanswered offer may only be slow. Replacing it would add to the load that delays it.
        is_young = now - self._began_at < _IGNORE_WANTED_FOR
        if self.stage is Stage.OFFERING and (is_young or self._sent != self.offer):
            return []
        return [SendBody(self.peer, Check(self.offer))]

    def on_check(self, body: Check) -> list[Action]:
        """Tell the peer if its offer has no connection here."""
        if self.stage is not Stage.IDLE and self.offer == body.offer:
            return []
        # It must never get one, or the introducer could use this answer to end it later.
        self._seen.add(body.offer)
        if self._pending is not None and self._pending.offer == body.offer:
            self._pending = None
        return [SendBody(self.peer, Gone(body.offer))]

    def on_gone(self, now: float, body: Gone) -> list[Action]:
        """Connect anew: the peer has lost its end of the connection."""
        if self.stage is Stage.IDLE or self.offer != body.offer:
            return []
        is_young = now - self._began_at < _IGNORE_WANTED_FOR
        dropped: list[Action] = []
        if self.stage is not Stage.CONNECTED:
            dropped = [self._drop(LossReason.RESTARTED, "the peer no longer has this connection")]
        self._fail(now)
        if not is_young:
            self.deadline = now
        return dropped

    def _accept(self, now: float, body: Offer) -> list[Action]:
        self._begin(now, Stage.CONNECTING, body.offer)
        return [MakeAnswer(self.peer, body.offer, body.sdp), *self._take_early(body.offer)]

    def _take_early(self, offer: str) -> list[Action]:
        return [TakeCandidate(self.peer, offer, early) for early in self._early.take(offer)]

    # ------------------------------------------------------------------------------- the connection

    def on_local_description(self, offer: str, sdp: str) -> list[Action]:
        if self.offer != offer or self.stage is Stage.IDLE:
            return []
        self._sent = offer
        body = Offer(offer, sdp) if self._is_offerer else Answer(offer, sdp)
        return [SendBody(self.peer, body)]

    def on_local_candidate(self, candidate: Candidate) -> list[Action]:
        if self.offer != candidate.offer or self.stage is Stage.IDLE:
            return []
        return [SendBody(self.peer, candidate)]

    def on_connected(self, now: float, offer: str) -> None:
        if self.offer == offer and self.stage is not Stage.IDLE:
            self.stage = Stage.CONNECTED
            self._began_at = now
            self.deadline = None

    def go_back(self, now: float, offer: str) -> None:
        """Keep an earlier offer's connection, unless the next attempt was started or requested.

        If the peer has restarted, it will ask again, or that connection will time out.
        """
        if self.stage is Stage.IDLE and self._pending is None:
            self._begin(now, Stage.CONNECTED, offer)
            self.deadline = None

    def on_lost(self, now: float, offer: str) -> None:
        if self.offer != offer or self.stage is Stage.IDLE:
            return
        if self.stage is Stage.CONNECTED and now - self._began_at >= RESET_BACKOFF_AFTER:
            self._failures = 0
        self._fail(now)

    # ------------------------------------------------------------------------------------ the clock

    def tick(self, now: float) -> list[Action]:
        """Give up the current attempt, or start the next one."""
        if self.stage is not Stage.IDLE:
            detail = f"not connected after {CONNECT_TIMEOUT:g} seconds"
            dropped = self._drop(LossReason.TIMEOUT, detail)
            self._fail(now)
            return [dropped]
        pending, self._pending = self._pending, None
        if pending is not None and now - self._pending_at < CONNECT_TIMEOUT:
            return self._accept(now, pending)
        if self._is_offerer:
            offer = self._ids.next()
            self._begin(now, Stage.OFFERING, offer)
            return [MakeOffer(self.peer, offer)]
        self._failures += 1
        self.deadline = now + self._wanted_delay() + self._backoff()
        return [SendBody(self.peer, Wanted())]

    def _begin(self, now: float, stage: Stage, offer: str) -> None:
        self.stage = stage
        self.offer = offer
        self._began_at = now
        self.deadline = now + CONNECT_TIMEOUT

    def _drop(self, reason: LossReason, detail: str) -> Drop:
        self.stage = Stage.IDLE
        self.deadline = None
        return Drop(self.peer, self.offer, reason, detail)

    def _fail(self, now: float) -> None:
        self.stage = Stage.IDLE
        self._failures += 1
        self.deadline = None
        if self.present and self._pending:
            self.deadline = now
        elif self.present and self.is_needed:
            self.deadline = self._earliest(now) + self._backoff()

    def _earliest(self, now: float) -> float:
        """When to act if nothing has failed: immediately for the offerer, otherwise a bit later."""
        return now if self._is_offerer else now + self._wanted_delay()

    def _wanted_delay(self) -> float:
        return _WANTED_DELAY * self._rng.uniform(1.0, 1.5)

    def _backoff(self) -> float:
        longest = MAX_FALLBACK_DELAY if self.has_fallback else MAX_DELAY
        return retry_delay(self._rng, self._failures, FIRST_DELAY, longest)


# ------------------------------------------------------------------------------------------ actions


class MakeOffer(msgspec.Struct, frozen=True):
    """Make a connection and its offer, then call `on_local_description`."""

    peer: str
    offer: str


class MakeAnswer(msgspec.Struct, frozen=True):
    """Make a connection for the peer's offer and an answer, then call `on_local_description`."""

    peer: str
    offer: str
    sdp: str


class TakeAnswer(msgspec.Struct, frozen=True):
    """Give the peer's answer to the connection."""

    peer: str
    offer: str
    sdp: str


class TakeCandidate(msgspec.Struct, frozen=True):
    """Give the peer's candidate to the connection, after its offer or answer."""

    peer: str
    offer: str
    candidate: Candidate


class Drop(msgspec.Struct, frozen=True):
    """Close the connection. Do not call `on_lost` for it."""

    peer: str
    offer: str
    reason: LossReason
    detail: str


class SendBody(msgspec.Struct, frozen=True):
    """Send a signal to the peer, if the introducer is connected."""

    peer: str
    body: Body


Action = MakeOffer | MakeAnswer | TakeAnswer | TakeCandidate | Drop | SendBody | SignalIgnored


# -------------------------------------------------------------------------------- the ids of offers


_MAX_ORIGINS = 16
_MAX_OFFERS = 4
_MAX_CANDIDATES = 64


class OfferIds:
    """Makes the ids of this member's offers.

    An offer's id is `<origin>-<number>`. The origin is random and new at every start of a member;
    the number counts the member's offers. So a receiver can tell a late offer from a new one.
    """

    def __init__(self, rng: Random) -> None:
        self._origin = f"{rng.getrandbits(48):012x}"
        self._number = 0

    def next(self) -> str:
        self._number += 1
        return f"{self._origin}-{self._number}"


class OffersSeen:
    """The newest offer of each origin of one peer, for the latest origins.

    Origins are not compared: nothing shows which of two is the newer one, and a wrong guess would
    ignore all further offers of a peer.
    """

    def __init__(self) -> None:
        self._newest: dict[str, int] = {}

    def is_new(self, offer: str) -> bool:
        """Whether the offer is newer than all offers of its origin."""
        origin, number = _parse(offer)
        return number > self._newest.get(origin, -1)

    def add(self, offer: str) -> bool:
        """Record an offer that arrived. Return whether it is new."""
        if not self.is_new(offer):
            return False
        origin, number = _parse(offer)
        self._newest.pop(origin, None)
        self._newest[origin] = number
        if len(self._newest) > _MAX_ORIGINS:
            del self._newest[next(iter(self._newest))]
        return True


def _parse(offer: str) -> tuple[str, int]:
    origin, dash, number = offer.rpartition("-")
    if dash and number.isascii() and number.isdigit() and len(number) < 16:
        return origin, int(number)
    return offer, 0


class EarlyCandidates:
    """Candidates whose offer or answer has not arrived yet, for the latest offers."""

    def __init__(self) -> None:
        self._waiting: dict[str, list[Candidate]] = {}

    def add(self, candidate: Candidate) -> None:
        """Store a candidate. A duplicate is dropped, and so is one above the limit."""
        if candidate.offer not in self._waiting and len(self._waiting) == _MAX_OFFERS:
            del self._waiting[next(iter(self._waiting))]
        waiting = self._waiting.setdefault(candidate.offer, [])
        if candidate not in waiting and len(waiting) < _MAX_CANDIDATES:
            waiting.append(candidate)

    def take(self, offer: str) -> list[Candidate]:
        return self._waiting.pop(offer, [])
