"""The ids of offers, and the candidates that arrive before their offer or answer.

An offer's id is `<origin>-<number>`. The origin is random and new at every start of a member; the
number counts the member's offers. So a receiver can tell a late offer from a new one.
"""

from random import Random

from wraft.transport.webrtc.signalling.signal_bodies import Candidate

_MAX_ORIGINS = 16
_MAX_OFFERS = 4
_MAX_CANDIDATES = 64


class OfferIds:
    """Makes the ids of this member's offers."""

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
