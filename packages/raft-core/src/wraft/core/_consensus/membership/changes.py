"""Membership changes, requested by a client or initiated by the leader.

Only one change is in progress at a time, and voters change through a joint configuration (paper,
section 6; thesis, chapter 4). A new voter is a learner until it has caught up. Each requested
change has a name that is recorded in the log, so it takes effect only once, even if it is retried
under another leader.
"""

from collections import Counter

from msgspec.structs import replace

from wraft.core._consensus import transfer
from wraft.core._consensus.configuration import (
    MAX_CHOSEN,
    MAX_CONFIGURATION_BYTES,
    Configuration,
    encode_configuration,
    encoded_size,
)
from wraft.core._consensus.extensions import amnesia
from wraft.core._consensus.extensions.idle_heartbeats import reply_timeout
from wraft.core._consensus.extensions.releases import next_release
from wraft.core._consensus.membership.automatic import next_configuration, next_learners
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.quorum import majority_value
from wraft.core._consensus.state import CatchUpRound, Leadership, PendingChange, RaftState
from wraft.core._types import (
    ANY_INDEX,
    AUTOMATIC,
    CONFIGURATION,
    LOCAL,
    MAX_METADATA_BYTES,
    NO_CHANGE,
    Entry,
    NodeId,
    is_keeper,
)
from wraft.core._wire.messages import (
    DONE,
    REFUSED,
    STALE,
    TRY_AGAIN,
    ForwardedChange,
    MembersChange,
    OperationReply,
    OperationStatus,
)
from wraft.core.errors import OperationRefused

# --- changes that a client requests -------------------------------------------------------------


def on_change(
    raft: RaftState, leadership: Leadership, origin: NodeId, request: ForwardedChange
) -> None:
    """Start the change, or reject the request.

    :param origin: the member that forwards the request, or `LOCAL`
    """
    pending = leadership.pending_change
    if pending is not None and pending.request.name == request.name:
        pending.origin = origin
        pending.request = request
        return
    configuration = raft.configuration
    if configuration.change != request.name and (
        request.expected_change != configuration.change
        or request.expected_index not in (ANY_INDEX, raft.configuration_index)
    ):
        _reply(raft, origin, request, STALE, _why_stale(raft, request))
        return
    settled = raft.commit_index >= max(leadership.term_start, raft.configuration_index)
    if (
        pending is not None
        or not settled
        or configuration.is_joint
        or leadership.transfer is not None
    ):
        reason = "another change or a transfer is in progress, or the term has just started"
        _reply(raft, origin, request, TRY_AGAIN, reason)
        return
    try:
        check_change(configuration, request.change)
    except OperationRefused as error:
        _reply(raft, origin, request, REFUSED, str(error))
        return
    leadership.pending_change = PendingChange(
        origin=origin, request=request, deadline=raft.now + raft.config.catch_up_timeout
    )
    _advance_change(raft, leadership, leadership.pending_change)


def _why_stale(raft: RaftState, request: ForwardedChange) -> str:
    if request.expected_change == raft.configuration.change:
        return (
            f"the members have changed: expected index {request.expected_index}, "
            f"current index {raft.configuration_index}"
        )
    return f"another client has changed the members, in entry {raft.configuration_index}"


def _reply(
    raft: RaftState,
    to: NodeId,
    request: ForwardedChange,
    status: OperationStatus,
    reason: str = "",
) -> None:
    made = any(earlier.change == request.name for _, earlier in raft.configurations)
    reply = OperationReply(
        name=request.name,
        attempt=request.attempt,
        status=status,
        reason=reason,
        index=raft.configuration_index,
        change=request.name if made else raft.configuration.change,
    )
    raft.reply(to, reply)


def _finish_change(
    raft: RaftState,
    leadership: Leadership,
    pending: PendingChange,
    status: OperationStatus,
    reason: str = "",
) -> None:
    leadership.pending_change = None
    _reply(raft, pending.origin, pending.request, status, reason)


def _advance_change(raft: RaftState, leadership: Leadership, pending: PendingChange) -> None:
    """Take the next step of a change. All configurations in the log must be committed."""
    name = pending.request.name
    configuration = raft.configuration
    target = apply_change(configuration, pending.request.change, name)
    if replace(target, change=configuration.change) == configuration:
        _finish_change(raft, leadership, pending, DONE)
        return
    ready = {*configuration.voters, raft.node_id, *caught_up(raft, leadership)}
    behind = sorted(set(target.voters) - ready)
    if not behind:
        if missing := _missing_voters(raft, leadership, target):
            silent = ", ".join(missing)
            reason = f"the new voters would have no majority: {silent} cannot be reached"
            _finish_change(raft, leadership, pending, REFUSED, reason)
        else:
            append(raft, leadership, configuration.first_step_to(target), pending)
    elif raft.now >= pending.deadline:
        reason = (
            f"{', '.join(behind)} did not catch up within {raft.config.catch_up_timeout:g} s; "
            "the voters are unchanged"
        )
        _finish_change(raft, leadership, pending, REFUSED, reason)
    elif not configuration.members.issuperset(behind):
        learners = {*configuration.learners, *behind}
        target = configuration.with_members(configuration.voters, learners)
        append(raft, leadership, replace(target, change=name), pending)


