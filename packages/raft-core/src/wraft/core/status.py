"""A member's current view of the cluster as plain values, for operators, hosts and tests."""

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._consensus.extensions.amnesia import known_recovering
from wraft.core._consensus.extensions.lagging import lagging_members
from wraft.core._consensus.extensions.releases import (
    blocking_members,
    members_releases,
    outdated_members,
)
from wraft.core._consensus.membership.bootstrap import awaits_voters, old_copies, peers_in_cluster
from wraft.core._consensus.membership.other_clusters import own_header
from wraft.core._consensus.quorum import fault_tolerance
from wraft.core._consensus.raft import Raft
from wraft.core._driver.agreement.findings import Comparison, CorruptState, Mismatch
from wraft.core._driver.clock.clock_check import ClockStatus
from wraft.core._driver.peers.peer_headers import OtherCluster
from wraft.core._driver.state.quota import QuotaUsage
from wraft.core._driver.view import MemberView
from wraft.core._types import Index, NodeId, Role, Term, is_keeper
from wraft.core.errors import RaftError

__all__ = [
    "ClockStatus",
    "Comparison",
    "ConfigurationStatus",
    "CorruptState",
    "LogStatus",
    "Mismatch",
    "OtherCluster",
    "PeerLogSummary",
    "PeerStatus",
    "PeersStatus",
    "QuotaUsage",
    "RecoveryStatus",
    "StateStatus",
    "Status",
]


class PeerStatus(Struct, frozen=True):
    """A follower's replication progress, as known to the leader."""

    match_index: Index
    """The follower has all entries up to this index."""
    next_index: Index
    """The next entry that the leader will send."""
    in_flight: int
    """The number of unacknowledged messages that carry entries."""
    state: str
    """One of "probe", "replicate" and "snapshot"."""


class PeerLogSummary(Struct, frozen=True):
    """Where a peer reports that its log ends. See `Status` and `LogStatus`."""

    last_log_index: Index
    last_log_term: Term
    commit_index: Index
    recovering: bool
    closed: bool = False


class LogStatus(Struct, frozen=True, kw_only=True):
    """This member's log."""

    last_index: Index = 0
    last_term: Term = 0
    durable_index: Index = 0
    """All entries up to this index are durable on this member."""
    snapshot_index: Index = 0
    """The last entry in the latest durable snapshot, or 0 if there is no snapshot."""
    terms: tuple[tuple[Index, Term], ...] = ()
    """The first entry of each term in the log."""
    compaction_error: str | None = None
    """Why this member takes no snapshots. The log grows until it does."""

    @property
    def first_index(self) -> Index:
        """The first entry in the log. Earlier ones are only in the snapshot."""
        return self.terms[0][0] if self.terms else self.last_index + 1


class ConfigurationStatus(Struct, frozen=True, kw_only=True):
    """The details of the membership, beyond `Status.voters` and `Status.learners`."""

    index: Index = 0
    """The index of the entry that holds the current configuration."""
    settled: bool = True
    """Whether the configuration is committed and no change is in progress."""
    outgoing: tuple[NodeId, ...] = ()
    """The old voters during a membership change (joint consensus)."""
    tombstones: tuple[NodeId, ...] = ()
    """Removed members, which can never rejoin with the same id."""
    target_size: int = 0
    """The number of voters up to which the cluster grows automatically."""
    awaits_voters: bool = False
    """Whether commands are waiting for a second voter, after a bootstrap or a forced recovery."""


class PeersStatus(Struct, frozen=True, kw_only=True):
    """What this member knows about the others."""

    progress: dict[NodeId, PeerStatus] = {}
    """Each follower's progress. Empty unless this member is the leader."""
    lagging_members: tuple[NodeId, ...] = ()
    """Connected voters that are more than `Config.storage_timeout` behind, usually because of a
    stalled disk. The leader reports them to all members."""
    voter_priorities: dict[NodeId, int] = {}
    """The `Config.voter_priority` of this member and of each peer that has reported one, or
    0 for a volatile member (`Config.is_volatile`)."""
    incompatible: dict[NodeId, str] = {}
    """Connected peers with an incompatible version or app, and keepers that were rolled back, each
    with the reason."""
    older_members: tuple[NodeId, ...] = ()
    """The members whose earlier version of WRaft holds back features that all must understand, such
    as `Admin.set_time_back`. A leader also lists those that it has not heard from."""
    in_cluster: tuple[NodeId, ...] = ()
    """While this member has no cluster: the connected peers that do, whose leader it waits for."""
    is_turned_away: bool = False
    """Whether the leader cannot add this member, because the cluster has `Config.max_members`."""
    old_copies: tuple[NodeId, ...] = ()
    """The keepers that still store the cluster from before a forced recovery or a restore. Commands
    wait until their copies are replaced."""
    incomplete_keepers: tuple[NodeId, ...] = ()
    """The keepers in `in_cluster` whose copy is unusable until a member finishes storing it."""
    other_clusters: dict[NodeId, OtherCluster] = {}
    """Connected peers that belong to a different cluster, with a summary of it. The two clusters
    ignore each other. To resolve this, stop the members of one and rejoin them with empty
    storage."""


