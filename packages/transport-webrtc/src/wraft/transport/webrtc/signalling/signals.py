"""The bodies of signals: what members send each other through the introducer.

docs/reference/webrtc.md has the table. Two fields are the same in all of them: `incarnation` is the
sender's, or None if its incarnations are not counted, and `mac` authenticates the body
(`Authenticator`).
"""

import hmac
from typing import Annotated, Any

import msgspec

from wraft.transport.common.incarnations import Incarnation, IncarnationAuthenticator, utf8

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
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Answer(msgspec.Struct, frozen=True, tag_field="kind", tag="answer", omit_defaults=True):
    """Accepts an offer."""

    offer: OfferId
    sdp: Sdp
    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Candidate(msgspec.Struct, frozen=True, tag_field="kind", tag="candidate", omit_defaults=True):
    """An ICE candidate: an address at which the sender may be reachable."""

    offer: OfferId
    candidate: CandidateLine
    sdp_mid: Annotated[str, msgspec.Meta(max_length=64)] | None = None
    sdp_m_line_index: Annotated[int, msgspec.Meta(ge=0, le=65_535)] | None = None
    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Wanted(msgspec.Struct, frozen=True, tag_field="kind", tag="wanted", omit_defaults=True):
    """Requests an offer. The member with the larger id sends it when it has no connection."""

    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Check(msgspec.Struct, frozen=True, tag_field="kind", tag="check", omit_defaults=True):
    """Asks whether the receiver still has its end of the connection that this offer began."""

    offer: OfferId
    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Gone(msgspec.Struct, frozen=True, tag_field="kind", tag="gone", omit_defaults=True):
    """Answers a `Check`: the sender does not have the connection, and never will again."""

    offer: OfferId
    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


class Superseded(
    msgspec.Struct, frozen=True, tag_field="kind", tag="superseded", omit_defaults=True
):
    """The answer to every signal of an older incarnation: this newer one exists."""

    by: Incarnation
    mac: Mac | None = None
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")


Body = Offer | Answer | Candidate | Wanted | Check | Gone | Superseded


def read_body(body: object) -> Body:
    """Convert a decoded JSON value to a body.

    :raises ValueError: it is not a valid body; the message says why.
    """
    try:
        read: Body = msgspec.convert(body, Body)
    except msgspec.ValidationError as error:
        raise ValueError(str(error)) from error
    return read


def write_body(body: Body) -> dict[str, Any]:
    """Convert a body to a JSON object."""
    built: dict[str, Any] = msgspec.to_builtins(body)
    return built


# ----------------------------------------------------------------------------------- authentication


class Authenticator(IncarnationAuthenticator):
    """Signs the signals of `member`, and verifies the signals that it receives.

    The introducer relays signals and could change them, above all the certificate fingerprint in an
    offer, which alone ties a WebRTC connection to its peer (RFC 8122). So a MAC covers all of a
    body, its sender and its receiver. The introducer cannot make one: it knows only a hash of the
    cluster key. docs/reference/webrtc.md has the algorithm for other programs, with an example.

    A MAC does not tell one holder of the cluster key from another, or an old signal from a new one.
    `mesh/peer_negotiation.py` ensures that old signals end no link.

    The member's incarnation goes with all its signals.

    :raises ValueError: the cluster key is malformed.
    """

    def sign(self, receiver: str, body: Body) -> Body:
        """Return the body with the member's incarnation and the MAC for `receiver`."""
        ours = msgspec.structs.replace(body, incarnation=self.incarnation)
        return msgspec.structs.replace(ours, mac=self._mac(self._member, receiver, ours))

    def verify(self, sender: str, body: Body, receiver: str | None = None) -> bool:
        """Whether a holder of the cluster key sent this body to `receiver`, as `sender`.

        :param receiver: None: `member`
        """
        if body.mac is None:
            return False
        expected = self._mac(sender, self._member if receiver is None else receiver, body)
        if not hmac.compare_digest(utf8(body.mac), utf8(expected)):
            return False
        return body.incarnation is None or self.verify_incarnation(sender, body.incarnation)

    def _mac(self, sender: str, receiver: str, body: Body) -> str:
        fields = msgspec.structs.asdict(body)
        del fields["mac"]
        kind = str(body.__struct_config__.tag)
        return self._digest([sender, receiver, kind, *fields.values()])
