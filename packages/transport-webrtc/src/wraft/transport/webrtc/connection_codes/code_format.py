"""The text of a connection code.

It has what the signals of one side say (`signal_bodies.py`): the offer or answer with all
candidates, the sender, its incarnation and the MAC. It is made of the characters A to Z and 2 to 7,
which QR codes store densely, and which links can have.

docs/reference/webrtc.md has the format.
"""

import base64
from typing import Annotated, Final

import msgspec

from wraft.transport.common.member_id import MEMBER_ID
from wraft.transport.webrtc.connection_codes.compact_sdp import (
    DataChannelDescription,
    expand,
    shrink,
)
from wraft.transport.webrtc.signalling.authentication import Authenticator
from wraft.transport.webrtc.signalling.signal_bodies import Answer, Offer, OfferId

ANYBODY: Final = ""
"""The receiver in the MAC of an offer: its maker does not know who will read it."""


class _Code(msgspec.Struct, frozen=True, array_like=True):
    """The content of a code. A newer version may add fields at the end."""

    is_offer: bool
    sender: Annotated[str, msgspec.Meta(pattern=f"^{MEMBER_ID}$")]
    offer: OfferId
    description: DataChannelDescription
    mac: bytes
    number: int = 0  # of the sender's incarnation; 0: it counts none
    nonce: bytes = b""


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
    own = signed.incarnation
    code = _Code(
        is_offer,
        sender,
        body.offer,
        description,
        bytes.fromhex(signed.mac or ""),
        own.number if own else 0,
        bytes.fromhex(own.nonce) if own else b"",
    )
    return base64.b32encode(msgspec.msgpack.encode(code)).decode().rstrip("=")


def is_offer(text: str) -> bool:
    """Whether this is the code of an offer, of whatever session."""
    try:
        return _decode(text).is_offer
    except ValueError:
        return False


def read_code(authenticator: Authenticator, text: str) -> tuple[str, Offer | Answer]:
    """Return the sender of a code and its offer or answer, whose MAC must still be verified.

    :raises ValueError: it is no code, or only a part of one.
    """
    code = _decode(text)
    sdp = expand(code.description, is_offer=code.is_offer)
    incarnation = None
    if code.number > 0:
        # Who can make the code's MAC can make this proof, so the code does not need to have it.
        incarnation = authenticator.incarnation_of(code.sender, code.number, code.nonce.hex())
    kind = Offer if code.is_offer else Answer
    return code.sender, kind(code.offer, sdp, code.mac.hex(), incarnation)


def _decode(text: str) -> _Code:
    padded = text + "=" * (-len(text) % 8)
    try:
        return msgspec.msgpack.decode(base64.b32decode(padded, casefold=True), type=_Code)
    except (ValueError, RecursionError, msgspec.MsgspecError) as error:
        raise ValueError(f"not a whole connection code: {error}") from error
