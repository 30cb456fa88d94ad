"""Decides when a member asks its peers about others, and which peers."""

from collections.abc import Collection, Iterable
from random import Random

from wraft.transport.webrtc.introductions.frames import MAX_MEMBERS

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
