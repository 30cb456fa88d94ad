"""Tells the user which step of connecting to other devices fails, and reports transport events.

A device finds the others through the introducer, which pages call "the meeting server", and
connects to them directly or through a relay.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

from wraft.core import is_keeper
from wraft.transport.common import (
    ConnectionFailed,
    LossReason,
    PeerConnected,
)
from wraft.transport.webrtc import IntroducerRejected, NotAuthenticated, PeerLeft, TransportEvent

_NO_PATH: Final = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})

OFFLINE: Final = "You are offline."
"""Short, because it stays above the app, and on a phone there is little space."""

UNREACHABLE: Final = (
    "Another device has opened this link, but does not answer. It may be asleep: show this page "
    "there. Or a network blocks the connection: put both devices on the same Wi-Fi."
)
"""From here, a frozen page and a blocked connection look the same."""

INCOMPATIBLE: Final = (
    "Another device shows another version of this page, and the two do not understand each other. "
    "Reload the older one. Nothing is lost."
)
"""Rare: different builds work together as long as they speak the same versions of the protocols."""


OLD_COPY: Final = (
    "The copy on the server does not match this device's. Perhaps it was restored from a backup. "
    "Check that the newest changes of the others are here."
)


class ConnectionFailures:
    """Tracks the devices that are present but unreachable."""

    def __init__(self) -> None:
        self._unreachable: set[str] = set()

    def on_event(self, event: TransportEvent) -> None:
        if isinstance(event, ConnectionFailed) and event.reason in _NO_PATH:
            self._unreachable.add(event.peer)
        elif isinstance(event, PeerConnected | PeerLeft):
            self._unreachable.discard(event.peer)

    def on_connected(self, peers: Iterable[str]) -> None:
        """Forget the failures of devices that are connected in another way, through a keeper."""
        self._unreachable.difference_update(peers)

    def describe(self, introducer: str, reason: str | None, *, offline: bool = False) -> str:
        """Say what fails and what to do; "" if nothing does.

        :param introducer: a `wraft.transport.webrtc.IntroducerState`
        :param reason: the introducer's reason for rejecting this device, if it did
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
                "internet connection. This page retries automatically."
            )
        return UNREACHABLE if self._unreachable else ""


def no_webrtc_notice(noun: str, *, is_sender: bool) -> str:
    """Say what a browser without WebRTC can do on a site that has no keeper to relay for it.

    :param is_sender: this device has the data and needs no other one
    """
    if is_sender:
        advice = f"To share this {noun}, save it as a file and open that in another browser."
    else:
        advice = "Open the link in another browser."
    return f"This browser cannot connect to other devices directly (it has no WebRTC). {advice}"


def event_notice(event: TransportEvent) -> str:
    """The notice for an event of the transport; "" if the user need not know of it."""
    if isinstance(event, NotAuthenticated):
        return (
            "A message was ignored, because its sender did not prove that it has this link. "
            "Nothing is lost. If another device shows an older version of this page, reload it "
            "there. Otherwise somebody changes messages on the way."
        )
    if isinstance(event, ConnectionFailed) and event.reason is LossReason.INCOMPATIBLE:
        return INCOMPATIBLE
    if isinstance(event, IntroducerRejected) and event.code == "replaced":
        return (
            "The meeting server has seen this device twice. If a copy of this browser profile, or "
            "of this machine, runs in another place, close it. Use only one copy."
        )
    return ""


class VersionNotices:
    """Reports each peer whose Raft messages this version does not understand, once."""

    def __init__(self) -> None:
        self._shown: dict[str, str] = {}

    def update(self, incompatible: Mapping[str, str]) -> list[str]:
        """The notices that are new in `Status.incompatible`."""
        before, self._shown = self._shown, dict(incompatible)
        return [
            OLD_COPY if is_keeper(peer) else INCOMPATIBLE
            for peer, message in incompatible.items()
            if before.get(peer) != message
        ]
