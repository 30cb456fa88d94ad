"""A mesh of WebRTC data channels between the members of a cluster.

`wraft.transport.webrtc.browser.transport` has the transport of a browser window, and
`wraft.transport.webrtc.native.transport` that of a process. They are not imported here: the first
needs Pyodide and the second aiortc.
"""

from wraft.transport.common.cluster_key import room_id
from wraft.transport.common.events import (
    ConnectionFailed,
    LossReason,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    PeerState,
    PeerStats,
    SupersededBy,
)
from wraft.transport.common.link.link import LinkSettings
from wraft.transport.webrtc.errors import TransportError, WebRTCUnavailable
from wraft.transport.webrtc.events import (
    IntroducerChanged,
    IntroducerRefused,
    IntroducerState,
    IntroducerStatus,
    NotAuthenticated,
    PeerJoined,
    PeerLeft,
    SignalIgnored,
    TransportEvent,
)
from wraft.transport.webrtc.mesh.mesh_settings import MeshSettings
from wraft.transport.webrtc.mesh.network_paths import NetworkPath
from wraft.transport.webrtc.mesh.peer_negotiation import NegotiationSettings
from wraft.transport.webrtc.signalling.client import SignallingSettings
from wraft.transport.webrtc.signalling.introducer_frames import IceServer

__all__ = [
    "ConnectionFailed",
    "IceServer",
    "IntroducerChanged",
    "IntroducerRefused",
    "IntroducerState",
    "IntroducerStatus",
    "LinkSettings",
    "LossReason",
    "MeshSettings",
    "NegotiationSettings",
    "NetworkPath",
    "NotAuthenticated",
    "OlderIncarnationSeen",
    "PeerConnected",
    "PeerJoined",
    "PeerLeft",
    "PeerLost",
    "PeerState",
    "PeerStats",
    "SignalIgnored",
    "SignallingSettings",
    "SupersededBy",
    "TransportError",
    "TransportEvent",
    "WebRTCUnavailable",
    "room_id",
]
