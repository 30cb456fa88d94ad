"""Drops or delays what a member sends to some of its peers.

It works below the link, so it also affects pings and handshakes, and no side is notified.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

MAX_DELAYED = 5000
"""The number of delayed frames. Further ones are lost."""


class Blocked(msgspec.Struct, frozen=True):
    """Ids of peers that receive nothing. Delayed frames are sent when the fault ends."""

    dropped: frozenset[str] = frozenset()
    delayed: frozenset[str] = frozenset()


NOTHING_BLOCKED = Blocked()


def to_json(blocked: Blocked) -> str:
    """Encode the argument of `LinkFaults.block_json`."""
    return msgspec.json.encode(blocked).decode()


class LinkFaults:
    """Filters the frames that all connections of the class `connection` send."""

    def __init__(self, connection: Any) -> None:
        self._blocked = NOTHING_BLOCKED
        self._delayed: list[tuple[str, Callable[[], object]]] = []
        transmit = connection.transmit

        def filtered(one: Any, frame: bytes) -> bool:
            blocked = self._blocked
            if blocked.dropped or blocked.delayed:
                peer = one._session.peer
                if peer in blocked.dropped:
                    return True
                if peer in blocked.delayed:
                    self._delay(peer, lambda: transmit(one, frame))
                    return True
            sent: bool = transmit(one, frame)
            return sent

        connection.transmit = filtered

    def block(self, blocked: Blocked) -> None:
        """Replace the blocked peers, and send the delayed frames of those that are not any more."""
        self._blocked = blocked
        delayed, self._delayed = self._delayed, []
        for peer, send in delayed:
            if peer in blocked.delayed:
                self._delayed.append((peer, send))
            else:
                send()

    def block_json(self, blocked: str) -> None:
        """Do the same with JSON, for callers in JavaScript."""
        self.block(msgspec.json.decode(blocked, type=Blocked))

    def _delay(self, peer: str, send: Callable[[], object]) -> None:
        if len(self._delayed) < MAX_DELAYED:
            self._delayed.append((peer, send))
