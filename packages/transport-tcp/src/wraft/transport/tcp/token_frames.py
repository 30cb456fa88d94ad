"""The first control frames of a client that has a token, in place of the two `Identity` frames.

Each proof covers its frame and the names of both ends (`TlsConnection.ends`). So it is worthless on
any other connection, and needs no nonce.
"""

import hmac
from typing import Annotated, Final

import msgspec

from wraft.transport.common.client_token import (
    PROOF_SIZE,
    TOKEN_ID,
    Admission,
    ClientToken,
    Verdict,
)
from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.framing import FrameError
from wraft.transport.common.member_id import MemberId
from wraft.transport.tcp.control_frames import Addresses

TOKEN_PREFIX: Final = b"wraft token 1\n"
"""The client's frame begins with it. An `Identity` begins with a MAC."""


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


def encode_hello(token: ClientToken, client: str, own: bytes, peer: bytes) -> bytes:
    """Return the client's frame."""
    content = msgspec.json.encode(TokenHello(token.id, client))
    return TOKEN_PREFIX + token.prove(own + peer + content) + content


class Claim:
    """The frame of a client, which is not checked yet.

    :raises FrameError: it is malformed
    """

    def __init__(self, frame: bytes, own: bytes, peer: bytes) -> None:
        self._proof, content = _split(frame.removeprefix(TOKEN_PREFIX))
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
        if verifier is None or not verifier.accepts(self._proof, self._message):
            if verdict is not Verdict.UNAVAILABLE:
                verdict = Verdict.UNKNOWN
            return verdict, bytes(PROOF_SIZE) + msgspec.json.encode(TokenAnswer(verdict))
        content = msgspec.json.encode(
            TokenAnswer(
                verdict,
                member if verdict is Verdict.ACCEPTED else None,
                book if verdict is Verdict.UNAVAILABLE else {},
            )
        )
        return verdict, verifier.sign(self._message + content) + content


def decode_answer(
    frame: bytes, token: ClientToken, client: str, own: bytes, peer: bytes
) -> TokenAnswer:
    """Return what the member says. Without its proof, that is only `UNKNOWN` or `UNAVAILABLE`.

    :raises FrameError: it is malformed
    """
    proof, content = _split(frame)
    try:
        answer = _decode_answer(content)
    except msgspec.DecodeError:  # The error would repeat the text of a stranger.
        raise FrameError("it runs another version of this program") from None
    hello = msgspec.json.encode(TokenHello(token.id, client))
    if hmac.compare_digest(proof, token.verifier.sign(own + peer + hello + content)):
        return answer
    is_unavailable = answer.verdict is Verdict.UNAVAILABLE
    return TokenAnswer(Verdict.UNAVAILABLE if is_unavailable else Verdict.UNKNOWN)


def _split(frame: bytes) -> tuple[bytes, bytes]:
    return frame[:PROOF_SIZE], frame[PROOF_SIZE:]