class RecoveryStatus(Struct, frozen=True, kw_only=True):
    """Recovery from an unclean shutdown or a lost majority."""

    recovering_members: tuple[NodeId, ...] = ()
    """All members known to be recovering. No leader can be elected unless the remaining voters form
    a majority: more members must return, or an operator must force a recovery from a survivor
    (`wraft.core.recovery`)."""
    recovered_alone: bool = False
    """Whether this member started out recovering, but continued because it is the only member."""
    log_summaries: dict[NodeId, PeerLogSummary] = {}
    """The replies to `Admin.survey_logs`, while there is no leader."""
    removed_by_recovery: bool = False
    """Whether this member is `Removed` because another member forced a new cluster."""


class StateStatus(Struct, frozen=True, kw_only=True):
    """The releases of the State, and whether the members can apply the log."""

    release: int = 0
    """The number of the release that the cluster uses, or 0 if its code is not checked."""
    is_draft: bool = False
    """Whether the cluster is a draft, whose code can be edited without releases."""
    releases: dict[NodeId, int] = {}
    """The number of each member's own release, or 0 if unknown."""
    blocking_members: tuple[NodeId, ...] = ()
    """The members that a newer release is waiting for, because they lack it or are disconnected."""
    migration_error: str | None = None
    """Why `migrate` failed at the switch, if it did. The earlier code then stays active."""
    error: str | None = None
    """Why this member has stopped applying entries, or how its replay differed; or None. While
    this is set, the member serves no reads, but still stores entries and votes."""
    missing_release: int = 0
    """The number of the app release that the cluster uses if this member lacks it, otherwise 0."""
    newer_commands: int = 0
    """How many pending commands a later release has queued on this member. They stay stored, but
    are neither proposed nor listed in `Host.queued` until the member is updated again."""
    outdated_members: tuple[NodeId, ...] = ()
    """All members known to have stopped applying entries."""
    stuck_entry: Index = 0
    """The entry that this member cannot apply if it contains commands, otherwise 0. If no program
    can apply it, skip it with `force_new_cluster`."""
    unstorable: str | None = None
    """Describes a value in the state that cannot be stored, such as None in a `str` field.
    Commands, reads and backups still work, but snapshots fail until it is replaced."""
    undone_change: str | None = None
    """Describes the latest change that this program made to the state outside a command."""


class Status(Struct, frozen=True, kw_only=True):
    """One member's current view of the cluster. Other members may have newer information."""

    node_id: NodeId
    """This member's id."""
    role: Role
    """This member's role in the current term."""
    term: Term
    """The latest term that this member has seen."""
    leader: NodeId | None
    """The leader of that term, or None if this member knows of none."""
    voted_for: NodeId | None
    """The member that got this member's vote in that term, or None."""
    commit_index: Index
    """The latest entry that this member knows to be committed."""
    applied_index: Index
    """`Node.state` reflects all commands up to this index."""
    voters: tuple[NodeId, ...]
    """The members that vote, in the latest configuration in this member's log."""
    learners: tuple[NodeId, ...]
    """The members that receive the log, but do not vote."""
    connected: tuple[NodeId, ...]
    """The connected peers, excluding keepers that this cluster does not use."""
    fault_tolerance: int
    """How many voters can fail without stopping the cluster. Voters that are disconnected, lagging
    or recovering count as already failed."""
    error: str | None
    """Why this member has stopped, or None while it is running."""
    error_type: str = ""
    """The class name of the error that `error` describes; see `stopped_by`."""
    recovering: bool = False
    """Whether this member may have lost acknowledged records in an unclean shutdown. It does not
    vote until a leader has sent it what is missing."""
    cluster: str = ""
    """The cluster id, or "" if this member has none yet. A forced recovery changes it, but keeps
    the part before the first "/"."""
    quota: QuotaUsage = QuotaUsage()
    """The size of the state, and its limit."""
    comparison: Comparison = Comparison()
    """Whether the members have the same state."""
    closed: bool = False
    """Whether the `CLOSED` metadata is committed: the state is final, and commands wait
    forever."""
    log: LogStatus = LogStatus()
    """The extent of this member's log."""
    configuration: ConfigurationStatus = ConfigurationStatus()
    """The details of the membership."""
    peers: PeersStatus = PeersStatus()
    """What this member knows about the others."""
    recovery: RecoveryStatus = RecoveryStatus()
    """The progress of a recovery from an unclean shutdown or a lost majority."""
    state: StateStatus = StateStatus()
    """The releases of the State, and whether the members can apply the log."""
    clock: ClockStatus = ClockStatus()
    """Whether this member's wall clock agrees with those of its peers."""

    @property
    def keepers(self) -> tuple[NodeId, ...]:
        """The voters if they are keepers, otherwise empty (`Admin.set_keepers`)."""
        return tuple(filter(is_keeper, self.voters))

    def stopped_by(self, kind: type[RaftError]) -> bool:
        """Whether an error of exactly this class, such as `Removed`, has stopped the member."""
        return self.error_type == kind.__name__