def _missing_voters(raft: RaftState, leadership: Leadership, target: Configuration) -> list[NodeId]:
    """Return the new voters that have gone silent, or none if the rest are a majority.

    A recovering member counts as missing: if this leader failed, it could not vote.
    """
    limit = raft.now - raft.leader_timeout()

    def heard(member: NodeId) -> float:
        if member in raft.amnesia.recovering_members:
            return limit
        return raft.now if member == raft.node_id else leadership.progress[member].last_heard

    if majority_value(target.voters, heard) > limit:
        return []
    return [member for member in target.voters if heard(member) <= limit]


# --- changes that the leader makes itself -------------------------------------------------------


def reconfigure(raft: RaftState, leadership: Leadership) -> None:
    """Take the next step of a change, if the last one is committed.

    In order of priority: leave a joint configuration, advance a requested change, hand over if this
    member should not lead, replace lost voters, grow, switch the release, or set the quota.
    """
    _update_rounds(raft, leadership)
    if raft.commit_index < max(leadership.term_start, raft.configuration_index):
        return
    configuration = raft.configuration
    if configuration.is_joint:
        append(raft, leadership, configuration.leave_joint())
        return
    if leadership.pending_change is not None and raft.releases.can_apply:
        _advance_change(raft, leadership, leadership.pending_change)
        if leadership.pending_change is not None:
            return
    if transfer.should_hand_over(raft):
        transfer.hand_over(raft, leadership)
    elif leadership.transfer is None:
        if configuration.keepers:
            grown = next_learners(raft, leadership)
        else:
            ready = configuration.replicas.intersection(caught_up(raft, leadership))
            grown = next_configuration(raft, leadership, sorted(ready))
        if grown is not None:
            append(raft, leadership, grown)
        switch_release(raft, leadership)
        _set_quota(raft, leadership)


def switch_release(raft: RaftState, leadership: Leadership) -> None:
    """Switch to the release that the members offer, if any.

    This changes no quorum, so it need not wait until the leader has committed an entry of its term.
    """
    configuration = raft.configuration
    # A closed cluster keeps its release, so that all members start its successor with the same.
    if raft.commit_index < raft.configuration_index or configuration.is_closed:
        return
    if configuration.release is not None and (release := next_release(raft)):
        append(raft, leadership, replace(configuration, release=release))


def _set_quota(raft: RaftState, leadership: Leadership) -> None:
    """Append a configuration with this leader's quota, if it differs.

    The quota is in the log so that all members reject the same commands, whatever their settings.
    """
    configuration, wanted = raft.configuration, raft.config.quota_bytes
    if (
        wanted not in (0, configuration.quota_bytes)
        and raft.commit_index >= raft.configuration_index
    ):
        append(raft, leadership, replace(configuration, quota_bytes=wanted))


def append(
    raft: RaftState,
    leadership: Leadership,
    configuration: Configuration,
    requested: PendingChange | None = None,
) -> None:
    """Append a configuration, recording who requested it. It takes effect immediately."""
    by = via = AUTOMATIC
    if requested is not None:
        by = requested.request.change.by
        via = raft.node_id if requested.origin == LOCAL else requested.origin
    index = raft.log.last_index + 1
    data = encode_configuration(replace(configuration, by=by, via=via))
    leadership.unapplied_bytes += len(data)
    raft.append((Entry(index=index, term=raft.term, kind=CONFIGURATION, data=data),))
    update_progress(raft, leadership)


def update_progress(raft: RaftState, leadership: Leadership) -> None:
    """Track the progress of exactly the other members of the current configuration.

    The first message to a new member carries the last entry, and so probes for all earlier ones.
    """
    others = raft.configuration.members - {raft.node_id}
    for gone in leadership.progress.keys() - others:
        del leadership.progress[gone]
    for peer in sorted(others - leadership.progress.keys()):
        next_index = max(raft.log.last_index, raft.log.first_index)
        leadership.progress[peer] = PeerProgress(next_index, raft.now)
        amnesia.set_goal(raft, leadership, peer)


# --- learners that catch up ---------------------------------------------------------------------


def _learners(raft: RaftState) -> list[NodeId]:
    """Return the learners except this leader: a demoted leader leads until it has handed over."""
    return [learner for learner in raft.configuration.learners if learner != raft.node_id]


def _update_rounds(raft: RaftState, leadership: Leadership) -> None:
    limit = raft.config.election_timeout
    rounds = leadership.catch_up_rounds
    for learner in _learners(raft):
        current = rounds.get(learner)
        if current is None:
            rounds[learner] = CatchUpRound(
                goal=raft.log.last_index, started=raft.now, keeps_up=False
            )
        elif leadership.progress[learner].match_index >= current.goal:
            in_time = raft.now - current.started < limit
            rounds[learner] = CatchUpRound(
                goal=raft.log.last_index, started=raft.now, keeps_up=in_time
            )
        elif raft.now - current.started >= limit:
            current.keeps_up = False


