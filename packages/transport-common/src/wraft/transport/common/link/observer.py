"""The interface through which links carry introductions.

`wraft.transport.webrtc` finds members through its own links, and through those of other transports.
"""

from typing import Protocol, runtime_checkable

from wraft.transport.common.link.link import Link


@runtime_checkable
class LinkObserver(Protocol):
    """Learns of all links that are connected, and takes what peers say about other members."""

    def on_linked(self, link: Link) -> None:
        """The link is connected."""

    def on_unlinked(self, link: Link) -> None:
        """The link has ended."""

    def on_introduction(self, link: Link, text: bytes) -> None:
        """Take what `Link.introduce` has sent at the other end."""
