"""Shrinks the SDP of a data channel to a fifth: to what differs from one connection to the next.

All the rest of such an SDP is the same in every browser, so it is written again when it is needed.
"""

import re
from collections.abc import Iterable
from ipaddress import ip_address
from typing import Annotated, Final
from uuid import UUID

import msgspec

_MAX_CANDIDATES: Final = 6
"""A machine with more addresses has most of them for itself, such as those of its containers."""
_MDNS: Final = ".local"
"""The end of a name behind which a browser hides a local address. Before it stands a UUID."""
_LINE: Final = re.compile(r"candidate:\S+ 1 udp \d+ (\S+) (\d+) typ (\w+)", re.IGNORECASE)
_TYPES: Final = ("host", "srflx", "relay")
_PREFERENCES: Final = (126, 100, 0)
"""Of the types above: RFC 8445, section 5.1.2.2."""
_SDP: Final = """\
v=0
o=- 1 1 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0
m=application 9 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 0.0.0.0
a=ice-ufrag:{ufrag}
a=ice-pwd:{password}
a=ice-options:trickle
a=fingerprint:sha-256 {fingerprint}
a=setup:{setup}
a=mid:0
a=sctp-port:5000
a=max-message-size:262144
"""


class Address(msgspec.Struct, frozen=True, array_like=True):
    """An ICE candidate: an address at which a peer may be reachable."""

    # The place in `_TYPES`; 3 is a host with an mDNS name.
    type: Annotated[int, msgspec.Meta(ge=0, le=3)]
    address: bytes  # of IP version 4 or 6, or the UUID of the name
    port: Annotated[int, msgspec.Meta(ge=0, le=65_535)]


class DataChannelDescription(msgspec.Struct, frozen=True, array_like=True):
    """What the SDP of a data channel says beyond what they all say."""

    ufrag: str
    password: str
    fingerprint: bytes
    addresses: list[Address]


def shrink(sdp: str, candidates: Iterable[str] = ()) -> DataChannelDescription:
    """Take from an SDP what its receiver needs.

    :param candidates: those that were found after the SDP was made, as in `RTCIceCandidate`
    :raises ValueError: it does not describe a data channel.
    """
    lines = [line.removeprefix("a=") for line in (*sdp.splitlines(), *candidates)]
    addresses = dict.fromkeys(address for line in lines if (address := _read(line)) is not None)
    return DataChannelDescription(
        _value(lines, "ice-ufrag:"),
        _value(lines, "ice-pwd:"),
        bytes.fromhex(_value(lines, "fingerprint:sha-256 ").replace(":", "")),
        list(addresses)[:_MAX_CANDIDATES],
    )


def expand(description: DataChannelDescription, *, is_offer: bool) -> str:
    """Write the SDP of an offer or an answer.

    :raises ValueError: an address is malformed.
    """
    sdp = _SDP.format(
        ufrag=description.ufrag,
        password=description.password,
        fingerprint=description.fingerprint.hex(":").upper(),
        setup="actpass" if is_offer else "active",
    )
    lines = [_write(number, one) for number, one in enumerate(description.addresses)]
    return "".join(f"{line}\r\n" for line in (*sdp.splitlines(), *lines))


def _value(lines: Iterable[str], name: str) -> str:
    for line in lines:
        if line.startswith(name):
            return line.removeprefix(name)
    raise ValueError(f"the SDP has no {name.partition(':')[0]}")


def _read(line: str) -> Address | None:
    """Read a candidate; None if the line is no candidate for UDP, or has an unknown name."""
    match = _LINE.match(line)
    if match is None or match[3] not in _TYPES:
        return None
    name, port, kind = match[1], int(match[2]), _TYPES.index(match[3])
    try:
        if name.endswith(_MDNS):
            return Address(len(_TYPES), UUID(name.removesuffix(_MDNS)).bytes, port)
        return Address(kind, ip_address(name).packed, port)
    except ValueError:
        return None


def _write(number: int, one: Address) -> str:
    is_mdns = one.type == len(_TYPES)
    name = f"{UUID(bytes=one.address)}{_MDNS}" if is_mdns else str(ip_address(one.address))
    kind = 0 if is_mdns else one.type
    priority = (_PREFERENCES[kind] << 24) + ((65_535 - number) << 8) + 255
    related = " raddr 0.0.0.0 rport 0" if kind else ""
    return (
        f"a=candidate:{number + 1} 1 udp {priority} {name} {one.port} typ {_TYPES[kind]}{related}"
    )
