"""Members that cannot apply an entry: versions of the state, and entries that are skipped.

**Versions of the state**

Members run different programs while they are updated one after the other. Each says in the header
of its messages which version of the state it can apply. The leader raises the version of the
cluster, with a configuration entry, once every member can apply it. It never goes down. So the
version in force at an entry is that of the last configuration before it, on every member.

A member may still get an entry that it cannot apply: it was started with an older program, say. Its
state stays where it is, but it stores entries and votes as before, so the cluster loses no fault
tolerance. A restart with a newer program continues from there. Meanwhile it should not lead,
because a leader answers for its state:

- A leader that cannot apply an entry transfers its leadership.
- A voter in this situation does not campaign, unless another voter is connected that can apply the
  log and does not win within an election timeout. That one may lack committed entries, or not know
  yet that it is a voter. This member then leads until it has brought the other one up to date.

**Skipped entries**

No voter can apply an entry if ``State.apply`` runs out of memory or stack.
An endless recursion in ``apply`` stops the state of every member at the same entry. The cluster
then skips this entry: its commands fail, and their callers get ``CommandFailed``. But no member can
decide that alone. Such an error depends on the machine and on Python's version, so another member
may have applied the entry, and a client may have its result. These are the rules:

- A member says that it is *exhausted* at an entry, in its header and in its replies to the leader.
  It does so only if it has never applied the entry. If the entry was in its journal when it
  started, an earlier incarnation may have applied it, unless the journal says that this one was
  exhausted. That note is removed before the member tries the entry again.
- If all voters are connected and exhausted, one of them may lead. It appends a HOLD for the last
  entry at which one of them is exhausted. A member that has a HOLD in its log does not apply the
  entry, not even after a restart with another program.
- When all voters have acknowledged the HOLD, and were still exhausted, the leader appends a SKIP.
  Now every voter has the HOLD, so none ever applies the entry.
- A HOLD without a SKIP ends when an entry of a newer term or another HOLD is committed: then the
  leader that appended it can append no SKIP for it any more.
- When the SKIP is committed, each member returns to its last snapshot and applies the log again
  without the entry. So nothing remains of what the failed call has changed. Then it takes a new
  snapshot, so that new members do not receive the entry.

All voters are those since the entry, also removed ones. If one is away, or may have applied the
entry, nothing is skipped. If one can apply the log, it leads, and applies the entry.

Others cannot have applied the entry. A learner applies only what its leader has applied. A leader
that is no longer a voter takes no proposals, because it could apply them and be gone.

A storage that loses records can lose a HOLD, so a member may have applied the entry when it
receives the SKIP. It also returns to its last snapshot, or stops applying if that is too new.
"""

from collections.abc import Collection

from wraft.core.consensus.effects import ApplyFailed
from wraft.core.consensus.leadership import Leadership
from wraft.core.consensus.progress import PeerProgress
from wraft.core.consensus.state import RaftState
from wraft.core.types import Index, NodeId, RequestId
from wraft.core.wire.entries import HOLD, SKIP, Entry, EntryKind, name_entry, named_entry
from wraft.core.wire.messages import (
    NO_HEADER,
    TOO_NEW,
    Answer,
    AppendReply,
    StateVersions,
    encode_versions,
)


def on_apply_failed(raft: RaftState, item: ApplyFailed) -> None:
    """Apply nothing more until the next start, or until all members skip the entry."""
    raft.can_apply = False
    raft.applied_index = item.applied_index
    # It says that it is exhausted only if it has never applied the entry.
    index = item.applied_index + 1
    is_new = index > raft.skips.known_index and not raft.recovering
    if item.exhausted and (is_new or index == raft.skips.exhausted_before):
        raft.skips.exhausted_at = index
        raft.pending_writes.hard_state = True
    raft.reconsider_members()


def may_lead(raft: RaftState, peer: NodeId) -> bool:
    """Whether a peer can apply all entries, as far as this member knows."""
    header = raft.headers.get(peer)
    if header is None:
        return True
    return header.can_apply and header.state_version >= raft.configuration.state_version


