"""The frames that the introducer sends, and the socket that carries them.

docs/reference/introducer.md has the table.
"""

from collections.abc import Callable
from typing import Annotated, Any, Protocol

import msgspec

from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.member_id import MemberId
from wraft.transport.webrtc.ice import IceServer

PROTOCOL = 1
"""The version of the introducer's protocol."""

MAX_FRAME_LENGTH = 2**20 + 1024
"""Characters of a frame: the largest signal that an introducer can allow, with its sender. A
browser accepts frames of any size, and a member does nothing else while it reads one."""

_IceServerList = Annotated[list[IceServer], msgspec.Meta(max_length=16)]


class Welcome(msgspec.Struct, frozen=True, tag_field="type", tag="welcome"):
    """This member has joined the room."""

    members: Annotated[list[MemberId], msgspec.Meta(max_length=1024)]
    """The others in the room."""
    ice_servers: _IceServerList = []


class IceServers(msgspec.Struct, frozen=True, tag_field="type", tag="ice_servers"):
    """The STUN and TURN servers for new connections. The credentials of the old ones expire."""

    ice_servers: _IceServerList


class Joined(msgspec.Struct, frozen=True, tag_field="type", tag="joined"):
    """Another member joined the room."""

    member: MemberId


class Left(msgspec.Struct, frozen=True, tag_field="type", tag="left"):
    """Another member left the room, because it `left`, was `lost` or was `replaced`."""

    member: MemberId
    reason: str


class Signal(msgspec.Struct, frozen=True, tag_field="type", tag="signal"):
    """A signal of another member."""

    sender: MemberId
    body: Any


class Rejection(msgspec.Struct, frozen=True, tag_field="type", tag="refused"):
    """The introducer rejected a frame. If `fatal`, it closes the connection."""

    code: Annotated[str, msgspec.Meta(max_length=64)]
    message: Annotated[str, msgspec.Meta(max_length=1000)]
    fatal: bool


class Pong(msgspec.Struct, frozen=True, tag_field="type", tag="pong"):
    """The answer to a ping."""


ServerFrame = Welcome | IceServers | Joined | Left | Signal | Rejection | Pong

decode = JsonDecoder(ServerFrame).decode
"""Decode a text frame. Unknown fields are ignored: a newer introducer may send more."""


RETRY_SOON = frozenset(
    {"already_joined", "not_joined", "replaced", "slow_reader", "too_fast", "too_large"}
)
"""Rejections that concern only one connection. Anyone who knows the room can cause `replaced`."""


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
