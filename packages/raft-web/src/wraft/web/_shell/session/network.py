"""A member's transports, and their failures."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from wraft.transport.webrtc import IntroducerRejected, TransportEvent
from wraft.web._i18n import _
from wraft.web._shell.page.urls import introducer_urls
from wraft.web._shell.ui.connection import (
    CLONED,
    ConnectionFailures,
    event_notice,
    no_webrtc_notice,
)

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.transport.keeper import KeeperTransport
    from wraft.transport.webrtc.browser import BrowserTransport
    from wraft.web._shell.ui.document import Document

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
        if any(keeper.connected for keeper in self.keepers.keepers):
            return "joined"
        return "lost" if any(keeper.error for keeper in self.keepers.keepers) else "connecting"

    def error(self, status: Status) -> str:
        """Say why other devices cannot connect; "" if nothing fails."""
        document = self._document
        if not document.has_webrtc() and self.keepers is None:
            return no_webrtc_notice(status, document.settings.noun)
        self._failures.keep_only(self.direct.stats().keys() - status.connected)
        introducer = self.introducer_state()
        offline = document.is_offline()
        return self._failures.describe(introducer, self.direct.error, offline=offline)

    def has_silent_peer(self) -> bool:
        """Whether the latest `error` says only that a device does not answer."""
        return self._failures.has_silent_peer(self.introducer_state())

    def _on_event(self, event: TransportEvent) -> None:
        self._failures.on_event(event)
        if warning := event_notice(event):
            self._document.messages.show(warning)
        elif isinstance(event, IntroducerRejected) and event.code == "replaced":
            self._displacements[event.address] += 1
            if self._displacements[event.address] >= _CLONE_DISPLACEMENTS:
                self._document.messages.show(_(CLONED))
        self._document.redraw()
