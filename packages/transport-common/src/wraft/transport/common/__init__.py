"""What all transports share: cluster keys, member ids, events and settings.

This is a support package. Only the names that it exports here are public: its modules serve WRaft's
other packages, and may change in any release.
"""

from wraft.transport.common.cluster_key import (
    Durability,
    InvalidInvitationError,
    Kind,
    ViewKey,
    cluster_name,
    new_key,
)
from wraft.transport.common.combined import CombinedTransport
from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.common.events import (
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
from wraft.transport.common.node_id import new_node_id
from wraft.transport.common.settings import ConnectionSettings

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
    "new_node_id",
]
