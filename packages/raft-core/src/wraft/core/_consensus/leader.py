"""Leaders: the start of a term, heartbeats, check-quorum, and proposals."""

from collections.abc import Sequence
from operator import attrgetter
from typing import Final

from wraft.core._config import MAX_PROPOSAL_BYTES, MAX_UNAPPLIED_BYTES
from wraft.core._consensus import reads, replication, snapshots, transfer
from wraft.core._consensus.effects import Applied, Closing, Declared, Marked, Proposed
from wraft.core._consensus.extensions import (
    amnesia,
    idle_heartbeats,
    keepers,
    lagging,
    releases,
    thrifty,
)
from wraft.core._consensus.membership import bootstrap, changes, removal
from wraft.core._consensus.progress import REPLICATE
from wraft.core._consensus.quorum import quorum_progress
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import COMMAND, LEADER, NOOP, Entry, NodeId
from wraft.core._wire.messages import (
    NOT_LEADER,
    OVERLOADED,
    Answer,
    Forward,
    ForwardedProposal,
    ForwardReply,
    batches,
)

_LAST_HEARD: Final = attrgetter("last_heard")


def start_term(raft: RaftState, leadership: Leadership) -> None:
    """Append a no-op. Once it is committed, so are all entries before it (paper, 5.4.2 and 8)."""
    _append_noop(raft, leadership, raft.releases.declaration)
    changes.update_progress(raft, leadership)
    idle_heartbeats.on_activity(raft, leadership)
    lagging.on_term_start(raft)
    thrifty.on_term_start(raft, leadership)


def _append_noop(raft: RaftState, leadership: Leadership, data: bytes) -> None:
    raft.append((Entry(index=raft.log.last_index + 1, term=raft.term, kind=NOOP, data=data),))
    leadership.unapplied_bytes += len(data)
    leadership.may_send = True


def on_step_end(raft: RaftState, leadership: Leadership) -> None:
    """Run a leader's end-of-step duties, and then send its messages."""
    heartbeat = raft.now >= leadership.heartbeat_deadline
    if raft.idleness.is_idle:
        idle_heartbeats.check_activity(raft, leadership)
    if heartbeat or leadership.reconsider or leadership.transfer is not None:
        _maintain(raft, leadership, heartbeat=heartbeat)
        if raft.role is not LEADER:
            return
    if (
        leadership.may_send
        or not raft.is_routine
        or raft.now >= leadership.notice_deadline
        or raft.now >= leadership.batch_deadline
    ):
        leadership.may_send = False
        replication.replicate(raft, leadership, heartbeat=heartbeat)
    if raft.keepers.connected and not raft.is_routine:
        for keeper, upload in keepers.uploads(raft, leadership):
            snapshots.send_chunks(raft, leadership, keeper, upload, heartbeat=heartbeat)
    if leadership.waiting_reads:
        reads.confirm(raft, leadership)


def _maintain(raft: RaftState, leadership: Leadership, *, heartbeat: bool) -> None:
    """Run check-quorum, and advance membership changes and transfers. May step down."""
    raft.leave_routine()
    idle_heartbeats.check_activity(raft, leadership)
    if heartbeat:
        if not _hears_quorum(raft, leadership):
            raft.become_follower(raft.term, None)
            return
        if _is_blocked(raft):
            _resign(raft, leadership)
            return
        _on_heartbeat(raft, leadership)
    if leadership.reconsider:
        leadership.reconsider = False
        amnesia.finish_own_recovery(raft, leadership)
        changes.reconfigure(raft, leadership)
    if leadership.transfer is not None and raft.role is LEADER:
        transfer.advance(raft, leadership, leadership.transfer, heartbeat=heartbeat)
    if heartbeat and raft.role is LEADER:
        removal.notify_removed(raft, raft.tombstones & raft.connected)


def _on_heartbeat(raft: RaftState, leadership: Leadership) -> None:
    idle_heartbeats.schedule_heartbeat(raft, leadership)
    lagging.on_heartbeat(raft, leadership)
    leadership.reconsider = True
    for progress in leadership.progress.values():
        if progress.state is REPLICATE:
            progress.paused = False


def _hears_quorum(raft: RaftState, leadership: Leadership) -> bool:
    """Check-quorum: whether a quorum has replied within the timeout (thesis, section 6.2)."""
    timeout = raft.leader_timeout() + keepers.extra_timeout(raft)
    heard_at = quorum_progress(raft, leadership, raft.now, _LAST_HEARD)
    return raft.now - heard_at < timeout or idle_heartbeats.was_idle_within(raft, timeout)


