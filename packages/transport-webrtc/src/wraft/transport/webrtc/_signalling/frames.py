"""The socket that carries the frames of an introducer."""

from collections.abc import Callable
from typing import Protocol

MAX_FRAME_LENGTH = 2**20 + 1024
"""Characters of a frame: the largest signal that an introducer can allow, with its sender. A
browser accepts frames of any size, and a member does nothing else while it reads one."""

# --------------------------------------------------------------------------------------- the socket


class SocketOwner(Protocol):
    """Receives the events of a socket."""

    def on_opened(self) -> None:
        """The socket can send."""

    def on_received(self, text: str) -> None:
        """Take a frame of the introducer."""

    def on_closed(self) -> None:
        """The socket closed, or could not be opened. It reports nothing any more."""


class Socket(Protocol):
    """A connection that opens in the background and reports to its owner. No method raises.

    Every implementation carries the frames of docs/reference/introducer.md as text, so a member
    treats introducers and brokers alike.
    """

    def send(self, text: str) -> None:
        """Send a frame, after those before it. It is lost if the socket is not open."""

    def close(self) -> None:
        """Flush, close, and stop reporting events. Idempotent."""


OpenSocket = Callable[[str, SocketOwner], Socket]
"""Opens a socket at an address. It reports to its owner only after this has returned."""
