"""What a driver's parts know about their member, collected for its status."""

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.raft import Raft
from wraft.core._driver.agreement.findings import Comparison
from wraft.core._driver.clock.clock_check import ClockStatus
from wraft.core._driver.driver import Driver
from wraft.core._driver.health import Blocked
from wraft.core._driver.peers.peer_headers import OtherCluster
from wraft.core._driver.state.quota import QuotaUsage
from wraft.core._types import Index, NodeId


class MemberView(Struct, frozen=True, kw_only=True):
    """Valid until the next step. `Status` describes the fields with the same names."""

    raft: Raft
    error: str | None
    error_type: str
    committed: Configuration
    """The latest configuration that is known to be committed."""
    clock: ClockStatus
    comparison: Comparison
    quota: QuotaUsage
    is_turned_away: bool
    incompatible: dict[NodeId, str]
    other_clusters: dict[NodeId, OtherCluster]
    older_members: tuple[NodeId, ...]
    state_error: str | None
    blocked: Blocked | None
    newer_commands: int
    migration_error: str | None
    unstorable: str | None
    undone_change: str | None
    compaction_error: str | None
    snapshot_index: Index
    """Of the latest snapshot that is durable."""


def view_of(driver: Driver) -> MemberView:
    """Return the current view."""
    parts, machine = driver.parts, driver.machine
    mirror = machine.programs.own.mirror
    return MemberView(
        raft=driver.raft,
        error=driver.error,
        error_type=driver.error_type,
        committed=parts.audit.configuration,
        clock=replace(
            parts.wall_clocks.status, log_ahead_by=parts.log_clock.ahead_by(driver.clock())
        ),
        comparison=parts.findings.comparison(driver.trust),
        quota=parts.quota.usage(),
        is_turned_away=parts.peers.full.refused_by is not None,
        incompatible=dict(parts.peers.dropped.incompatible),
        other_clusters=dict(parts.peers.headers.other_clusters),
        older_members=parts.peers.versions.holdouts(),
        state_error=driver.health.error,
        blocked=driver.health.blocked,
        newer_commands=parts.requests.queue.newer_commands,
        migration_error=machine.programs.migration_error,
        unstorable=machine.unstorable,
        undone_change=None if mirror is None else mirror.undone,
        compaction_error=parts.snapshots.error,
        snapshot_index=parts.journal.durable_snapshot_index,
    )
