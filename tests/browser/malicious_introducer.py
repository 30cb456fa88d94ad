"""A malicious introducer: a proxy for a real one that changes and forges signals."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection, connect
from websockets.sync.server import ServerConnection, serve

Body = dict[str, Any]
Attack = Callable[[str, str, Body], Body]
"""Gets the sender, the receiver and the body of a signal. Returns the body to relay instead."""


def relay_unchanged(_sender: str, _to: str, body: Body) -> Body:
    """Behave like an honest introducer."""
    return body


class MaliciousIntroducer:
    """Listens on its own port, and has a connection to the real introducer for each member."""

    def __init__(self, url: str) -> None:
        self.attack: Attack = relay_unchanged
        self._real_url = url
        self._members: dict[str, ClientConnection] = {}
        self._sockets: list[ServerConnection] = []
        self._server = serve(self._serve, "127.0.0.1", 0)
        self._thread = threading.Thread(target=self._server.serve_forever)
        self._thread.start()

    @property
    def url(self) -> str:
        return f"ws://127.0.0.1:{self._server.socket.getsockname()[1]}/v1"

    def forge(self, sender: str, to: str, body: Body) -> None:
        """Send a signal that its sender has not sent."""
        self._members[sender].send(json.dumps({"type": "signal", "to": to, "body": body}))

    def send_to_all(self, text: str) -> None:
        """Send any frame to all members that are connected."""
        for socket in tuple(self._sockets):
            with suppress(ConnectionClosed):
                socket.send(text)

    def close(self) -> None:
        """Close all connections."""
        self._server.shutdown()
        self._thread.join()

    def _serve(self, member: ServerConnection) -> None:
        self._sockets.append(member)
        with connect(self._real_url) as real, suppress(ConnectionClosed):
            relay = threading.Thread(target=self._relay_to_member, args=(real, member))
            relay.start()
            try:
                for text in member:
                    assert isinstance(text, str)
                    self._relay_to_introducer(real, json.loads(text))
            finally:
                real.close()
                relay.join()

    def _relay_to_introducer(self, real: ClientConnection, frame: Body) -> None:
        if frame["type"] == "join":
            self._members[frame["member"]] = real
        elif frame["type"] == "signal":
            (sender,) = (name for name, socket in self._members.items() if socket is real)
            frame["body"] = self.attack(sender, frame["to"], frame["body"])
        real.send(json.dumps(frame))

    def _relay_to_member(self, real: ClientConnection, member: ServerConnection) -> None:
        with suppress(ConnectionClosed):
            for text in real:
                member.send(text)
        member.close()
