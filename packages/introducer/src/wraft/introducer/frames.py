"""The frames of the protocol, version 1, and their JSON.

docs/reference/introducer.md has the tables.
`decode` checks a frame by itself. `room_rules.py` decides which frame may come when.
"""

import re
from typing import Literal

import msgspec
from msgspec import Raw, Struct

from wraft.introducer.ice_servers import IceServer
from wraft.introducer.refusals import Code, RefusalError
from wraft.transport.common.decoding import Count, JsonDecoder, is_too_deep

PROTOCOL = 1
"""The version of the protocol."""
MAX_BODY_DEPTH = 16
"""How deep objects and arrays may be nested in a signal. Otherwise a member could send another one
a signal that exceeds the recursion limit of its JSON parser."""

ROOM_PATTERN = re.compile(r"[0-9a-f]{64}")
MEMBER_PATTERN = re.compile(r"[0-9a-f]{16}|[a-z0-9][a-z0-9-]{0,31}-[0-9a-f]{8}")


class Join(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="join"):
    """The first frame of a client: joins a room as a member."""

    protocol: Count
    room: str
    member: str


class Signal(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="signal"):
    """Sends a signal to another member of the room."""

    to: str
    body: Raw


class Leave(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="leave"):
    """The last frame of a client: leaves the room."""


ClientFrame = Join | Signal | Leave


class WelcomeLimits(Struct, frozen=True):
    """The limits that concern clients; see `Limits`."""

    message_bytes: int
    room_members: int
    rate: float
    burst: int


class Welcome(Struct, frozen=True, tag_field="type", tag="welcome"):
    """The answer to `Join`."""

    protocol: int
    member: str
    members: tuple[str, ...]
    """The others in the room."""
    limits: WelcomeLimits
    ice_servers: tuple[IceServer, ...]


class NewIceServers(Struct, frozen=True, tag_field="type", tag="ice_servers"):
    """Replaces the ICE servers of the welcome, because their credentials expire soon."""

    ice_servers: tuple[IceServer, ...]


class Joined(Struct, frozen=True, tag_field="type", tag="joined"):
    """Another member joined the room."""

    member: str


LeftReason = Literal["left", "lost", "replaced"]
"""The member sent `Leave`, its connection ended, or it joined again on a newer connection."""


class Left(Struct, frozen=True, tag_field="type", tag="left"):
    """Another member left the room."""

    member: str
    reason: LeftReason


class RelayedSignal(Struct, frozen=True, tag_field="type", tag="signal"):
    """A signal of another member. The body has the same bytes as in `Signal`."""

    sender: str
    body: Raw


class Refused(Struct, frozen=True, tag_field="type", tag="refused", omit_defaults=True):
    """The introducer refused a frame or the connection."""

    code: Code
    message: str
    fatal: bool
    """This is the last frame: the introducer closes the connection."""


ServerFrame = Welcome | NewIceServers | Joined | Left | RelayedSignal | Refused


class _Version(Struct, tag_field="type", tag="join"):
    """The field that a join has in every version of the protocol."""

    protocol: int


_client_decoder = JsonDecoder(ClientFrame)
_version_decoder = JsonDecoder(_Version)
_encoder = msgspec.json.Encoder()


def encode(frame: ServerFrame) -> bytes:
    """Return the UTF-8 bytes of a text frame."""
    return _encoder.encode(frame)


def decode(data: bytes) -> ClientFrame:
    """Decode and check a client's text frame: valid UTF-8.

    The body of a signal is valid JSON, but its numbers can be out of the range of a parser.

    :raises RefusalError: `bad_frame`, `bad_protocol`, `bad_room` or `bad_member`
    """
    try:
        frame: ClientFrame = _client_decoder.decode(data)
        if isinstance(frame, Signal):
            _check_body(bytes(frame.body))
    except msgspec.DecodeError as error:
        _check_version(data)
        raise _bad_frame(str(error)) from None
    if isinstance(frame, Join):
        _check_join(frame)
    elif isinstance(frame, Signal):
        _check_member(frame.to)
    return frame


def _check_join(frame: Join) -> None:
    if frame.protocol != PROTOCOL:
        raise _bad_protocol()
    if ROOM_PATTERN.fullmatch(frame.room) is None:
        raise RefusalError(
            Code.BAD_ROOM,
            "The room must have 64 lower-case hexadecimal digits: a hash of the cluster key.",
        )
    _check_member(frame.member)


def _check_member(member: str) -> None:
    if MEMBER_PATTERN.fullmatch(member) is None:
        raise RefusalError(
            Code.BAD_MEMBER,
            "A member id must have 16 lower-case hexadecimal digits, or a name, '-' and 8 of them.",
        )


def _check_body(body: bytes) -> None:
    """Check that a body is an object, and not nested too deep. Decoding it would take longer."""
    if not body.lstrip().startswith(b"{"):
        raise _bad_frame("the body must be an object")
    if is_too_deep(body, MAX_BODY_DEPTH):
        raise _bad_frame(f"the body has more than {MAX_BODY_DEPTH} levels")


def _check_version(data: bytes) -> None:
    """Refuse a join of another version as such, even if its other fields are unknown here."""
    try:
        version = _version_decoder.decode(data)
    except msgspec.DecodeError:
        return
    if version.protocol != PROTOCOL:
        raise _bad_protocol()


def _bad_protocol() -> RefusalError:
    return RefusalError(
        Code.BAD_PROTOCOL,
        f"The introducer speaks version {PROTOCOL} of the protocol, and this device another one."
        " Reload the page, or use an introducer of the same version.",
    )


def _bad_frame(problem: str) -> RefusalError:
    # The text of msgspec can quote a name from the frame, of any length.
    return RefusalError(Code.BAD_FRAME, f"The frame is invalid: {problem[:120]}.")
