"""Tells the user which part of the way to the other devices fails.

A device finds the others through the introducer, which the texts call "the meeting server", and
connects to them directly, or through a relay.
"""

from __future__ import annotations

from typing import Final

from wraft.transport.common.events import ConnectionFailed, LossReason, PeerConnected
from wraft.transport.webrtc.events import NotAuthenticated, PeerLeft, TransportEvent

_NO_PATH: Final = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})

OFFLINE: Final = "You are offline."
"""Short, because it stays above the app, and on a phone there is little space."""

UNREACHABLE: Final = (
    "Another device is here, but a network between you blocks the connection. Try another network, "
    "such as a phone's hotspot. The owner of this site can set up a relay (a TURN server)."
)


class ConnectionProblems:
    """Knows the devices that are here and cannot be reached."""

    def __init__(self) -> None:
        self._unreachable: set[str] = set()

    def on_event(self, event: TransportEvent) -> None:
        """Take an event of the transport."""
        if isinstance(event, ConnectionFailed) and event.reason in _NO_PATH:
            self._unreachable.add(event.peer)
        elif isinstance(event, PeerConnected | PeerLeft):
            self._unreachable.discard(event.peer)

    def describe(self, introducer: str, reason: str | None, *, offline: bool = False) -> str:
        """Say what fails and what to do; "" if nothing does.

        :param introducer: a `wraft.transport.webrtc.events.IntroducerState`
        :param reason: what the introducer says if it refuses this device
        :param offline: the browser knows that it has no network
        """
        if introducer == "refused":
            why = (reason or "it gives no reason").rstrip(".")
            return f"The meeting server, which connects the devices, refuses this one: {why}."
        if introducer == "lost" and offline:
            return OFFLINE
        if introducer == "lost":
            return (
                "The meeting server, which connects the devices, cannot be reached. Check your "
                "internet connection. This page tries again by itself."
            )
        return UNREACHABLE if self._unreachable else ""


def authentication_notice(event: TransportEvent) -> str:
    """The notice for a message that was not authenticated; "" for other events."""
    if isinstance(event, NotAuthenticated):
        return (
            "A message was ignored, because its sender did not prove that it has this link. "
            "Nothing is lost. If another device shows an older version of this page, reload it "
            "there. Otherwise somebody changes messages on the way."
        )
    return ""
