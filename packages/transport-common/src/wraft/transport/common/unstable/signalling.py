"""The JSON frames that an introducer sends to members: see docs/reference/introducer.md."""

import re
from typing import Annotated, Any

import msgspec

from wraft.transport.common.unstable.member_id import MemberId

PROTOCOL = 1
"""The version of the introducer's protocol."""

_Text = Annotated[str, msgspec.Meta(max_length=2048)]


_ICE_URL = re.compile(
    r"(stun|turn)s?:(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?(\?transport=(?:udp|tcp))?",
    re.ASCII | re.IGNORECASE,
)


def ice_url_kind(url: str) -> str | None:
    """Return "stun" or "turn", or None if the URL is malformed (RFC 7064 and RFC 7065)."""
    match = _ICE_URL.fullmatch(url)
    if match is None or not 0 < int(match[2] or "1") <= 65_535:
        return None
    kind, transport = match[1].lower(), match[3]
    return None if kind == "stun" and transport else kind


class IceServer(msgspec.Struct, frozen=True, omit_defaults=True):
    """A STUN or TURN server, with the fields of WebRTC's RTCIceServer."""

    urls: _Text | Annotated[list[_Text], msgspec.Meta(max_length=64)]
    username: _Text | None = None
    credential: _Text | None = None

    def is_relay(self) -> bool:
        """Whether it is a TURN server."""
        urls = [self.urls] if isinstance(self.urls, str) else self.urls
        return any(url.startswith("turn") for url in urls)


_IceServerList = Annotated[list[IceServer], msgspec.Meta(max_length=16)]


class Welcome(msgspec.Struct, frozen=True, tag_field="type", tag="welcome"):
    """This member has joined the room."""

    members: Annotated[list[MemberId], msgspec.Meta(max_length=1024)]
    """The others in the room."""
    ice_servers: _IceServerList = []


class NewIceServers(msgspec.Struct, frozen=True, tag_field="type", tag="ice_servers"):
    """The STUN and TURN servers for new connections. The credentials of the old ones expire."""

    ice_servers: _IceServerList


class Joined(msgspec.Struct, frozen=True, tag_field="type", tag="joined"):
    """Another member joined the room."""

    member: MemberId


class Left(msgspec.Struct, frozen=True, tag_field="type", tag="left"):
    """Another member left the room, because it `left`, was `lost` or was `replaced`."""

    member: MemberId
    reason: Annotated[str, msgspec.Meta(max_length=64)]


class RelayedSignal(msgspec.Struct, frozen=True, tag_field="type", tag="signal"):
    """A signal of another member."""

    sender: MemberId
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