def _is_blocked(raft: RaftState) -> bool:
    """Whether the storage hangs, and another member could lead instead.

    Such a leader would still send heartbeats, but apply nothing and soon reject all proposals.
    """
    return raft.storage_hangs() and raft.configuration.all_voters != {raft.node_id}


def _resign(raft: RaftState, leadership: Leadership) -> None:
    """Announce in a last heartbeat that this member is lagging, and ask another to campaign."""
    lagging.on_resigning(raft)
    replication.replicate(raft, leadership, heartbeat=True)
    transfer.step_down(raft, leadership)
    raft.become_follower(raft.term, None)


# --- proposals ----------------------------------------------------------------------------------


def on_proposals(
    raft: RaftState,
    leadership: Leadership,
    origin: NodeId,
    proposals: Sequence[Proposed | ForwardedProposal],
) -> None:
    """Append proposals from the member `origin` (or `LOCAL`), ignoring duplicates.

    A proposal is rejected if it is too large, or would exceed the limit on unapplied bytes. All
    are rejected during a leadership transfer (or the successor might never catch up), before this
    member stops, while a new cluster awaits its voters or a keeper has its predecessor, and in a
    closed cluster.
    """
    configuration = raft.configuration
    if (
        leadership.transfer is not None
        or leadership.is_closing
        or (configuration.awaits_voters and bootstrap.awaits_voters(raft))
        or (configuration.generation and bootstrap.old_copies(raft))
        or configuration.is_closed
    ):
        raft.answer(origin, [Answer(proposal.request, NOT_LEADER) for proposal in proposals])
        return
    if raft.releases.upgrade is not None and releases.own_upgrade(raft):
        changes.switch_release(raft, leadership)  # Otherwise the earlier code would apply these.
    log, rejected = raft.log, []
    screen = raft.keepers.screen
    for proposal in proposals:
        proposer, size = (origin, proposal.request), len(proposal.data)
        if proposer in leadership.proposed:
            continue
        if leadership.unapplied_bytes + size > MAX_UNAPPLIED_BYTES or size > MAX_PROPOSAL_BYTES:
            rejected.append(Answer(proposal.request, OVERLOADED))
        else:
            data = proposal.data if screen is None else screen(proposal.data)
            log.append(
                (
                    Entry(
                        index=log.last_index + 1,
                        term=raft.term,
                        kind=COMMAND,
                        data=data,
                        time=raft.time,
                    ),
                )
            )
            leadership.unapplied_bytes += len(data)
            leadership.proposers[log.last_index] = proposer
            leadership.proposed.add(proposer)
            leadership.may_send = True
    if rejected:
        raft.answer(origin, rejected)


def on_forward(raft: RaftState, sender: NodeId, message: Forward) -> None:
    """Accept proposals from another member, or reject them if this member is not the leader."""
    leadership = raft.leadership
    if leadership is not None:
        on_proposals(raft, leadership, sender, message.proposals)
        if leadership.fast_quorum is not None:
            leadership.fast_quorum.proposers.add(sender)
    else:
        raft.answer(
            sender, [Answer(proposal.request, NOT_LEADER) for proposal in message.proposals]
        )


def on_closing(raft: RaftState, _item: Closing) -> None:
    """Accept no more proposals, so that the last mark can cover all of this term's commands."""
    if raft.leadership is not None:
        raft.leadership.is_closing = True


def on_declared(raft: RaftState, item: Declared) -> None:
    """Use this data for the next terms, and append it to the current one."""
    raft.releases.declaration = item.data
    on_marked(raft, item)


def on_marked(raft: RaftState, item: Marked | Declared) -> None:
    """Append a mark, if this member still leads."""
    if raft.leadership is not None:
        _append_noop(raft, raft.leadership, item.data)


def on_applied(raft: RaftState, item: Applied) -> None:
    """Send the results of applied entries to the members that proposed them."""
    by_peer: dict[NodeId, list[Answer]] = {}
    for peer, answer in item.answers:
        by_peer.setdefault(peer, []).append(answer)
    leadership = raft.leadership
    for peer, answers in by_peer.items():
        progress = None if leadership is None else leadership.progress.get(peer)
        commit = 0 if progress is None else min(raft.commit_index, progress.match_index)
        for batch in batches(answers, raft.config.max_append_bytes):
            reply = ForwardReply(term=raft.term, commit_index=commit, answers=batch)
            raft.send((peer,), reply, durable=raft.role is not LEADER)
        if progress is not None:
            progress.sent_commit = max(progress.sent_commit, commit)
