"""A member's transports, and which step of connecting to other devices fails.

A device finds the others through the introducer, which pages call "the meeting server", and
connects to them directly or through a relay.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

from wraft.core import is_keeper
from wraft.transport.common import (
    ConnectionFailed,
    LossReason,
    PeerConnected,
)
from wraft.transport.webrtc import IntroducerRejected, NotAuthenticated, PeerLeft, TransportEvent
from wraft.web._shell.page.urls import introducer_urls

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.webrtc.browser import BrowserTransport
    from wraft.web._shell.document import Document

_NO_PATH: Final = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})

_NO_WEBRTC: Final = "This browser cannot connect to other devices directly (it has no WebRTC)."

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

_CLONED: Final = (
    "The meeting server has seen this device twice. If a copy of this browser profile, or "
    "of this machine, runs in another place, close it. Use only one copy."
)
_CLONE_DISPLACEMENTS: Final = 3
"""Displacements at one introducer before the user is warned. A clone causes one every few seconds.
A tab that thaws may cause a single one, before it learns that this tab has taken over."""


class Network:
    """The transports for one cluster key. `MemberRunner` describes the arguments."""

    def __init__(
        self,
        document: Document,
        key: str,
        connect: Callable[..., BrowserTransport],
        connect_keepers: Callable[..., KeeperTransport],
    ) -> None:
        self._document = document
        self._connect_keepers = connect_keepers
        self._failures = ConnectionFailures()
        self._displacements = Counter[str]()
        urls = introducer_urls(document.settings.introducer, document.address)
        self.direct = connect(urls, key, on_event=self._on_event)
        self.keepers: KeeperTransport | None = None
        if document.settings.keepers:  # For a devices-only cluster, they only relay.
            self.keepers = self.keepers_of(key, on_event=lambda _: document.redraw())

    def keepers_of(self, key: str, **options: object) -> KeeperTransport:
        """Create a transport to the site's keepers for any cluster key."""
        urls = introducer_urls(self._document.settings.keepers, self._document.address)
        return self._connect_keepers(key, urls, **options)

    def introducer_state(self) -> str:
        """Without WebRTC, devices meet at the keepers instead."""
        if self._document.has_webrtc() or self.keepers is None:
            return str(self.direct.introducer_state)
        if any(one.connected for one in self.keepers.keepers):
            return "joined"
        return "lost" if any(one.error for one in self.keepers.keepers) else "connecting"

    def error(self, status: Status) -> str:
        """Say why other devices cannot connect; "" if nothing fails."""
        document = self._document
        if not document.has_webrtc() and self.keepers is None:
            noun, advice = document.settings.noun, "Open the link in another browser."
            if status.leader == status.node_id:  # It has the data, and needs no other device.
                advice = (
                    f"To share this {noun}, save it as a file and open that in another browser."
                )
            return f"{_NO_WEBRTC} {advice}"
        self._failures.on_connected(status.connected)
        introducer, offline = self.introducer_state(), document.is_offline()
        return self._failures.describe(introducer, self.direct.error, offline=offline)

    def _on_event(self, event: TransportEvent) -> None:
        self._failures.on_event(event)
        if warning := event_notice(event):
            self._document.messages.show(warning)
        elif isinstance(event, IntroducerRejected) and event.code == "replaced":
            self._displacements[event.address] += 1
            if self._displacements[event.address] >= _CLONE_DISPLACEMENTS:
                self._document.messages.show(_CLONED)
        self._document.redraw()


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
    return ""


def incompatible_notices(before: Status | None, status: Status) -> list[str]:
    """Report each peer whose Raft messages this version does not understand, once."""
    return [
        OLD_COPY if is_keeper(peer) else INCOMPATIBLE
        for peer, message in status.peers.incompatible.items()
        if before is None or before.peers.incompatible.get(peer) != message
    ]
