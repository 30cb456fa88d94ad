"""A member's events, for logs, user interfaces and tests.

Events are derived by comparing successive states of the member, so they cost nothing unless there
is an observer.
"""

from typing import TypeAlias

from msgspec import Struct

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.extensions.amnesia import known_recovering
from wraft.core._consensus.extensions.lagging import lagging_members
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._consensus.raft import Raft
from wraft.core._driver.driver import Driver
from wraft.core._driver.peers.peer_headers import OtherCluster
from wraft.core._types import DRAFT, Index, NodeId, Role, Term, name_of


class RoleChanged(Struct, frozen=True):
    """This member's role has changed."""

    role: Role
    term: Term


class LeaderChanged(Struct, frozen=True):
    """The leader has changed. `leader` is None if this member knows of no leader."""

    leader: NodeId | None
    term: Term


class MembersChanged(Struct, frozen=True):
    """The membership has changed. During joint consensus, `outgoing` are the old voters."""

    voters: tuple[NodeId, ...]
    learners: tuple[NodeId, ...]
    outgoing: tuple[NodeId, ...]


class ConnectionsChanged(Struct, frozen=True):
    """The set of connected peers has changed; `peers` lists all of them."""

    peers: tuple[NodeId, ...]


class SnapshotStored(Struct, frozen=True):
    """This member has taken or received a snapshot of all entries up to `index`."""

    index: Index


class MessagesDropped(Struct, frozen=True):
    """`count` more messages were dropped because they were unreadable or exceeded a limit."""

    count: int


class PeerIncompatible(Struct, frozen=True):
    """`peer` has an incompatible version or app, or is a keeper that was rolled back.

    `message` gives the reason, such as which member to update.
    """

    peer: NodeId
    message: str


class NameShared(Struct, frozen=True):
    """`peer` is running under the same name as this member (`name_of`).

    If either is offline for a while, the other may permanently replace it in the cluster.
    """

    peer: NodeId
    name: str


class OtherClusterFound(Struct, frozen=True):
    """`peer` belongs to a different cluster, which the other fields describe.

    The two clusters ignore each other: see `Status.peers.other_clusters`.
    """

    peer: NodeId
    cluster: str
    voters: int
    commit_index: Index


class StorageSlow(Struct, frozen=True):
    """A write has been in progress for `seconds`, which is `Config.election_timeout`."""

    seconds: float


class LaggingChanged(Struct, frozen=True):
    """`Status.peers.lagging_members` has changed to `members`, which may be empty."""

    members: tuple[NodeId, ...]


class MemberRecovering(Struct, frozen=True):
    """`member` may have lost acknowledged records, and does not vote until it has recovered."""

    member: NodeId


class MemberRecovered(Struct, frozen=True):
    """`member` votes again, because it has caught up or is the only member."""

    member: NodeId


class ReleaseActivated(Struct, frozen=True):
    """The cluster has switched to a newer release of the State."""

    number: int


class MemberOutdated(Struct, frozen=True):
    """`member` has stopped applying entries until it is restarted with a newer program.

    It still stores entries and votes. `error` is the reason, or "" for a remote member.
    """

    member: NodeId
    error: str


class Halted(Struct, frozen=True):
    """This member has stopped. `error` is the reason."""

    error: str


Event: TypeAlias = (
    RoleChanged
    | LeaderChanged
    | MembersChanged
    | ConnectionsChanged
    | SnapshotStored
    | MessagesDropped
    | PeerIncompatible
    | NameShared
    | OtherClusterFound
    | StorageSlow
    | LaggingChanged
    | MemberRecovering
    | MemberRecovered
    | ReleaseActivated
    | MemberOutdated
    | Halted
)


def _members_of(configuration: Configuration) -> MembersChanged:
    return MembersChanged(configuration.voters, configuration.learners, configuration.outgoing)


