"""The frames of a TCP connection.

A frame begins with its length, 4 bytes. Frames of the link between two members
(`wraft.transport.common.link`) follow as they are. The length of a control frame has its highest
bit set: such frames are about the connection, and their content is JSON.

The first frame in each direction is an `Identity`, the client's before the server's. It proves that
its sender knows the cluster key: a MAC covers the frame, the certificates of both ends and the TLS
handshake, so that nobody can repeat it on another connection.
"""

import hmac
import struct
from typing import Annotated, Final

import msgspec

from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.decoding import MAX_COUNT, Count, JsonDecoder
from wraft.transport.common.framing import FrameError
from wraft.transport.common.incarnations import Incarnation
from wraft.transport.common.member_id import MemberId
from wraft.transport.tcp.addresses import MAX_LENGTH

PROTOCOL: Final = 1
CONTROL: Final = 0x8000_0000
"""The bit that marks the length of a control frame."""
MAX_CONTROL: Final = 2**20
"""Bytes of a control frame. A book of all members that a cluster can have is smaller."""
LENGTH: Final = struct.Struct(">I")
MEMBER: Final = "member"
CLIENT: Final = "client"
"""The role of a program that is not a member (`clients`)."""

_MAC_SIZE: Final = 32
_PURPOSE: Final = b"raft tcp identity 1"

Token = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{16}$")]


class NotAccepted(Exception):
    """The other end is no member of this cluster, or another program."""


class Identity(msgspec.Struct, frozen=True, kw_only=True):
    """Who is at this end of the connection."""

    protocol: Count = PROTOCOL
    role: Annotated[str, msgspec.Meta(max_length=32)] = MEMBER
    """What the sender wants to be here."""
    member: MemberId
    process: Token
    """A random name of this start of the transport."""
    connection: Token
    """A random name of the connection. The server chooses it."""
    incarnation: Incarnation | None = None
    clock: Annotated[float, msgspec.Meta(ge=0, le=MAX_COUNT)] = 0.0
    """The sender's Unix time, by which a person finds wrong clocks. 0: it does not tell."""


class Addresses(msgspec.Struct, frozen=True):
    """Where a member can be reached. It increases the version with each change."""

    version: Annotated[int, msgspec.Meta(ge=1, le=MAX_COUNT)]
    addresses: Annotated[
        tuple[Annotated[str, msgspec.Meta(max_length=MAX_LENGTH)], ...],
        msgspec.Meta(max_length=16),
    ]


class PeerInfo(msgspec.Struct, frozen=True, kw_only=True):
    """What a member tells a peer after the identities, and again when it changes."""

    needed: bool
    """Whether the sender needs this connection."""
    lost: str = ""
    """The latest connection between the two that the sender has lost."""
    book: dict[MemberId, Addresses] = {}


_decode_identity = JsonDecoder(Identity).decode
_decode_info = JsonDecoder(PeerInfo).decode


class Prover:
    """Makes and verifies identities.

    :raises ValueError: the cluster key is malformed
    """

    def __init__(self, cluster_key: str) -> None:
        self._key = hmac.digest(key_bytes(cluster_key), _PURPOSE, "sha256")

    def encode(self, identity: Identity, own: bytes, peer: bytes) -> bytes:
        """Return the first frame.

        :param own: the name of this end: see `TlsConnection.ends`
        :param peer: that of the other end
        """
        content = msgspec.json.encode(identity)
        return hmac.digest(self._key, own + peer + content, "sha256") + content

    def decode(self, frame: bytes, own: bytes, peer: bytes) -> Identity:
        """Return who is at the other end.

        :raises NotAccepted: it does not know the cluster key, or speaks another protocol
        """
        mac, content = frame[:_MAC_SIZE], frame[_MAC_SIZE:]
        expected = hmac.digest(self._key, peer + own + content, "sha256")
        if not hmac.compare_digest(mac, expected):
            raise NotAccepted("it has another cluster key")
        try:
            identity = _decode_identity(content)
        except msgspec.DecodeError as error:
            raise NotAccepted(f"it runs another version of this program: {error}") from error
        if identity.protocol != PROTOCOL or identity.role not in {MEMBER, CLIENT}:
            raise NotAccepted(
                f"it speaks version {identity.protocol} of the protocol as a {identity.role}, and "
                f"this member version {PROTOCOL}"
            )
        return identity


def decode_info(frame: bytes) -> PeerInfo:
    """Decode a later control frame.

    :raises FrameError: it is malformed
    """
    try:
        return _decode_info(frame)
    except msgspec.DecodeError as error:
        raise FrameError(f"a malformed control frame: {error}") from error
