"""The JSON frames that an introducer sends to members: see docs/reference/introducer.md."""

from typing import Annotated, Any

import msgspec

from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.node_id import CheckedNodeId
from wraft.transport.common.settings import IceServer

PROTOCOL = 1
"""The version of the introducer's protocol."""

_IceServerList = Annotated[list[IceServer], msgspec.Meta(max_length=16)]


class Welcome(msgspec.Struct, frozen=True, tag_field="type", tag="welcome"):
    """This member has joined the room."""

    members: Annotated[list[CheckedNodeId], msgspec.Meta(max_length=1024)]
    """The others in the room."""
    ice_servers: _IceServerList = []


class NewIceServers(msgspec.Struct, frozen=True, tag_field="type", tag="ice_servers"):
    """The STUN and TURN servers for new connections. The credentials of the old ones expire."""

    ice_servers: _IceServerList


class Joined(msgspec.Struct, frozen=True, tag_field="type", tag="joined"):
    """Another member joined the room."""

    member: CheckedNodeId


class Left(msgspec.Struct, frozen=True, tag_field="type", tag="left"):
    """Another member left the room, because it `left`, was `lost` or was `replaced`."""

    member: CheckedNodeId
    reason: Annotated[str, msgspec.Meta(max_length=64)]


class RelayedSignal(msgspec.Struct, frozen=True, tag_field="type", tag="signal"):
    """A signal of another member."""

    sender: CheckedNodeId
    body: Any
    """The introducer passes it on as `msgspec.Raw`, without decoding it."""


class Rejection(msgspec.Struct, frozen=True, tag_field="type", tag="refused"):
    """The introducer rejected a frame. If `fatal`, it closes the connection."""

    code: Annotated[str, msgspec.Meta(max_length=64)]
    message: Annotated[str, msgspec.Meta(max_length=1000)]
    fatal: bool


class Pong(msgspec.Struct, frozen=True, tag_field="type", tag="pong"):
    """The answer to a ping."""


ServerFrame = Welcome | NewIceServers | Joined | Left | RelayedSignal | Rejection | Pong


decode = JsonDecoder(ServerFrame).decode
"""Decode a text frame. Unknown fields are ignored: a newer introducer may send more."""

RETRY_SOON = frozenset(
    {"already_joined", "not_joined", "replaced", "slow_reader", "too_fast", "too_large"}
)
"""Rejections that concern only one connection. Anyone who knows the room can cause `replaced`."""
