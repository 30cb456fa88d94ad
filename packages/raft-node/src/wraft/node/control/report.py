"""What a running member reports about itself."""

import msgspec

from wraft.core import NodeId, Status
from wraft.transport.common import PeerStats
from wraft.transport.webrtc import IntroducerStatus


class Report(msgspec.Struct, frozen=True, kw_only=True):
    """The status of a member and its process, for `wraft status`."""

    status: Status
    safety: str
    """The fault tolerance of the cluster, as a sentence."""
    cluster_name: str
    """Derived from the cluster key. It does not let anyone join."""
    state: str
    """The class of the state, "module:Class"."""
    bootstrap: bool
    """Whether this member bootstrapped the cluster."""
    pid: int
    uptime: float
    """Seconds since the process started the member."""
    introducer: str | None
    """An `IntroducerState`. None: the transport uses no introducer."""
    introducer_problem: str | None
    links: dict[NodeId, PeerStats]
    storage_bytes: int
    introducers: tuple[IntroducerStatus, ...] = ()
    """The state of each introducer."""
