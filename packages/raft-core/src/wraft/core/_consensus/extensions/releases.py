"""Switching between releases, and members that cannot apply an entry.

Each entry is applied by the release in the last configuration before it
(`_release.catalog`). A member with a newer release *offers* it in its header, once it has
migrated a copy of its state. The leader switches when all members offer the same release, so until
then any of them can go back to its earlier program.

Where members cannot be restarted in turn, one offer suffices: see
`Config.switch_immediately`. If that is a learner, an older voter continues to lead on its behalf.
A cluster that began without a release never gets one, as nobody knows what code applied its log.

A member may still receive an entry that it cannot apply, for example if it was started with an
older program. Its state stops advancing until a restart or a snapshot, but it still stores entries
and votes, so the cluster loses no fault tolerance. Meanwhile it should not lead, because a
leader returns the results of commands:

- A leader that cannot apply an entry transfers its leadership.
- Such a voter campaigns only if a connected voter can apply the log but does not win within an
  election timeout, perhaps because it lacks committed entries or does not yet know that it is a
  voter. The outdated member then leads until the other has caught up.

If no voter can apply the entry, there is no leader. Skipping it is left to an operator
(`wraft.core.recovery`), because another member may have applied it, and a client may have
seen its result.
"""

from msgspec.structs import replace

from wraft.core._consensus.effects import ApplyFailed, UpgradeOffered
from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId, Release
from wraft.core._wire.messages import NO_HEADER


def on_apply_failed(raft: RaftState, item: ApplyFailed) -> None:
    """Apply nothing more until the next start, or until a leader's snapshot replaces the entry."""
    raft.releases.can_apply = False
    raft.applied_index = item.applied_index
    raft.reconsider_members()


def can_apply(raft: RaftState, member: NodeId) -> bool:
    """Whether a member can apply all entries, as far as this one knows."""
    if member == raft.node_id:
        return raft.releases.can_apply
    return raft.headers.get(member, NO_HEADER).can_apply


def sees_able_member(raft: RaftState) -> bool:
    """Whether another member is connected that can apply all entries, and that needs a leader."""
    configuration = raft.configuration
    serves_learners = configuration.keepers or raft.config.switch_immediately
    return any(
        can_apply(raft, peer)
        for peer in configuration.replicas & raft.connected
        if serves_learners or peer in configuration.all_voters or _switches_immediately(raft, peer)
    )


def may_campaign(raft: RaftState) -> bool:
    """Whether this voter can apply the log, or could replicate it to one that can."""
    return raft.releases.can_apply or sees_able_member(raft)


def lets_others_campaign(raft: RaftState) -> bool:
    """At an election timeout, return whether this voter lets another one go first.

    A voter that cannot apply the log waits once, so that one that can has a chance to win.
    """
    if raft.releases.can_apply or raft.releases.has_waited:
        return False
    raft.become_follower(raft.term, None)
    raft.releases.has_waited = True
    raft.reset_election_timer()
    return True


def outdated_members(raft: RaftState) -> frozenset[NodeId]:
    """Return the members that cannot apply all entries, as far as this one knows."""
    return frozenset(
        replica for replica in raft.configuration.replicas if not can_apply(raft, replica)
    )


# --- switching to a newer release -----------------------------------------------------------------


def on_upgrade_offered(raft: RaftState, item: UpgradeOffered) -> None:
    raft.releases.upgrade = item.old, item.new
    raft.reconsider_members()


def forget_offers(raft: RaftState) -> None:
    """Withdraw the offers of disconnected peers, which may return with their earlier program."""
    raft.headers = {
        peer: header if peer in raft.connected else replace(header, upgrade=None)
        for peer, header in raft.headers.items()
    }


def own_upgrade(raft: RaftState) -> tuple[Release, Release] | None:
    """Return the cluster's release and this member's, if this member offers to switch."""
    upgrade = raft.releases.upgrade
    return upgrade if _offered(raft, upgrade) and raft.releases.can_apply else None


def next_release(raft: RaftState) -> Release | None:
    """Return the release that the leader should switch to now, if any."""
    offers = _offers(raft)
    if blocking_members(raft):
        offers = {
            member: new for member, new in offers.items() if _switches_immediately(raft, member)
        }
    return _newest(offers)


def blocking_members(raft: RaftState) -> tuple[NodeId, ...]:
    """Return the members that do not offer the newest release that another one offers."""
    offers = _offers(raft)
    newest = _newest(offers)
    return tuple(
        replica for replica in sorted(raft.configuration.replicas) if offers.get(replica) != newest
    )


def members_releases(raft: RaftState) -> dict[NodeId, int]:
    """Return the number of each member's own release, or 0 if it is unknown."""
    numbers = {peer: header.release for peer, header in raft.headers.items()}
    numbers[raft.node_id] = raft.releases.release_number
    return {member: numbers.get(member, 0) for member in sorted(raft.configuration.replicas)}


def _offers(raft: RaftState) -> dict[NodeId, Release]:
    upgrades = {peer: header.upgrade for peer, header in raft.headers.items()}
    upgrades[raft.node_id] = own_upgrade(raft)
    return {
        member: release
        for member in sorted(raft.configuration.replicas)
        if (release := _offered(raft, upgrades.get(member)))
    }


def _offered(raft: RaftState, upgrade: tuple[Release, Release] | None) -> Release | None:
    """Return the release that an upgrade leads to, if it starts from the cluster's."""
    if upgrade is None:
        return None
    old, new = upgrade
    return new if old == raft.configuration.release else None


def _newest(offers: dict[NodeId, Release]) -> Release | None:
    return max(offers.values(), key=lambda release: release.number, default=None)


def _switches_immediately(raft: RaftState, member: NodeId) -> bool:
    if member == raft.node_id:
        return raft.config.switch_immediately
    return raft.headers.get(member, NO_HEADER).switch_immediately
