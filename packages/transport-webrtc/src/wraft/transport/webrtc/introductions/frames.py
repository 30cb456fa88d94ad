"""What linked members say about others; docs/reference/webrtc.md has the table."""

from typing import Annotated, Any

import msgspec

from wraft.transport.webrtc.signalling.introducer_frames import IceServer, MemberId

MAX_MEMBERS = 256
"""Members in a frame: twice as many as an introducer allows in a room by default."""
_Members = Annotated[tuple[MemberId, ...], msgspec.Meta(max_length=MAX_MEMBERS)]


class Find(msgspec.Struct, frozen=True, tag_field="type", tag="find", omit_defaults=True):
    """Asks to which other members the receiver is linked."""

    members: _Members = ()
    """Only these. Empty: all that no introducer known to the receiver can introduce."""


class Found(msgspec.Struct, frozen=True, tag_field="type", tag="found", omit_defaults=True):
    """The answer to `Find`. Nobody answers if it is linked to none of them."""

    members: _Members
    ice_servers: Annotated[tuple[IceServer, ...], msgspec.Meta(max_length=16)] = ()
    """For a member that learns of none from an introducer."""


class Signal(msgspec.Struct, frozen=True, tag_field="type", tag="signal"):
    """Asks to pass a signal on."""

    to: MemberId
    body: msgspec.Raw


class Relayed(msgspec.Struct, frozen=True, tag_field="type", tag="relayed"):
    """A signal that is passed on. The receiver is its destination, and keeps it."""

    sender: MemberId
    body: Any


class Absent(msgspec.Struct, frozen=True, tag_field="type", tag="absent"):
    """The answer to a `Signal` to a member to which the receiver is not linked."""

    member: MemberId


Frame = Find | Found | Signal | Relayed | Absent

encode = msgspec.json.Encoder().encode
decode = msgspec.json.Decoder(Frame).decode
"""Decode a frame. Unknown fields are ignored: a newer member may send more."""
