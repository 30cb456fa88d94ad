"""Authenticates signals: each carries a MAC that is made with the cluster key.

The introducer relays signals and could change them, above all the certificate fingerprint in an
offer, which alone ties a WebRTC connection to its peer (RFC 8122). So a MAC covers
all of a body, its sender and its receiver. The introducer cannot make one: it knows only a hash of
the cluster key. docs/reference/webrtc.md has the algorithm for other programs, with an example.

A MAC does not tell one holder of the cluster key from another, or an old signal from a new one.
`mesh/peer_negotiation.py` ensures that old signals end no link.
"""

import hmac

import msgspec

from wraft.transport.common.authentication import IncarnationAuthenticator, utf8
from wraft.transport.webrtc.signalling.signal_bodies import Body


class Authenticator(IncarnationAuthenticator):
    """Signs the signals of `member`, and verifies the signals that it receives.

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
