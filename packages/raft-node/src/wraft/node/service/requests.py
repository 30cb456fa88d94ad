"""What the subcommands of `wraft` ask of a running member, each in a `Call`, and the results."""

from __future__ import annotations

from typing import Annotated, Final, TypeAlias

import msgspec

from wraft.core import NodeId, Status
from wraft.core.clients import Count, Name
from wraft.node.service.rights import Rights
from wraft.transport.common import PeerStats
from wraft.transport.keeper import KeeperInfo
from wraft.transport.webrtc import IntroducerStatus

Seconds: TypeAlias = Annotated[float, msgspec.Meta(ge=0)]
"""Infinity is allowed, NaN is not."""


class Init(msgspec.Struct, frozen=True, tag="init"):
    """Calls `Member.init`. Returns the id of the new cluster."""

    timeout: Seconds
    alone: bool = False


class GetStatus(msgspec.Struct, frozen=True, tag="status"):
    """Returns a `Report`."""


class ProbeAddresses(msgspec.Struct, frozen=True, tag="probe"):
    """Connects to all known addresses. Returns an `AddressReport` for each."""

    timeout: Seconds = 10.0


class Propose(msgspec.Struct, frozen=True, tag="propose", omit_defaults=True):
    """Replicates a command. Returns what the state's `apply` returned, as JSON."""

    command: bytes
    """JSON that msgspec can convert to the command type of the state."""
    timeout: Seconds
    client: Name | None = None
    """See `Node.propose_many`. The member sets it for a caller with a token."""


class GetState(msgspec.Struct, frozen=True, tag="state"):
    """Returns the replicated state as JSON."""

    timeout: Seconds
    local: bool = False
    """Read this member's replica, which may be behind. Otherwise the read is linearizable."""


class ChangeMembers(msgspec.Struct, frozen=True, tag="members"):
    """Calls `Admin.change_members`. Returns the log index of the new configuration."""

    timeout: Seconds
    add: tuple[NodeId, ...] = ()
    remove: tuple[NodeId, ...] = ()
    replace: dict[NodeId, NodeId] = {}
    promote: tuple[NodeId, ...] = ()
    demote: tuple[NodeId, ...] = ()
    learn: tuple[NodeId, ...] = ()
    target_size: Count | None = None


class Keep(msgspec.Struct, frozen=True, tag="keep"):
    """Calls `KeeperTransport.keep`, or `stop_keeping` with `off`. Returns the ids of the voters."""

    timeout: Seconds
    off: bool = False
    replace: bool = False


class Transfer(msgspec.Struct, frozen=True, tag="transfer"):
    """Makes a voter the leader. Returns the id of the new leader."""

    timeout: Seconds
    to: NodeId | None = None
    """None: the voter with the most complete log."""


class TakeSnapshot(msgspec.Struct, frozen=True, tag="snapshot"):
    """Stores a snapshot now. Returns the index of the last entry in it."""

    timeout: Seconds


class CreateToken(msgspec.Struct, frozen=True, tag="create-token"):
    """Calls `Tokens.create`. Returns the token."""

    timeout: Seconds
    rights: Rights
    name: str = ""
    expires: Seconds | None = None
    creator: str = ""
    """The id of the token that asks, which must still be valid. The member sets it."""


class ListTokens(msgspec.Struct, frozen=True, tag="list-tokens"):
    """Returns a `TokenInfo` for each token."""

    timeout: Seconds


class RevokeToken(msgspec.Struct, frozen=True, tag="revoke-token"):
    """Calls `Tokens.revoke`. Returns the ids."""

    timeout: Seconds
    id: str | None
    """None: all tokens."""


class TokenInfo(msgspec.Struct, frozen=True, kw_only=True):
    """A token without its secret."""

    id: str
    name: str
    rights: Rights
    created: float
    """Unix time."""
    ends: float | None
    """The Unix time at which it expires, or was revoked. None: never."""
    state: str
    """One of "valid", "expired" and "revoked"."""


Request = (
    Init
    | GetStatus
    | ProbeAddresses
    | Propose
    | GetState
    | ChangeMembers
    | Keep
    | Transfer
    | TakeSnapshot
    | CreateToken
    | ListTokens
    | RevokeToken
)

# Who may send which request. `Propose` and `GetState` need rights to the data: see `Guard`.

FOR_ADMINS: Final[tuple[type, ...]] = (
    GetStatus,
    ProbeAddresses,
    ChangeMembers,
    Keep,
    Transfer,
    TakeSnapshot,
    CreateToken,
    ListTokens,
    RevokeToken,
)
"""These need `Rights.admin`."""

WAITS_FOR_DISK: Final = "WaitsForDisk"
"""The `Refused.error` of a process whose member stopped because the disk refused a write."""


class Report(msgspec.Struct, frozen=True, kw_only=True):
    """The status of a member and its process, for `wraft status`."""

    status: Status
    safety: str
    """The fault tolerance of the cluster, as a sentence."""
    cluster_name: str
    """Derived from the cluster key. It does not let anyone join."""
    state: str
    """The class of the state, "module:Class"."""
    pid: Count
    uptime: float
    """Seconds since the process started the member."""
    introducer: str | None
    """An `IntroducerState`. None: the transport uses no introducer."""
    introducer_problem: str | None
    links: dict[NodeId, PeerStats]
    storage_bytes: Count
    introducers: tuple[IntroducerStatus, ...] = ()
    """The state of each introducer."""
    keepers: tuple[KeeperInfo, ...] = ()
