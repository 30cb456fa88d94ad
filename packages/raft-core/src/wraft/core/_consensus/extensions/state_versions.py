"""State versions, and members that cannot apply an entry.

During a rolling update, members run different programs, and each announces in its header the latest
state version that it supports. Once all support a version, the leader adopts it with a
configuration entry. The version never decreases, and on every member, an entry is applied with the
version of the last configuration before it.

An app built for browsers has releases instead (``_state_machine.releases``). Its members cannot be
restarted in turn, so the leader switches to a newer release as soon as one member has it. If only a
learner has it, an older voter continues to lead on its behalf. A cluster that began without a
release never gets one, because nobody knows what code applied its log.

A member may still receive an entry that it cannot apply, for example if it was started with an
older program. Its state stops advancing until it is restarted with a newer one, but it still stores
entries and votes, so the cluster loses no fault tolerance. Meanwhile it should not lead, because a
leader returns the results of commands:

- A leader that cannot apply an entry transfers its leadership.
- Such a voter campaigns only if a connected voter can apply the log but does not win within an
  election timeout, perhaps because it lacks committed entries or does not yet know that it is a
  voter. The outdated member then leads until the other has caught up.

If no voter can apply the entry, there is no leader. Skipping it is left to an operator
(``wraft.core.recovery``), because another member may have applied it, and a client may have
seen its result.
"""

from wraft.core._consensus.effects import ApplyFailed, Proposed
from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId, Release, RequestId
from wraft.core._wire.messages import (
    NO_HEADER,
    NOT_LEADER,
    TOO_NEW,
    Answer,
    StateVersions,
    encode_versions,
)


def on_apply_failed(raft: RaftState, item: ApplyFailed) -> None:
    """Apply nothing more until the next start, or until a leader's snapshot replaces the entry."""
    raft.versions.can_apply = False
    raft.applied_index = item.applied_index
    raft.reconsider_members()


def may_lead(raft: RaftState, member: NodeId) -> bool:
    """Whether a member can apply all entries, as far as this one knows."""
    if member == raft.node_id:
        return raft.versions.can_apply
    header = raft.headers.get(member)
    if header is None:
        return True
    return header.can_apply and header.state_version >= raft.configuration.state_version


def sees_able_member(raft: RaftState) -> bool:
    """Whether another member is connected that can apply all entries, and that needs a leader."""
    configuration = raft.configuration
    with_learners = configuration.keepers or configuration.release
    members = configuration.replicas if with_learners else configuration.all_voters
    return any(may_lead(raft, peer) for peer in members & raft.connected)


def may_campaign(raft: RaftState) -> bool:
    """Whether this voter can apply the log, or could replicate it to one that can."""
    return raft.versions.can_apply or sees_able_member(raft)


def lets_others_campaign(raft: RaftState) -> bool:
    """At an election timeout, return whether this voter lets another one go first.

    A voter that cannot apply the log waits once, so that one that can has a chance to win.
    """
    if raft.versions.can_apply or raft.versions.has_waited:
        return False
    raft.become_follower(raft.term, None)
    raft.versions.has_waited = True
    raft.reset_election_timer()
    return True


def outdated_members(raft: RaftState) -> frozenset[NodeId]:
    """Return the members that cannot apply all entries, as far as this one knows."""
    return frozenset(one for one in raft.configuration.replicas if not may_lead(raft, one))


def common_version(raft: RaftState) -> int:
    """Return the latest version that all members can apply. An unknown version counts as 0."""
    return min(members_versions(raft).values(), default=0)


def members_versions(raft: RaftState) -> dict[NodeId, int]:
    """Return the latest version that each member can apply, as far as this leader knows."""
    return {member: version_of(raft, member) for member in sorted(raft.configuration.replicas)}


def version_of(raft: RaftState, member: NodeId) -> int:
    """Return the latest version that a member can apply, as far as this one knows."""
    if member == raft.node_id:
        return raft.versions.own
    return raft.headers.get(member, NO_HEADER).state_version


def own_upgrade(raft: RaftState) -> tuple[Release, Release] | None:
    """Return the cluster's release and this member's, if this member's succeeds it."""
    current, releases = raft.configuration.release, raft.versions.releases
    if current is not None and current in releases[:-1] and raft.versions.can_apply:
        return current, releases[-1]
    return None


def defer_until_upgrade(raft: RaftState, proposals: list[Proposed]) -> list[Proposed]:
    """Reject this member's proposals while older code might apply them. They will be retried."""
    if raft.configuration.members and own_upgrade(raft) is None:
        return proposals
    raft.answer("", [Answer(proposal.request, NOT_LEADER) for proposal in proposals])
    return []


def next_release(raft: RaftState) -> Release | None:
    """Return the newest successor of the cluster's release that a member has, if any."""
    headers = (raft.headers.get(peer, NO_HEADER) for peer in sorted(raft.configuration.replicas))
    upgrades = filter(None, [own_upgrade(raft), *(header.upgrade for header in headers)])
    successors = [new for old, new in upgrades if old == raft.configuration.release]
    return max(successors, key=lambda release: release.number, default=None)


def refuse_too_new(raft: RaftState, request: RequestId) -> Answer:
    """Return the answer to a command that some members cannot apply."""
    versions = StateVersions(raft.configuration.state_version, members_versions(raft))
    return Answer(request, TOO_NEW, encode_versions(versions))