class Changes:
    """Derives a member's events from what has changed since the last `poll`.

    If the member starts out recovering, the first `poll` reports that too.
    """

    def __init__(self, driver: Driver) -> None:
        self.driver = driver
        self._was_slow = False
        self._lagging: frozenset[NodeId] = frozenset()
        self._other_clusters: dict[NodeId, OtherCluster] = {}
        self._outdated: frozenset[NodeId] = frozenset()
        self._release = driver.audit.configuration.release
        alone = driver.raft.amnesia.recovered_alone
        self._recovering = frozenset((driver.raft.node_id,)) if alone else frozenset()
        self._remember()

    def poll(self) -> list[Event]:
        """Return the new events in a fixed order, ignoring changes that have since been undone."""
        events: list[Event] = []
        raft = self.driver.raft
        dropped = self.driver.peers.dropped
        role, leader, configuration, connected, snapshot, count, incompatible, error = self._known
        if raft.role is not role:
            events.append(RoleChanged(raft.role, raft.term))
        if raft.leader != leader:
            events.append(LeaderChanged(raft.leader, raft.term))
        if (members := _members_of(raft.configuration)) != _members_of(configuration):
            events.append(members)
        if raft.connected != connected:
            events.append(ConnectionsChanged(tuple(sorted(raft.connected))))
            name = name_of(raft.node_id)
            new_peers = sorted(raft.connected - connected) if name else ()
            events += [NameShared(peer, name) for peer in new_peers if name_of(peer) == name]
        if raft.snapshot is not None and raft.snapshot.index != snapshot:
            events.append(SnapshotStored(raft.snapshot.index))
        if dropped.count != count:
            events.append(MessagesDropped(dropped.count - count))
        if dropped.incompatible:
            events += [
                PeerIncompatible(peer, message)
                for peer, message in sorted(dropped.incompatible.items())
                if incompatible.get(peer) != message
            ]
        other_clusters = self.driver.peers.headers.other_clusters
        if other_clusters != self._other_clusters:
            events += [
                OtherClusterFound(peer, other.cluster, other.voters, other.commit_index)
                for peer, other in sorted(other_clusters.items())
                if peer not in self._other_clusters
            ]
            self._other_clusters = dict(other_clusters)
        events += self._find_slow_storage(raft)
        events += self._find_lagging(raft)
        if raft.amnesia.recovering or raft.amnesia.recovering_members or self._recovering:
            events += self._find_recovering(raft)
        events += self._find_releases(raft)
        if self.driver.error is not None and error is None:
            events.append(Halted(self.driver.error))
        if events:
            self._remember()
        return events

    def _find_slow_storage(self, raft: Raft) -> list[Event]:
        timeout = raft.config.election_timeout
        was_slow, self._was_slow = self._was_slow, raft.pending_writes.is_stalled(raft.now, timeout)
        return [StorageSlow(timeout)] if self._was_slow and not was_slow else []

    def _find_lagging(self, raft: Raft) -> list[Event]:
        before, self._lagging = self._lagging, lagging_members(raft)
        return [] if self._lagging == before else [LaggingChanged(tuple(sorted(self._lagging)))]

    def _find_recovering(self, raft: Raft) -> list[Event]:
        before, self._recovering = self._recovering, known_recovering(raft)
        recovered = before - self._recovering
        if raft.role is not Role.LEADER:
            # Only a leader tracks its peers' recovery, and it forgets that when it steps down.
            recovered &= {raft.node_id}
        return [
            *(MemberRecovering(member) for member in sorted(self._recovering - before)),
            *(MemberRecovered(member) for member in sorted(recovered)),
        ]

    def _find_releases(self, raft: Raft) -> list[Event]:
        outdated = outdated_members(raft)
        before = self._outdated
        release = self.driver.audit.configuration.release
        earlier = self._release
        self._outdated = outdated
        self._release = release
        error = self.driver.health.error or ""
        return [
            *(
                [ReleaseActivated(release.number)]
                if release and release != DRAFT and earlier not in (None, release)
                else []
            ),
            *(
                MemberOutdated(member, error if member == raft.node_id else "")
                for member in sorted(outdated - before)
            ),
        ]

    def _remember(self) -> None:
        raft = self.driver.raft
        dropped = self.driver.peers.dropped
        self._known = (
            raft.role,
            raft.leader,
            raft.configuration,
            raft.connected,
            0 if raft.snapshot is None else raft.snapshot.index,
            dropped.count,
            dict(dropped.incompatible),
            self.driver.error,
        )