def sees_able_voter(raft: RaftState) -> bool:
    """Whether another voter is connected that can apply all entries."""
    return any(may_lead(raft, peer) for peer in raft.configuration.all_voters & raft.connected)


def may_campaign(raft: RaftState) -> bool:
    """Whether a voter that cannot apply the log may start an election.

    It may if another one that can is connected, or if all can skip an entry together.
    """
    return sees_able_voter(raft) or bool(exhausted_voters(raft))


def lets_others_campaign(raft: RaftState) -> bool:
    """At an election timeout: return whether this voter waits for another one.

    One that cannot apply the log does so once, because one that can may win meanwhile.
    """
    if raft.can_apply or raft.has_waited:
        return False
    raft.become_follower(raft.term, None)
    raft.has_waited = True
    raft.reset_election_timer()
    return True


def outdated_members(raft: RaftState) -> frozenset[NodeId]:
    """Return the members that cannot apply all entries, as far as this one knows."""
    return frozenset(
        member
        for member in raft.configuration.members
        if not (raft.can_apply if member == raft.node_id else may_lead(raft, member))
    )


def common_version(raft: RaftState) -> int:
    """Return the latest version that all members can apply. A member that has not said it has 0."""
    return min(members_versions(raft).values())


def why_no_upgrade(raft: RaftState) -> str | None:
    """Return which members prevent a newer version of the state; None: the newest can be used."""
    versions = members_versions(raft)
    newest, used = max(versions.values()), raft.configuration.state_version
    if min(versions.values()) > used or newest <= used:
        return None
    names = ", ".join(f"{name} (version {of})" for name, of in versions.items() if of <= used)
    return f"the cluster uses version {used} of the state: first update {names}"


def members_versions(raft: RaftState) -> dict[NodeId, int]:
    """Return the latest version that each member can apply, as far as this leader knows."""
    return {member: version_of(raft, member) for member in sorted(raft.configuration.members)}


def version_of(raft: RaftState, member: NodeId) -> int:
    """Return the latest version that a member can apply, as far as this one knows."""
    if member == raft.node_id:
        return raft.state_version
    return raft.headers.get(member, NO_HEADER).state_version


def refuse_too_new(raft: RaftState, request: RequestId) -> Answer:
    """Return the answer to a command that some members cannot apply."""
    versions = StateVersions(raft.configuration.state_version, members_versions(raft))
    return Answer(request, TOO_NEW, encode_versions(versions))


# --- skipped entries: the leader's part -----------------------------------------------------------


def exhausted_voters(raft: RaftState) -> dict[NodeId, Index]:
    """Return where each voter is exhausted.

    Those are all voters since this member's entry. Empty if one is away or not exhausted.
    """
    if not raft.skips.exhausted_at:
        return {}
    found = {raft.node_id: raft.skips.exhausted_at}
    for peer in voters_since(raft, raft.skips.exhausted_at) - {raft.node_id}:
        found[peer] = raft.headers.get(peer, NO_HEADER).exhausted_at
        if peer not in raft.connected or not found[peer]:
            return {}
    return found


def voters_since(raft: RaftState, index: Index) -> frozenset[NodeId]:
    """Return all that were voters at entry ``index`` or later. It must not be compacted."""
    first = max(start for start, _ in raft.configurations if start <= index)
    since = [each.all_voters for start, each in raft.configurations if start >= first]
    return frozenset().union(*since)


def advance_skip(raft: RaftState, leadership: Leadership, exhausted: dict[NodeId, Index]) -> None:
    """Take the next step to skip the last entry at which a voter is exhausted.

    If others are exhausted at earlier entries, they may not know yet that these are skipped, and
    could apply this one. So the leader gives them the time of an election timeout.

    :param exhausted: where each voter is exhausted
    """
    if exhausted != leadership.exhausted:
        leadership.exhausted, leadership.exhausted_since = exhausted, raft.now
    index = max(exhausted.values())
    waits = raft.now < leadership.exhausted_since + raft.config.election_timeout
    if waits and min(exhausted.values()) < index:
        return
    last = raft.skips.entries[-1] if raft.skips.entries else None
    if last is None or last.term != raft.term or last.index <= raft.skips.last_skip:
        _hold(raft, leadership, index)
    elif last.kind == SKIP:
        return  # It is not committed yet.
    elif named_entry(last) != index:
        _hold(raft, leadership, index)
    elif (
        leadership.holders >= voters_since(raft, index) - {raft.node_id}
        and raft.pending_writes.durable_index >= last.index
    ):
        _append(raft, leadership, SKIP, index)


