"""An `Introducer` without sockets, and the frames that clients send."""

import json
from collections.abc import Callable, Sequence
from typing import Any

from wraft.introducer import Limits
from wraft.introducer._connection import ClientSocket
from wraft.introducer._room_rules import Introducer
from wraft.transport.common.settings import IceServer

ROOM, OTHER_ROOM = "a" * 64, "b" * 64
ANN, BOB, CLEO = "a" * 16, "b" * 16, "c" * 16

SMALL = Limits(
    message_bytes=1024,
    room_members=2,
    connections=5,
    rate=2.0,
    burst=8,
    queue_frames=16,
    queue_bytes=32_768,
)

LEAVE = {"type": "leave"}


def join(member: str, room: str = ROOM, protocol: object = 1) -> dict[str, Any]:
    return {"type": "join", "protocol": protocol, "room": room, "member": member}


def signal(to: str, body: object) -> dict[str, Any]:
    return {"type": "signal", "to": to, "body": body}


def joined(member: str) -> dict[str, str]:
    return {"type": "joined", "member": member}


def left(member: str, reason: str) -> dict[str, str]:
    return {"type": "left", "member": member, "reason": reason}


class SimulatedServer:
    """Calls an `Introducer` as the server does. The test sets the clock `now`."""

    def __init__(
        self,
        limits: Limits | None = None,
        ice_servers: Callable[[str], Sequence[IceServer]] = lambda _: (),
    ) -> None:
        self.now = 1000.0
        self.introducer = Introducer(limits or Limits(), ice_servers)
        self.ready: tuple[ClientSocket, ...] = ()
        """The result of the latest call."""

    def connect(self, address: str | None = None) -> ClientSocket:
        connection, self.ready = self.introducer.on_opened(self.now, address)
        return connection

    def send(self, connection: ClientSocket, frame: dict[str, Any] | str | bytes) -> None:
        """Let a client send a frame."""
        data = json.dumps(frame) if isinstance(frame, dict) else frame
        self.ready = self.introducer.on_frame(connection, data, self.now)

    def join(self, member: str, room: str = ROOM, address: str | None = None) -> ClientSocket:
        """Return the connection of a member that has joined and received its welcome."""
        connection = self.connect(address)
        self.send(connection, join(member, room))
        assert receive(connection)[0]["type"] == "welcome"
        return connection


def receive(connection: ClientSocket) -> list[dict[str, Any]]:
    """Return all frames that wait for a client."""
    frames = []
    while (frame := connection.take()) is not None:
        frames.append(json.loads(frame))
    return frames


def refusal(connection: ClientSocket) -> tuple[str, int | None]:
    """Return the code and the close code of the refusal that is the last frame of a client."""
    last = receive(connection)[-1]
    assert last["type"] == "refused"
    assert last["fatal"] == (connection.closing is not None)
    if connection.closing is None:
        return last["code"], None
    assert connection.closing.reason == last["code"]
    return last["code"], connection.closing.code
