"""Makes and takes connection codes.

- Whoever begins makes an offer, for anybody. Its reader makes an answer, which the first one takes.
  So there are two codes, whichever of the two members has the smaller id.
- Candidates cannot follow a code, so it is made when all of them are found, or after a limit.
- People need minutes to carry a code. Meanwhile a browser may report that the connection failed,
  and it recovers when the other side begins. So only a time limit ends an attempt.
- Once it is connected, such a connection is like any other.
"""

from __future__ import annotations

import asyncio
import base64
import re
from collections.abc import Iterable
from contextlib import suppress
from ipaddress import ip_address
from typing import Annotated, Final, NamedTuple
from uuid import UUID

import msgspec

from wraft.transport.common.decoding import MAX_NESTING
from wraft.transport.common.member_id import MEMBER_ID
from wraft.transport.webrtc.errors import CodeFault, CodeRefused
from wraft.transport.webrtc.mesh.backend import Peering, WebRTCConnection
from wraft.transport.webrtc.mesh.mesh import Mesh
from wraft.transport.webrtc.signalling.signals import (
    Answer,
    Authenticator,
    Candidate,
    Offer,
    OfferId,
)

GATHERING: Final = 3.0
"""Seconds until a code is made with the candidates found so far: a STUN server may not answer."""
_ANSWER_TIME: Final = 900.0
"""Seconds that people have to carry an answer."""
_CONNECT_TIME: Final = 20.0
"""Seconds from the last step to a connected link. Chromium begins after three, if it has waited."""
_OFFERS: Final = 3
"""How many offers of this member can be answered: somebody may have read an earlier one."""
KEEP_TRYING: Final = 5.0
_NOBODY: Final = "candidate:{0} 1 udp 1 192.0.2.1 {0} typ host"
"""An address that nobody has (RFC 5737). Firefox gives up for good when it has tried all addresses
and gets no further one, but the peer does not answer before it has the code."""


class TakenCode(NamedTuple):
    """What became of a code."""

    peer: str
    """The member that made it."""
    answer: str | None
    """The code for that member; None if the code was an answer itself."""


class CodePeering(Peering):
    """A connection whose offer or answer people carry."""

    __slots__ = ("_lines", "gathered", "is_open")

    def __init__(self, mesh: Mesh, peer: str, offer: str) -> None:
        super().__init__(mesh, peer, offer)
        self.gathered = asyncio.Event()
        """All candidates are found."""
        self.is_open = False
        self._lines: list[str] = []

    @property
    def sdp(self) -> str:
        """The offer or answer, with the candidates found so far."""
        return "\r\n".join(self._lines)

    def on_local_description(self, sdp: str) -> None:
        """See `Peering`."""
        self._lines.insert(0, sdp.rstrip())

    def on_local_candidate(self, candidate: str, *_place: object) -> None:
        """See `Peering`."""
        self._lines.append(candidate)

    def on_gathered(self) -> None:
        """See `Peering`."""
        self.gathered.set()

    def on_opened(self) -> None:
        """See `Peering`."""
        self.is_open = True
        super().on_opened()

    def on_ended(self, detail: str) -> None:
        """See `Peering`. Before the connection is open, this says nothing about its future."""
        if self.is_open:
            super().on_ended(detail)


class CodeExchange:
    """The connection codes of the member of this mesh, which runs."""

    def __init__(self, mesh: Mesh) -> None:
        self._member = mesh.member
        self._mesh = mesh
        self._offers: dict[str, tuple[CodePeering, WebRTCConnection]] = {}
        """Those that wait for an answer."""
        self._waiting: set[asyncio.Task[None]] = set()

    async def make_offer(self) -> str:
        """Make a code for somebody who is not connected yet.

        :raises OSError: no connection can be made; the message says why.
        """
        peering = CodePeering(self._mesh, "", self._mesh.new_offer_id())
        connection = self._mesh.open_connection(peering)
        self._offers[peering.offer] = peering, connection
        if len(self._offers) > _OFFERS:
            _, oldest = self._offers.pop(next(iter(self._offers)))
            oldest.close()
        connection.make_offer()
        return await self._write(peering, ANYBODY, Offer)

    async def take(self, code: str) -> TakenCode:
        """Take the code of another member: an offer, which gets an answer, or an answer.

        The link is reported as any other, or as failed after some time.

        :raises CodeRefused: the code cannot be used.
        :raises OSError: no connection can be made; the message says why.
        """
        try:
            sender, body = read_code(code)
        except ValueError as error:
            raise CodeRefused(CodeFault.INCOMPLETE) from error
        if sender == self._member:
            raise CodeRefused(CodeFault.OWN)
        receiver = ANYBODY if isinstance(body, Offer) else self._member
        if not self._mesh.authenticator.verify(sender, body, receiver):
            raise CodeRefused(CodeFault.INCOMPLETE)
        if isinstance(body, Answer):
            self._take_answer(sender, body)
            return TakenCode(sender, None)
        return TakenCode(sender, await self._answer(sender, body))

    def close(self) -> None:
        """Close the connections whose offers wait. Idempotent."""
        for _, connection in self._offers.values():
            connection.close()
        self._offers.clear()
        for task in self._waiting:
            task.cancel()

    def _take_answer(self, sender: str, body: Answer) -> None:
        waiting = self._offers.pop(body.offer, None)
        if waiting is None:
            raise CodeRefused(CodeFault.OUTDATED)
        peering, connection = waiting
        peering.peer = sender
        if not self._mesh.adopt(peering, connection, within=_CONNECT_TIME):
            connection.close()
            raise CodeRefused(CodeFault.CONNECTED)
        connection.take_answer(body.sdp)

    async def _answer(self, sender: str, body: Offer) -> str:
        peering = CodePeering(self._mesh, sender, body.offer)
        connection = self._mesh.open_connection(peering)
        if not self._mesh.adopt(peering, connection, within=_ANSWER_TIME):
            connection.close()
            raise CodeRefused(CodeFault.CONNECTED)
        connection.make_answer(body.sdp)
        task = asyncio.get_running_loop().create_task(_keep_trying(peering))
        self._waiting.add(task)
        task.add_done_callback(self._waiting.discard)
        return await self._write(peering, sender, Answer)

    async def _write(self, peering: CodePeering, receiver: str, kind: type[Offer | Answer]) -> str:
        with suppress(TimeoutError):
            await asyncio.wait_for(peering.gathered.wait(), GATHERING)
        body = kind(peering.offer, peering.sdp)
        try:
            return write_code(self._mesh.authenticator, self._member, receiver, body)
        except ValueError as error:
            raise OSError(f"the connection was not described in time: {error}") from error


