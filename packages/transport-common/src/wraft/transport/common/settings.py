"""What a user configures a transport with: STUN and TURN servers, limits and timeouts."""

import math
import re
from typing import Annotated

import msgspec

from wraft.transport.common.redaction import safe_repr

Text = Annotated[str, msgspec.Meta(max_length=2048)]
_ICE_URL = re.compile(
    r"(stun|turn)s?:(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::(\d{1,5}))?(\?transport=(?:udp|tcp))?",
    re.ASCII | re.IGNORECASE,
)


def ice_url_kind(url: str) -> str | None:
    """Return "stun" or "turn", or None if the URL is malformed (RFC 7064 and RFC 7065)."""
    match = _ICE_URL.fullmatch(url)
    if match is None or not 0 < int(match[2] or "1") <= 65_535:
        return None
    kind = match[1].lower()
    transport = match[3]
    return None if kind == "stun" and transport else kind


class IceServer(msgspec.Struct, frozen=True, omit_defaults=True):
    """A STUN or TURN server, with the fields of WebRTC's RTCIceServer."""

    urls: Text | Annotated[list[Text], msgspec.Meta(max_length=64)]
    username: Text | None = None
    credential: Text | None = None

    def is_relay(self) -> bool:
        """Whether it is a TURN server."""
        urls = [self.urls] if isinstance(self.urls, str) else self.urls
        return any(url.startswith("turn") for url in urls)


class ConnectionSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The limits and timeouts of a connection, in bytes and seconds.

    :raises ValueError: a value is out of range or has the wrong type.
    """

    max_payload: int = 4 * 2**20
    """The largest message that this member sends or accepts."""
    send_limit: int = 2**20
    """`send` returns False while more than this is buffered."""
    overtake_after: float = 0.2
    """How long a small message waits for large ones before it overtakes them. It may be 0."""
    ping_interval: float = 1.0
    """How often connections are checked. A peer that was silent for a whole interval is pinged."""
    dead_after: float = 6.0
    """A peer is considered dead after this much silence, and at least two unanswered pings."""

    def __post_init__(self) -> None:
        for name, value in msgspec.structs.asdict(self).items():
            is_bytes = name in {"max_payload", "send_limit"}
            may_be_zero = name == "overtake_after"
            is_number = type(value) is int or (isinstance(value, float) and not is_bytes)
            if not (is_number and (0 < value < math.inf or (may_be_zero and value == 0))):
                kind = "whole" if is_bytes else "finite"
                least = "0 or more" if may_be_zero else "above 0"
                raise ValueError(
                    f"{name} is {safe_repr(value)}, but must be a {kind} number {least}"
                )