def _hold(raft: RaftState, leadership: Leadership, index: Index) -> None:
    leadership.holders.clear()
    _append(raft, leadership, HOLD, index)


def _append(raft: RaftState, leadership: Leadership, kind: EntryKind, index: Index) -> None:
    data = name_entry(index)
    leadership.uncommitted_bytes += len(data)
    raft.append((Entry(raft.log.last_index + 1, raft.term, kind, data),))


def on_held(raft: RaftState, leadership: Leadership, sender: NodeId, message: AppendReply) -> None:
    """Note that an exhausted voter has the HOLD, if this reply shows it."""
    last = raft.skips.entries[-1] if raft.skips.entries else None
    if (
        last is not None
        and last.term == raft.term
        and message.accepted
        and message.match_index >= last.index
        and message.exhausted_at <= named_entry(last)
    ):
        leadership.holders.add(sender)
        leadership.reconsider = True


# --- skipped entries: every member's part ---------------------------------------------------------


def next_to_apply(raft: RaftState, limit: Index) -> tuple[Index, Collection[Index]]:
    """Return the last entry that the state may apply now, and the entries to skip.

    If a new one must be skipped, the state starts again from its last snapshot.

    :param limit: all entries up to here are committed and durable
    """
    start = 0 if raft.snapshot is None else raft.snapshot.index
    entries = [entry for entry in raft.skips.entries if entry.index > start]
    skips = [entry for entry in entries if entry.kind == SKIP and entry.index <= limit]
    skipped = {named_entry(entry) for entry in skips}
    new = [named_entry(entry) for entry in skips if entry.index > raft.skips.last_skip]
    if new:
        raft.skips.last_skip = skips[-1].index
        if not raft.can_apply or min(new) <= raft.applied_index:
            raft.can_apply = True
            raft.skips.known_index = max(raft.skips.known_index, raft.applied_index)
            raft.skips.exhausted_at = raft.skips.exhausted_before = raft.applied_index = 0
            if raft.leadership is not None:
                raft.leadership.uncommitted_bytes = raft.unapplied_bytes()
    term = raft.log.term_at(limit) or 0
    holds = [entry for entry in entries if entry.kind == HOLD]
    newest = max((entry.index for entry in holds if entry.index <= limit), default=0)
    held = {named_entry(hold) for hold in holds if hold.index >= newest and hold.term >= term}
    if not raft.pending_writes.durable_write:
        held.add(raft.skips.exhausted_before)  # The journal still says that it was never applied.
    start = max(start, raft.applied_index)
    return min([limit, *(index - 1 for index in held - skipped if index > start)]), skipped


def commit_index_for(raft: RaftState, peer: NodeId, progress: PeerProgress) -> Index:
    """Return the commit index that a leader tells a peer.

    A learner may apply only what the leader has applied. And it must have a HOLD or SKIP before it
    may apply the entry that this names. If the log is compacted there, it first gets the snapshot.
    """
    if peer not in raft.configuration.learners:
        return raft.commit_index
    match_index = progress.match_index
    if match_index < raft.log.base_index:
        return 0
    missing = [named_entry(entry) for entry in raft.skips.entries if entry.index > match_index]
    return min([raft.commit_index, raft.applied_index, *(index - 1 for index in missing)])


def last_skip_until(raft: RaftState, index: Index) -> Index:
    """Return the last HOLD or SKIP up to ``index``; 0 if there is none.

    A snapshot replaces the log up to there.
    """
    return max((entry.index for entry in raft.skips.entries if entry.index <= index), default=0)


def on_compacted(raft: RaftState) -> None:
    """Forget each HOLD and SKIP that is no longer in the log."""
    raft.skips.entries = [
        entry for entry in raft.skips.entries if entry.index > raft.log.base_index
    ]
