"""What a negotiation asks of its owner. Each action concerns one peer, and most one offer."""

import msgspec

from wraft.transport.common.events import LossReason
from wraft.transport.webrtc.signalling.signal_bodies import Body, Candidate


class MakeOffer(msgspec.Struct, frozen=True):
    """Make a connection and its offer, then call `on_local_description`."""

    peer: str
    offer: str


class MakeAnswer(msgspec.Struct, frozen=True):
    """Make a connection for the peer's offer and an answer, then call `on_local_description`."""

    peer: str
    offer: str
    sdp: str


class TakeAnswer(msgspec.Struct, frozen=True):
    """Give the peer's answer to the connection."""

    peer: str
    offer: str
    sdp: str


class TakeCandidate(msgspec.Struct, frozen=True):
    """Give the peer's candidate to the connection, after its offer or answer."""

    peer: str
    offer: str
    candidate: Candidate


class Drop(msgspec.Struct, frozen=True):
    """Close the connection. Do not call `on_lost` for it."""

    peer: str
    offer: str
    reason: LossReason
    detail: str


class DropOlder(msgspec.Struct, frozen=True):
    """Close the connection to an older incarnation of the peer, and tell it why."""

    peer: str
    offer: str


class SendBody(msgspec.Struct, frozen=True):
    """Send a signal to the peer, if the introducer is connected."""

    peer: str
    body: Body


class Ignored(msgspec.Struct, frozen=True):
    """A signal of the peer was invalid, and was ignored."""

    peer: str
    reason: str


Action = MakeOffer | MakeAnswer | TakeAnswer | TakeCandidate | Drop | DropOlder | SendBody | Ignored
