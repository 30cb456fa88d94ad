"""A mesh of WebRTC data channels between the members of a cluster.

A process uses `native.NativeTransport`, and a page `browser.BrowserTransport`.
`wraft.transport.common` has the events and settings that all transports share.
"""

from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._events import (
    IntroducerChanged,
    IntroducerRejected,
    IntroducerState,
    IntroducerStatus,
    NotAuthenticated,
    PeerJoined,
    PeerLeft,
    SignalIgnored,
    TransportEvent,
)
from wraft.transport.webrtc._transport import MeshTransport

__all__ = [
    "IceServer",
    "IntroducerChanged",
    "IntroducerRejected",
    "IntroducerState",
    "IntroducerStatus",
    "MeshTransport",
    "NotAuthenticated",
    "PeerJoined",
    "PeerLeft",
    "SignalIgnored",
    "TransportEvent",
]
