"""The frames of a TCP connection.

A frame begins with a 4-byte length. Frames of the peer protocol (`peer_protocol`) follow unchanged.
If the highest bit of the length is set, it is a control frame, which contains JSON about the
connection itself.

The first frame in each direction is a `PeerIdentity`, the client's before the server's. It proves
that its sender knows the cluster key: a MAC covers the frame, the certificates of both ends and the
TLS handshake, so that nobody can replay it on another connection.

A client with a token sends a `TokenHello` instead, and gets a `TokenAnswer`. Their proofs are bound
to the connection in the same way. The client signs, so nobody can make its proof from what members
store and the client sends.
"""

import hmac
import struct
from typing import Annotated, Final

import msgspec
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

from wraft.transport.common import JsonDecoder
from wraft.transport.common.client_token import TOKEN_ID, Admission, ClientToken, Verdict, Verifier
from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.decoding import JsonCount
from wraft.transport.common.framing import FrameError, Incarnation
from wraft.transport.common.node_id import CheckedNodeId
from wraft.transport.tcp._addresses import Addresses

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


class NotAccepted(FrameError):
    """The other end is not a member of this cluster, or runs a different program."""


class PeerIdentity(msgspec.Struct, frozen=True, kw_only=True):
    """Who is at this end of the connection."""

    protocol: JsonCount = PROTOCOL
    role: Annotated[str, msgspec.Meta(max_length=32)] = MEMBER
    """What the sender wants to be here."""
    member: CheckedNodeId
    process: Token
    """A random name of this start of the transport."""
    connection: Token
    """A random name of the connection. The server chooses it."""
    incarnation: Incarnation | None = None


class PeerInfo(msgspec.Struct, frozen=True, kw_only=True):
    """What a member tells a peer after the identities, and again when it changes."""

    needed: bool
    """Whether the sender needs this connection."""
    lost: str = ""
    """The latest connection between the two that the sender has lost."""
    book: dict[CheckedNodeId, Addresses] = {}


_decode_identity = JsonDecoder(PeerIdentity).decode
_decode_info = JsonDecoder(PeerInfo).decode


class Prover:
    """Makes and verifies identities.

    :raises ValueError: the cluster key is malformed
    """

    def __init__(self, cluster_key: str) -> None:
        self._key = hmac.digest(key_bytes(cluster_key), _PURPOSE, "sha256")

    def encode(self, identity: PeerIdentity, own: bytes, peer: bytes) -> bytes:
        """Return the first frame.

        :param own: the name of this end: see `TlsConnection.ends`
        :param peer: that of the other end
        """
        content = msgspec.json.encode(identity)
        return hmac.digest(self._key, own + peer + content, "sha256") + content

    def decode(self, frame: bytes, own: bytes, peer: bytes) -> PeerIdentity:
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


# --- clients with a token -------------------------------------------------------------------------

TOKEN_PREFIX: Final = b"wraft token 1\n"
"""The client's frame begins with it. An `PeerIdentity` begins with a MAC."""
_SIGNATURE_SIZE: Final = 64


class TokenHello(msgspec.Struct, frozen=True):
    """The client's first frame."""

    token: Annotated[str, msgspec.Meta(pattern=rf"^{TOKEN_ID}\Z")]
    client: CheckedNodeId


class TokenAnswer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The member's answer. A client that has not proved its token gets only the verdict."""

    verdict: Verdict
    member: CheckedNodeId | None = None
    """With `ACCEPTED`."""
    book: Annotated[dict[CheckedNodeId, Addresses], msgspec.Meta(max_length=1024)] = {}
    """With `UNAVAILABLE`: where the client can try next."""


_decode_hello = JsonDecoder(TokenHello).decode
_decode_answer = JsonDecoder(TokenAnswer).decode


def encode_hello(token: ClientToken, client: str, own: bytes, peer: bytes) -> bytes:
    """Return the client's frame."""
    content = msgspec.json.encode(TokenHello(token.id, client))
    signature = Ed25519PrivateKey.from_private_bytes(token.client_key).sign(own + peer + content)
    return TOKEN_PREFIX + signature + content


class Claim:
    """The frame of a client, which is not checked yet.

    :raises FrameError: it is malformed
    """

    def __init__(self, frame: bytes, own: bytes, peer: bytes) -> None:
        body = frame.removeprefix(TOKEN_PREFIX)
        self._signature, content = body[:_SIGNATURE_SIZE], body[_SIGNATURE_SIZE:]
        self._message = peer + own + content
        try:
            self.hello = _decode_hello(content)
        except msgspec.DecodeError as error:
            raise FrameError(f"a malformed frame of a client: {error}") from error

    def answer(
        self, admission: Admission, member: str, book: dict[str, Addresses]
    ) -> tuple[Verdict, bytes]:
        """Check the proof. Return the verdict, and the member's frame."""
        verdict, verifier = admission
        if verifier is None or not self._is_signed(verifier):
            if verdict is not Verdict.UNAVAILABLE:
                verdict = Verdict.UNKNOWN
            return verdict, bytes(_MAC_SIZE) + msgspec.json.encode(TokenAnswer(verdict))
        content = msgspec.json.encode(
            TokenAnswer(
                verdict,
                member if verdict is Verdict.ACCEPTED else None,
                book if verdict is Verdict.UNAVAILABLE else {},
            )
        )
        return verdict, hmac.digest(
            verifier.server_key, self._message + content, "sha256"
        ) + content

    def _is_signed(self, verifier: Verifier) -> bool:
        try:
            key = Ed25519PublicKey.from_public_bytes(verifier.public_key)
            key.verify(self._signature, self._message)
        except InvalidSignature, ValueError:  # Any program can set metadata.
            return False
        return True


def decode_answer(
    frame: bytes, token: ClientToken, client: str, own: bytes, peer: bytes
) -> TokenAnswer:
    """Return what the member says. Without its proof, that is only `UNKNOWN` or `UNAVAILABLE`.

    :raises FrameError: it is malformed
    """
    proof, content = frame[:_MAC_SIZE], frame[_MAC_SIZE:]
    try:
        answer = _decode_answer(content)
    except msgspec.DecodeError:  # The error would repeat the text of a stranger.
        raise FrameError("it runs another version of this program") from None
    hello = msgspec.json.encode(TokenHello(token.id, client))
    expected = hmac.digest(token.server_key, own + peer + hello + content, "sha256")
    if hmac.compare_digest(proof, expected):
        return answer
    is_unavailable = answer.verdict is Verdict.UNAVAILABLE
    return TokenAnswer(Verdict.UNAVAILABLE if is_unavailable else Verdict.UNKNOWN)
