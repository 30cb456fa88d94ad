"""The negotiation with one peer: makes a connection, and makes it again after a failure.

The rules for any two members:

- The member with the smaller id offers, so two offers never cross. The other one answers, and sends
  `Wanted` when it has no connection and no offer arrives.
- All signals of an attempt name its offer. A signal about an offer that is over is ignored, and a
  candidate that arrives early waits.
- A member that sends an offer or `Wanted` has no connection any more, for example after a reload.
  But the introducer could deliver such a signal much later. So a member that has a connection, or
  an attempt, first asks the peer whether it still has its end (`Check`), and only the answer `Gone`
  begins a new attempt. A link that stands meanwhile is not ended here: the answer may come from a
  clone of the peer. `peer_links.py` chooses when the new link stands, too.
- After a failure the next attempt follows by itself, with exponential backoff.
"""

from __future__ import annotations

import enum
from random import Random

import msgspec

from wraft.transport.common import LossReason, retry_delay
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


class Stage(enum.Enum):
    """How far the connection to the peer is."""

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

    __slots__ = (
        "_began_at",
        "_early",
        "_failures",
        "_ids",
        "_is_offerer",
        "_pending",
        "_pending_at",
        "_rng",
        "_seen",
        "_sent",
        "_settings",
        "deadline",
        "is_accepted",
        "is_needed",
        "offer",
        "peer",
        "present",
        "stage",
    )

    def __init__(
        self,
        peer: str,
        *,
        is_offerer: bool,
        ids: OfferIds,
        rng: Random,
        settings: NegotiationSettings,
    ) -> None:
        self.peer = peer
        self.present = False
        """The peer is in the room."""
        self.is_needed = True
        """The local member connects to this peer by itself."""
        self.is_accepted = True
        """It also does if only the peer needs the connection."""
        self.stage = Stage.IDLE
        self.offer = ""
        """The id of the offer that began the connection or the attempt."""
        self.deadline: float | None = None
        """When to call `tick`."""
        self._is_offerer = is_offerer
        self._ids = ids
        self._rng = rng
        self._settings = settings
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
            # It may be a clone that has all its links, to clones of the others, and asks for none.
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
            return [Ignored(self.peer, "an offer from the member with the larger id")]
        if not self.is_accepted or not self._seen.add(body.offer):
            return []
        if self.stage is Stage.IDLE:
            return self._accept(now, body)
        self._pending, self._pending_at = body, now
        return [SendBody(self.peer, Check(self.offer))]

    def on_answer(self, body: Answer) -> list[Action]:
        """Take the answer to the current offer."""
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
                Ignored(self.peer, "a request for an offer from the member with the smaller id")
            ]
        if self.stage is Stage.IDLE:
            # The next offer has its time, which no number of requests brings forward.
            if self.deadline is None and self.is_accepted:
                self.deadline = now + (self._backoff() if self._failures else 0.0)
            return []
        # An unanswered offer may only be slow. Replacing it would add to the load that delays it.
        is_young = now - self._began_at < self._settings.ignore_wanted_for
        if self.stage is Stage.OFFERING and (is_young or self._sent != self.offer):
            return []
        return [SendBody(self.peer, Check(self.offer))]

    def on_check(self, body: Check) -> list[Action]:
        """Tell the peer if its offer has no connection here."""
        if self.stage is not Stage.IDLE and self.offer == body.offer:
            return []
        return [SendBody(self.peer, Gone(body.offer))]

    def on_gone(self, now: float, body: Gone) -> list[Action]:
        """Connect anew: the peer has lost its end of the connection."""
        if self.stage is Stage.IDLE or self.offer != body.offer:
            return []
        is_young = now - self._began_at < self._settings.ignore_wanted_for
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
        """Send the connection's offer or answer."""
        if self.offer != offer or self.stage is Stage.IDLE:
            return []
        self._sent = offer
        body = Offer(offer, sdp) if self._is_offerer else Answer(offer, sdp)
        return [SendBody(self.peer, body)]

    def on_local_candidate(self, candidate: Candidate) -> list[Action]:
        """Send a candidate of the connection."""
        if self.offer != candidate.offer or self.stage is Stage.IDLE:
            return []
        return [SendBody(self.peer, candidate)]

    def on_connected(self, now: float, offer: str) -> None:
        """The link of this offer is connected."""
        if self.offer == offer and self.stage is not Stage.IDLE:
            self.stage = Stage.CONNECTED
            self._began_at = now
            self.deadline = None

    def go_back(self, now: float, offer: str) -> None:
        """Keep the link of an earlier offer, unless the next attempt has begun or was requested.

        If the peer has restarted, it asks again, or that link falls silent.
        """
        if self.stage is Stage.IDLE and self._pending is None:
            self._begin(now, Stage.CONNECTED, offer)
            self.deadline = None

    def on_lost(self, now: float, offer: str) -> None:
        """The connection of this offer ended."""
        if self.offer != offer or self.stage is Stage.IDLE:
            return
        if (
            self.stage is Stage.CONNECTED
            and now - self._began_at >= self._settings.reset_backoff_after
        ):
            self._failures = 0
        self._fail(now)

    # ------------------------------------------------------------------------------------ the clock

    def tick(self, now: float) -> list[Action]:
        """Do what is due: give up an attempt, or begin one."""
        if self.stage is not Stage.IDLE:
            detail = f"not connected after {self._settings.connect_timeout:g} seconds"
            dropped = self._drop(LossReason.TIMEOUT, detail)
            self._fail(now)
            return [dropped]
        pending, self._pending = self._pending, None
        if pending is not None and now - self._pending_at < self._settings.connect_timeout:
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
        self.deadline = now + self._settings.connect_timeout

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
        """When to act if nothing has failed: the offerer at once, the other one a little later."""
        return now if self._is_offerer else now + self._wanted_delay()

    def _wanted_delay(self) -> float:
        return self._settings.wanted_delay * self._rng.uniform(1.0, 1.5)

    def _backoff(self) -> float:
        settings = self._settings
        return retry_delay(self._rng, self._failures, settings.first_delay, settings.max_delay)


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


class Ignored(msgspec.Struct, frozen=True):
    """A signal of the peer was invalid, and was ignored."""

    peer: str
    reason: str


Action = MakeOffer | MakeAnswer | TakeAnswer | TakeCandidate | Drop | SendBody | Ignored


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
        """Make a new id."""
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
        """Remove and return the candidates of an offer."""
        return self._waiting.pop(offer, [])