def caught_up(raft: RaftState, leadership: Leadership) -> list[NodeId]:
    """Return the learners that can become voters.

    They replied recently, are not recovering, and either have all committed entries or keep up.
    """
    rounds = leadership.catch_up_rounds
    return [
        learner
        for learner in _learners(raft)
        if learner not in raft.amnesia.recovering_members
        and raft.now - leadership.progress[learner].last_heard < reply_timeout(raft)
        and (
            leadership.progress[learner].match_index >= raft.commit_index
            or (learner in rounds and rounds[learner].keeps_up)
        )
    ]


# --- whether a requested change is possible, and its result ---------------------------------------


def apply_change(configuration: Configuration, change: MembersChange, name: str) -> Configuration:
    """Return the configuration after the change. The current one must not be joint.

    The result is the same if the change is already partly made, so that a new leader can finish it.
    """
    if change.keepers is not None:
        target = configuration.with_members(change.keepers, configuration.replicas)
        # All other keepers are removed permanently, so that they can delete their copies.
        tombstones = configuration.tombstones_with(configuration.members - target.members)
        return replace(target, tombstones=tombstones, chosen=(), change=name)
    voters = {*configuration.voters, *change.add}
    voters.difference_update(change.demote, change.remove)
    learners = {*configuration.learners, *change.demote} - set(change.remove)
    tombstones = configuration.tombstones_with(change.remove)
    target_size = configuration.target_size
    if change.target_size is not None:
        target_size = change.target_size
    elif len(voters) < len(configuration.voters):
        # Otherwise the leader would replace the voters that the client has just removed.
        target_size = len(voters)
    return replace(
        configuration.with_members(voters, learners),
        tombstones=tombstones,
        target_size=target_size,
        change=name,
        chosen=_chosen(configuration, change),
        awaits_voters=configuration.awaits_voters and change.target_size != 1,
        metadata=configuration.metadata_with(change.metadata),
    )


def _chosen(configuration: Configuration, change: MembersChange) -> tuple[NodeId, ...]:
    """Return the members whose roles clients have chosen since the target size was last set."""
    named = {*change.add, *change.demote}
    earlier = configuration.chosen if change.target_size is None else ()
    kept = [member for member in earlier if member not in named.union(change.remove)]
    surplus = len(kept) + len(named) - MAX_CHOSEN
    return (*kept[max(surplus, 0) :], *sorted(named))


def check_change(configuration: Configuration, change: MembersChange) -> None:
    """Check that a change is possible.

    A change that has already been made is possible: the client may have retried its request.

    :raises OperationRefused: it is impossible
    """
    named = Counter([*change.add, *change.demote, *change.remove])
    if not named and change.target_size is None and not change.metadata and change.keepers is None:
        raise OperationRefused("the change is empty")
    if any(map(is_keeper, named)) or not all(map(is_keeper, change.keepers or ())):
        raise OperationRefused(
            "keepers are changed as a set, separately from members: use set_keepers"
        )
    if configuration.keepers and change.add:
        raise OperationRefused(
            "only keepers vote in this cluster, so a member cannot become a voter"
        )
    if change.target_size is not None and change.target_size < 0:
        raise OperationRefused(f"the target size must not be negative: {change.target_size}")
    known = configuration.members | set(configuration.tombstones)
    for members, reason in (
        ({member for member, times in named.items() if times > 1}, "named more than once"),
        (
            (named.keys() - set(change.remove)) & set(configuration.tombstones),
            "removed members cannot return; start again with empty storage and a new id",
        ),
        (
            set(change.keepers or ()) & set(configuration.tombstones),
            "this copy was removed from the cluster; try again when its keeper has deleted it",
        ),
        (
            {*change.demote, *change.remove} - known,
            "not a member of this cluster",
        ),
    ):
        if members:
            raise OperationRefused(f"{', '.join(sorted(members)):.1000}: {reason}")
    _check_target(configuration, apply_change(configuration, change, NO_CHANGE))


def _check_target(configuration: Configuration, target: Configuration) -> None:
    if not target.voters:
        raise OperationRefused("a cluster needs at least one voter")
    grows = target.members - configuration.members
    if grows and encoded_size(replace(target, metadata=())) > MAX_CONFIGURATION_BYTES:
        raise OperationRefused(f"{len(target.members)} members are too many: remove some first")
    size = encoded_size(target.metadata)
    if size > MAX_METADATA_BYTES and size > encoded_size(configuration.metadata):
        raise OperationRefused(
            f"the cluster's metadata, such as its tokens, needs {size} bytes, but is limited to "
            f"{MAX_METADATA_BYTES}: delete some first"
        )
