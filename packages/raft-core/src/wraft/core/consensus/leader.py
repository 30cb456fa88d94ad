"""Leaders: the start of a term, heartbeats, check-quorum, and proposals."""

from collections.abc import Sequence
from math import inf

from wraft.core.consensus import idle_heartbeats, reads, replication, transfer
from wraft.core.consensus.effects import Proposed
from wraft.core.consensus.faults import state_versions
from wraft.core.consensus.faults.state_versions import refuse_too_new
from wraft.core.consensus.leadership import FastQuorum
from wraft.core.consensus.membership import changes, other_clusters, removal
from wraft.core.consensus.progress import REPLICATE
from wraft.core.consensus.quorum import quorum_value
from wraft.core.consensus.state import RaftState
from wraft.core.types import LEADER, NodeId
from wraft.core.wire.entries import COMMAND, NOOP, Entry
from wraft.core.wire.messages import (
    NOT_LEADER,
    OVERLOADED,
    Answer,
    ForwardedProposal,
    ForwardReply,
    batches,
)


def start_term(raft: RaftState) -> None:
    """Append a no-op. Once it is committed, so are all entries before it (paper, 5.4.2 and 8)."""
    raft.count_uncommitted()
    raft.heartbeat_deadline = raft.now + raft.config.heartbeat_interval
    raft.fast_quorum = FastQuorum(raft.config.heartbeat_interval) if raft.config.thrifty else None
    raft.reconsider = True
    raft.log_summaries.clear()
    raft.term_start = raft.log.last_index + 1
    reads.start_term(raft)
    raft.append((Entry(raft.term_start, raft.term, NOOP, b""),))
    changes.update_progress(raft)
    idle_heartbeats.on_activity(raft)


def on_step_end(raft: RaftState) -> None:
    """Do what is due at the end of a leader's step, and then send all messages."""
    heartbeat = raft.now >= raft.heartbeat_deadline
    if heartbeat or raft.idle or raft.reconsider:
        idle_heartbeats.check_activity(raft)
    if heartbeat:
        if not _hears_quorum(raft) or _is_blocked(raft):
            raft.become_follower(raft.term, None)
            return
        idle_heartbeats.schedule_heartbeat(raft)
        reads.on_heartbeat(raft)
        raft.reconsider = True
        for progress in raft.progress.values():
            if progress.state is REPLICATE:
                progress.paused = False
    if raft.reconsider:
        raft.reconsider = False
        changes.reconfigure(raft)
        if raft.role is not LEADER:
            return
    if raft.transfer is not None:
        transfer.advance(raft, raft.transfer, heartbeat=heartbeat)
        if raft.role is not LEADER:
            return
    if heartbeat and raft.tombstones:
        removal.notify_removed(raft, raft.tombstones & raft.connected)
    if heartbeat:
        other_clusters.notify_replaced(raft)
    replication.replicate(raft, heartbeat=heartbeat)
    reads.confirm(raft)


def _hears_quorum(raft: RaftState) -> bool:
    """Check-quorum: a leader that no quorum hears steps down (thesis, section 6.2)."""

    def heard(member: NodeId) -> float:
        if member == raft.node_id:
            return raft.now
        return -inf if member in raft.clones else raft.progress[member].last_heard

    # An idle leader expected no replies earlier.
    heard_at = max(quorum_value(raft.configuration, heard), raft.busy_since)
    return raft.now - heard_at < raft.config.election_timeout + raft.idle_extension()


def _is_blocked(raft: RaftState) -> bool:
    """Whether the storage has stalled, and another member could lead instead.

    Such a leader would still send heartbeats, but apply nothing and soon refuse all proposals.
    """
    stalled = raft.pending_writes.is_stalled(raft.now, raft.config.election_timeout)
    return stalled and raft.configuration.all_voters != {raft.node_id}


# --- proposals ----------------------------------------------------------------------------------


def on_proposals(
    raft: RaftState, origin: NodeId, proposals: Sequence[Proposed | ForwardedProposal]
) -> None:
    """Append proposals of the member ``origin``; "" is this member.

    Refuses those that exceed the limit of uncommitted bytes, those that are too large for a
    message, since the proposer's own limit may be higher, and those that some members cannot apply.
    Refuses all during a leadership transfer, because the successor could never catch up, and if
    this leader is no longer a voter (``consensus.faults.state_versions``). Skips a repetition of
    a proposal that is in the log.
    """
    if raft.transfer is not None or raft.node_id not in raft.configuration.all_voters:
        raft.answer(origin, [Answer(proposal.request, NOT_LEADER) for proposal in proposals])
        return
    limit = raft.config.max_uncommitted_bytes
    largest = raft.config.max_proposal_bytes
    term = raft.term
    index = raft.log.last_index
    size = raft.uncommitted_bytes
    entries = []
    refused = []
    for proposal in proposals:
        proposer = (origin, proposal.request)
        if proposer in raft.proposed:
            continue
        if proposal.state_version > raft.configuration.state_version:
            refused.append(refuse_too_new(raft, proposal.request))
            continue
        length = len(proposal.data)
        if size + length > limit or length > largest:
            refused.append(Answer(proposal.request, OVERLOADED))
            continue
        size += length
        index += 1
        entries.append(Entry(index, term, COMMAND, proposal.data))
        raft.pending[index] = proposer
        raft.proposed.add(proposer)
    raft.uncommitted_bytes = size
    if entries:
        raft.append(entries)
    if refused:
        raft.answer(origin, refused)


def on_forward(raft: RaftState, sender: NodeId, proposals: Sequence[ForwardedProposal]) -> None:
    """Take proposals from another member, or refuse them if this member does not lead."""
    if raft.role is LEADER:
        on_proposals(raft, sender, proposals)
    else:
        raft.answer(sender, [Answer(proposal.request, NOT_LEADER) for proposal in proposals])


def on_applied(raft: RaftState, answers: Sequence[tuple[NodeId, Answer]]) -> None:
    """Send the results of applied entries to the members that proposed them."""
    by_peer: dict[NodeId, list[Answer]] = {}
    for peer, answer in answers:
        by_peer.setdefault(peer, []).append(answer)
    for peer, results in by_peer.items():
        progress = raft.progress.get(peer)
        commit = 0
        if progress is not None:
            commit = min(state_versions.commit_index_for(raft, peer), progress.match_index)
        for batch in batches(results, raft.config.max_append_bytes):
            reply = ForwardReply(raft.term, commit, batch)
            raft.send((peer,), reply, durable=raft.role is not LEADER)
        if progress is not None:
            progress.sent_commit = max(progress.sent_commit, commit)