async def _keep_trying(peering: CodePeering) -> None:
    """Give the browser addresses to try until the connection is open."""
    end = asyncio.get_running_loop().time() + _ANSWER_TIME
    for port in range(1024, 65_536):
        if peering.is_open or asyncio.get_running_loop().time() > end:
            return
        peering.connection.take_candidate(Candidate(peering.offer, _NOBODY.format(port), "0", 0))
        await asyncio.sleep(KEEP_TRYING)


# -------------------------------------------------------------------------------------- compact SDP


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
    """Shrink the SDP of a data channel to a fifth: to what differs between connections.

    All the rest of such an SDP is the same in every browser, so it is written again when it is
    needed.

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


# ------------------------------------------------------------------------------- the text of a code
# A code has what the signals of one side say: the offer or answer with all candidates, the sender
# and the MAC. It is made of the characters A to Z and 2 to 7, which QR codes store densely, and
# which links can have. docs/reference/webrtc.md has the format.

ANYBODY: Final = ""
"""The receiver in the MAC of an offer: its maker does not know who will read it."""


class _Code(msgspec.Struct, frozen=True, array_like=True):
    """The content of a code. A newer version may add fields at the end."""

    is_offer: bool
    sender: Annotated[str, msgspec.Meta(pattern=f"^{MEMBER_ID}$")]
    offer: OfferId
    description: DataChannelDescription
    mac: bytes


def write_code(
    authenticator: Authenticator, sender: str, receiver: str, body: Offer | Answer
) -> str:
    """Make the code of an offer or answer whose SDP has all candidates.

    :param receiver: the maker of the offer, or `ANYBODY`
    :raises ValueError: the SDP does not describe a data channel.
    """
    is_offer = isinstance(body, Offer)
    description = shrink(body.sdp)
    # The MAC covers the SDP that the receiver will make from the description.
    sent = msgspec.structs.replace(body, sdp=expand(description, is_offer=is_offer))
    signed = authenticator.sign(receiver, sent)
    code = _Code(is_offer, sender, body.offer, description, bytes.fromhex(signed.mac or ""))
    return base64.b32encode(msgspec.msgpack.encode(code)).decode().rstrip("=")


def is_offer(text: str) -> bool:
    """Whether this is the code of an offer, of whatever cluster."""
    try:
        return _decode(text).is_offer
    except ValueError:
        return False


def read_code(text: str) -> tuple[str, Offer | Answer]:
    """Return the sender of a code and its offer or answer, whose MAC must still be verified.

    :raises ValueError: it is no code, or only a part of one.
    """
    code = _decode(text)
    sdp = expand(code.description, is_offer=code.is_offer)
    kind = Offer if code.is_offer else Answer
    return code.sender, kind(code.offer, sdp, code.mac.hex())


def _decode(text: str) -> _Code:
    padded = text + "=" * (-len(text) % 8)
    try:
        data = base64.b32decode(padded, casefold=True)
        if len(data) > MAX_NESTING:  # Each level has a byte, and a code has under 400.
            raise ValueError("it is too long")
        return msgspec.msgpack.decode(data, type=_Code)  # noqa: TID251 - it is short
    except (ValueError, RecursionError, msgspec.MsgspecError) as error:
        raise ValueError(f"not a whole connection code: {error}") from error
