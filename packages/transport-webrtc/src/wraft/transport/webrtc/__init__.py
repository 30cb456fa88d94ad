"""A mesh of WebRTC data channels between the members of a cluster.

The following modules are also public, but are not imported here because they are slow to load:

- `browser.transport` has the transport of a browser window, and needs Pyodide.
- `native.transport` has the transport of a process, and needs aiortc.
- `signalling` has the addresses and the frames of introducers.
- `browser.event_handlers` sets Python functions as JavaScript event handlers.

`wraft.transport.common` has the events and settings that all transports share.
"""

from wraft.transport.common.signalling import IceServer
from wraft.transport.webrtc.events import (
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
from wraft.transport.webrtc.ice import TURN_ERRORS, NetworkPath, usable_servers

__all__ = [
    "TURN_ERRORS",
    "IceServer",
    "IntroducerChanged",
    "IntroducerRejected",
    "IntroducerState",
    "IntroducerStatus",
    "NetworkPath",
    "NotAuthenticated",
    "PeerJoined",
    "PeerLeft",
    "SignalIgnored",
    "TransportEvent",
    "usable_servers",
]