def status_of_member(view: MemberView) -> Status:
    """Return a member's full status, including what only the driver knows."""
    status, blocked = status_of(view.raft, view.error), view.blocked
    return replace(
        status,
        clock=view.clock,
        comparison=view.comparison,
        closed=view.committed.is_closed,
        error_type=view.error_type,
        quota=view.quota,
        peers=replace(
            status.peers,
            is_turned_away=view.is_turned_away,
            incompatible=view.incompatible,
            older_members=view.older_members,
            other_clusters=view.other_clusters,
        ),
        state=replace(
            status.state,
            error=view.state_error,
            missing_release=blocked.missing_release if blocked else 0,
            newer_commands=view.newer_commands,
            migration_error=view.migration_error,
            stuck_entry=blocked.entry if blocked else 0,
            unstorable=view.unstorable,
            undone_change=view.undone_change,
        ),
        log=replace(
            status.log, compaction_error=view.compaction_error, snapshot_index=view.snapshot_index
        ),
    )


def status_of(raft: Raft, error: str | None) -> Status:
    """Return the part of the status that the algorithm knows.

    :param error: `Driver.error`
    """
    configuration = raft.configuration
    alive = raft.connected | {raft.node_id} if error is None else raft.connected
    unused = set(raft.keepers.connected) - configuration.members if configuration.voters else set()
    recovering_members = known_recovering(raft)
    lagging = lagging_members(raft)
    in_cluster = peers_in_cluster(raft)
    return Status(
        node_id=raft.node_id,
        role=_role(raft),
        term=raft.term,
        leader=raft.leader,
        voted_for=raft.voted_for,
        commit_index=raft.commit_index,
        applied_index=raft.applied_index,
        voters=configuration.voters,
        learners=configuration.learners,
        cluster=own_header(raft).cluster_id,
        connected=tuple(sorted(raft.connected - unused)),
        fault_tolerance=_fault_tolerance(raft, alive - recovering_members - lagging),
        recovering=raft.amnesia.recovering,
        error=error,
        log=LogStatus(
            last_index=raft.log.last_index,
            last_term=raft.log.last_term,
            durable_index=raft.durable_index,
            snapshot_index=0 if raft.snapshot is None else raft.snapshot.index,
            terms=tuple(raft.log.terms()),
        ),
        configuration=ConfigurationStatus(
            outgoing=configuration.outgoing,
            tombstones=configuration.tombstones,
            index=raft.configuration_index,
            settled=not configuration.is_joint and raft.commit_index >= raft.configuration_index,
            target_size=configuration.target_size or raft.config.target_size,
            awaits_voters=awaits_voters(raft),
        ),
        peers=PeersStatus(
            in_cluster=in_cluster,
            old_copies=old_copies(raft),
            incomplete_keepers=tuple(sorted(raft.keepers.exhausted.intersection(in_cluster))),
            voter_priorities=_voter_priorities(raft),
            lagging_members=tuple(sorted(lagging)),
            progress=_progress(raft),
        ),
        state=StateStatus(
            release=configuration.release.number if configuration.release else 0,
            is_draft=configuration.is_draft,
            releases=members_releases(raft),
            blocking_members=blocking_members(raft),
            outdated_members=tuple(sorted(outdated_members(raft))),
        ),
        recovery=RecoveryStatus(
            recovering_members=tuple(sorted(recovering_members)),
            recovered_alone=raft.amnesia.recovered_alone,
            removed_by_recovery=raft.removed_by_recovery,
            log_summaries=_log_summaries(raft),
        ),
    )


def _role(raft: Raft) -> Role:
    votes = raft.node_id in raft.configuration.all_voters
    return Role.LEARNER if raft.role is Role.FOLLOWER and not votes else raft.role


def _voter_priorities(raft: Raft) -> dict[NodeId, int]:
    headers = sorted({**raft.headers, raft.node_id: own_header(raft)}.items())
    return {
        member: 0 if header.is_volatile else header.voter_priority for member, header in headers
    }


def _fault_tolerance(raft: Raft, alive: frozenset[NodeId]) -> int:
    """At least one remaining voter must be able to apply the log, or none can lead."""
    configuration = raft.configuration
    if configuration.keepers:
        return fault_tolerance(configuration, alive)
    able = alive.intersection(configuration.all_voters) - outdated_members(raft)
    return min(fault_tolerance(configuration, alive), max(len(able) - 1, 0))


def _log_summaries(raft: Raft) -> dict[NodeId, PeerLogSummary]:
    return {
        peer: PeerLogSummary(
            summary.last_log_index,
            summary.last_log_term,
            summary.commit_index,
            summary.recovering,
            summary.closed,
        )
        for peer, summary in sorted(raft.log_summaries.items())
        if peer in raft.connected
    }


def _progress(raft: Raft) -> dict[NodeId, PeerStatus]:
    if raft.leadership is None:
        return {}
    return {
        peer: PeerStatus(
            progress.match_index,
            progress.next_index,
            progress.inflight_messages,
            progress.state.value,
        )
        for peer, progress in sorted(raft.leadership.progress.items())
    }
