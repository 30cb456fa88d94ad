"""The bodies of signals: what members send each other through the introducer.

docs/reference/webrtc.md has the table. In all of them, `mac` authenticates the body
(`Authenticator`).
"""

import hmac
from typing import Annotated

import msgspec

from wraft.transport.common.cluster_key import key_bytes

OfferId = Annotated[str, msgspec.Meta(min_length=1, max_length=64)]
Sdp = Annotated[str, msgspec.Meta(min_length=1, max_length=32_768)]
CandidateLine = Annotated[str, msgspec.Meta(min_length=1, max_length=1024)]
Mac = Annotated[str, msgspec.Meta(max_length=128)]


class Offer(msgspec.Struct, frozen=True, tag_field="kind", tag="offer", omit_defaults=True):
    """Begins an attempt to connect. The member with the smaller id sends it.

    All later signals of the attempt repeat the offer's id.
    """

    offer: OfferId
    sdp: Sdp
    mac: Mac | None = None


class Answer(msgspec.Struct, frozen=True, tag_field="kind", tag="answer", omit_defaults=True):
    """Accepts an offer."""

    offer: OfferId
    sdp: Sdp
    mac: Mac | None = None


class Candidate(msgspec.Struct, frozen=True, tag_field="kind", tag="candidate", omit_defaults=True):
    """An ICE candidate: an address at which the sender may be reachable."""

    offer: OfferId
    candidate: CandidateLine
    sdp_mid: Annotated[str, msgspec.Meta(max_length=64)] | None = None
    sdp_m_line_index: Annotated[int, msgspec.Meta(ge=0, le=65_535)] | None = None
    mac: Mac | None = None


class Wanted(msgspec.Struct, frozen=True, tag_field="kind", tag="wanted", omit_defaults=True):
    """Requests an offer. The member with the larger id sends it when it has no connection."""

    mac: Mac | None = None


class Check(msgspec.Struct, frozen=True, tag_field="kind", tag="check", omit_defaults=True):
    """Asks whether the receiver still has its end of the connection that this offer began."""

    offer: OfferId
    mac: Mac | None = None


class Gone(msgspec.Struct, frozen=True, tag_field="kind", tag="gone", omit_defaults=True):
    """Answers a `Check`: the sender does not have the connection, and never will again."""

    offer: OfferId
    mac: Mac | None = None


Body = Offer | Answer | Candidate | Wanted | Check | Gone


def read_body(body: object) -> Body:
    """Convert a decoded JSON value to a body.

    :raises ValueError: it is not a valid body; the message says why.
    """
    try:
        read: Body = msgspec.convert(body, Body)
    except msgspec.ValidationError as error:
        raise ValueError(str(error)) from error
    return read


# ----------------------------------------------------------------------------------- authentication


_LABEL = b"raft signals 2"
_ABSENT = b"\xff\xff\xff\xff"


class Authenticator:
    """Signs the signals of `member`, and verifies the signals that it receives.

    The introducer relays signals and could change them, above all the certificate fingerprint in an
    offer, which alone ties a WebRTC connection to its peer (RFC 8122). So a MAC covers all of a
    body, its sender and its receiver. The introducer cannot make one: it knows only a hash of the
    cluster key. docs/reference/webrtc.md has the algorithm for other programs, with an example.

    A MAC does not tell one holder of the cluster key from another, or an old signal from a new one.
    So a signal only begins or ends an attempt to connect: see `_mesh/negotiation.py`.

    :raises ValueError: the cluster key is malformed.
    """

    def __init__(self, member: str, cluster_key: str) -> None:
        self._member = member
        # A key for this purpose only: a MAC says nothing about other keys derived from the cluster
        # key.
        self._key = hmac.digest(key_bytes(cluster_key), _LABEL, "sha256")

    def sign(self, receiver: str, body: Body) -> Body:
        """Return the body with the MAC for `receiver`."""
        return msgspec.structs.replace(body, mac=self._mac(self._member, receiver, body))

    def verify(self, sender: str, body: Body) -> bool:
        """Whether a holder of the cluster key sent this body to `member`, as `sender`."""
        if body.mac is None:
            return False
        expected = self._mac(sender, self._member, body)
        return hmac.compare_digest(_utf8(body.mac), _utf8(expected))

    def _mac(self, sender: str, receiver: str, body: Body) -> str:
        fields = msgspec.structs.asdict(body)
        del fields["mac"]
        kind = str(body.__struct_config__.tag)
        message = b"".join(map(_field, [sender, receiver, kind, *fields.values()]))
        return hmac.digest(self._key, message, "sha256").hex()


def _field(value: str | int | None) -> bytes:
    """Encode a field after its length, so that no two lists of fields have the same bytes."""
    if value is None:
        return _ABSENT
    data = _utf8(str(value))
    return len(data).to_bytes(4, "big") + data


def _utf8(text: str) -> bytes:
    """Encode text that came as JSON. Half of a surrogate pair, which JSON can have, is no error."""
    return text.encode("utf-8", "surrogatepass")
