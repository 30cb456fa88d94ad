"""A part of a member that serves clients: it sends back what they send."""

from __future__ import annotations

from wraft.node.control.local_link import LocalLink


class Echo:
    """Serves one client."""

    def __init__(self, link: LocalLink) -> None:
        self._link = link

    def on_message(self, message: bytes) -> None:
        if message == b"close":
            self._link.close("")
        else:
            assert self._link.send(message)

    def on_closed(self) -> None:
        assert not self._link.send(b"late")
