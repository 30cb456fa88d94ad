"""A connection to an introducer, as its user sees it.

Whatever it is made of, it carries the frames of docs/reference/introducer.md as texts. So a member
uses a WebSocket and every other way to its peers alike.
"""

from typing import Protocol


class SocketOwner(Protocol):
    """Learns what happens to a socket."""

    def on_opened(self) -> None:
        """The socket can send."""

    def on_received(self, text: str) -> None:
        """Take a frame of the introducer."""

    def on_closed(self) -> None:
        """The socket closed, or could not be opened. It reports nothing any more."""


class Socket(Protocol):
    """A connection that opens by itself, and reports to its owner. No method raises."""

    def send(self, text: str) -> None:
        """Send a frame, after those before it. It is lost if the socket is not open."""

    def close(self) -> None:
        """Close after everything that was sent, and report nothing any more. Idempotent."""
