"""The events of a TCP transport."""

from wraft.transport.common import (
    AddressFailed,
    ConnectionFailed,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    SupersededBy,
)

TcpEvent = (
    PeerConnected
    | PeerLost
    | ConnectionFailed
    | SupersededBy
    | OlderIncarnationSeen
    | AddressFailed
)
