"""What all transports share: cluster keys, member ids, events and settings.

The building blocks of WRaft's own transports are in `unstable`.
"""

from wraft.transport.common._cluster_key import (
    Durability,
    InvalidInvitationError,
    Kind,
    ViewKey,
    cluster_name,
    new_key,
)
from wraft.transport.common._combined import CombinedTransport
from wraft.transport.common._decoding import JsonDecoder
from wraft.transport.common._events import (
    AddressFailed,
    ConnectionFailed,
    LossReason,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    PeerState,
    PeerStats,
    SupersededBy,
)
from wraft.transport.common._member_id import new_member_id
from wraft.transport.common._settings import ConnectionSettings

__all__ = [
    "AddressFailed",
    "CombinedTransport",
    "ConnectionFailed",
    "ConnectionSettings",
    "Durability",
    "InvalidInvitationError",
    "JsonDecoder",
    "Kind",
    "LossReason",
    "OlderIncarnationSeen",
    "PeerConnected",
    "PeerLost",
    "PeerState",
    "PeerStats",
    "SupersededBy",
    "ViewKey",
    "cluster_name",
    "new_key",
    "new_member_id",
]
