"""The first control frames of a client that has a token, in place of the two `Identity` frames.

Each proof covers its frame and the names of both ends (`TlsConnection.ends`). So it is worthless on
any other connection, and needs no nonce. The client signs, so nobody can make its proof from what
members store and the client sends.
"""

import hmac
from typing import Annotated, Final

import msgspec
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

from wraft.transport.common.client_token import (
    TOKEN_ID,
    Admission,
    ClientToken,
    Verdict,
    Verifier,
)
from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.framing import FrameError
from wraft.transport.common.member_id import MemberId
from wraft.transport.tcp.control_frames import Addresses

TOKEN_PREFIX: Final = b"wraft token 1\n"
"""The client's frame begins with it. An `Identity` begins with a MAC."""
_SIGNATURE_SIZE: Final = 64
_MAC_SIZE: Final = 32


class TokenHello(msgspec.Struct, frozen=True):
    """From the client."""

    token: Annotated[str, msgspec.Meta(pattern=rf"^{TOKEN_ID}\Z")]
    client: MemberId


class TokenAnswer(msgspec.Struct, frozen=True, omit_defaults=True):
    """From the member. Who has not proved a token gets only a verdict."""

    verdict: Verdict
    member: MemberId | None = None
    """With `ACCEPTED`."""
    book: dict[MemberId, Addresses] = {}
    """With `UNAVAILABLE`: where the client can try next."""


_decode_hello = JsonDecoder(TokenHello).decode
_decode_answer = JsonDecoder(TokenAnswer).decode


def verifier_of(token: ClientToken) -> Verifier:
    """Return what members store of a token."""
    public = Ed25519PrivateKey.from_private_bytes(token.client_key).public_key()
    return Verifier(public.public_bytes_raw(), token.server_key)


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
        self._signature, content = _split(frame.removeprefix(TOKEN_PREFIX), _SIGNATURE_SIZE)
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
        return verdict, _mac(verifier.server_key, self._message + content) + content

    def _is_signed(self, verifier: Verifier) -> bool:
        try:
            key = Ed25519PublicKey.from_public_bytes(verifier.public_key)
            key.verify(self._signature, self._message)
        except (InvalidSignature, ValueError):  # Any program can set metadata.
            return False
        return True


def decode_answer(
    frame: bytes, token: ClientToken, client: str, own: bytes, peer: bytes
) -> TokenAnswer:
    """Return what the member says. Without its proof, that is only `UNKNOWN` or `UNAVAILABLE`.

    :raises FrameError: it is malformed
    """
    proof, content = _split(frame, _MAC_SIZE)
    try:
        answer = _decode_answer(content)
    except msgspec.DecodeError:  # The error would repeat the text of a stranger.
        raise FrameError("it runs another version of this program") from None
    hello = msgspec.json.encode(TokenHello(token.id, client))
    if hmac.compare_digest(proof, _mac(token.server_key, own + peer + hello + content)):
        return answer
    is_unavailable = answer.verdict is Verdict.UNAVAILABLE
    return TokenAnswer(Verdict.UNAVAILABLE if is_unavailable else Verdict.UNKNOWN)


def _split(frame: bytes, size: int) -> tuple[bytes, bytes]:
    return frame[:size], frame[size:]


def _mac(key: bytes, message: bytes) -> bytes:
    return hmac.digest(key, message, "sha256")
