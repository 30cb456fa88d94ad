"""Leadership transfer: a leader hands over to another voter (thesis, section 3.10).

The leader rejects new proposals, brings its successor up to date, and then tells it to start an
election immediately. Voters grant their votes even though they still hear from the leader. If the
successor has not won within an election timeout plus the time for its writes, the leader resumes.
Lost or delayed messages are harmless, because the successor needs votes like any other candidate.
"""

from wraft.core._consensus.extensions import keepers, releases
from wraft.core._consensus.state import Leadership, LeadershipTransfer, RaftState
from wraft.core._types import LOCAL, NodeId
from wraft.core._wire.messages import (
    REFUSED,
    TRY_AGAIN,
    OperationReply,
    OperationStatus,
    TimeoutNow,
    TransferRequest,
)


def on_request(
    raft: RaftState, leadership: Leadership, origin: NodeId, request: TransferRequest
) -> None:
    """Start the transfer, or reject the request.

    A successful transfer gets no reply: the client sees the new leader.
    """
    if request.to == raft.node_id:
        return
    transfer = leadership.transfer
    if transfer is not None:
        if request.to not in (None, transfer.target):
            reason = f"leadership is already being transferred to {transfer.target}"
            _reply(raft, origin, request, TRY_AGAIN, reason)
        return
    target = request.to or best_successor(raft, leadership)
    if target is None:
        _reply(raft, origin, request, REFUSED, "no other voter is connected")
    elif target not in raft.configuration.electable:
        _reply(raft, origin, request, REFUSED, f"{target} is not a voter")
    elif not releases.can_apply(raft, target):
        reason = f"{target} cannot apply the log: update it first"
        _reply(raft, origin, request, REFUSED, reason)
    else:
        _start(raft, leadership, target, origin, request)


def _reply(
    raft: RaftState, to: NodeId, request: TransferRequest, status: OperationStatus, reason: str
) -> None:
    raft.reply(
        to, OperationReply(name=request.name, attempt=request.attempt, status=status, reason=reason)
    )


def should_hand_over(raft: RaftState) -> bool:
    """Whether this leader is no longer a voter, or cannot apply the log."""
    configuration = raft.configuration
    if configuration.keepers:
        return not keepers.may_lead(raft)
    return raft.node_id not in configuration.voters or not raft.releases.can_apply


def hand_over(raft: RaftState, leadership: Leadership) -> None:
    """Transfer leadership to the best voter. If there is none, just step down.

    A leader that cannot apply the log stays in office until a member that can has caught up.
    """
    if leadership.transfer is not None:
        return
    target = best_successor(raft, leadership)
    if target is not None:
        _start(raft, leadership, target, LOCAL, None)
    elif raft.releases.can_apply or not releases.sees_able_member(raft):
        raft.become_follower(raft.term, None)


def _start(
    raft: RaftState,
    leadership: Leadership,
    target: NodeId,
    origin: NodeId,
    request: TransferRequest | None,
) -> None:
    # The successor stores the last entries and then its vote. Each may wait for an earlier write.
    writes = min(4 * raft.pending_writes.latency, raft.config.storage_timeout)
    deadline = raft.now + raft.config.election_timeout + writes
    leadership.transfer = LeadershipTransfer(
        target=target, deadline=deadline, origin=origin, request=request
    )


def advance(
    raft: RaftState, leadership: Leadership, transfer: LeadershipTransfer, *, heartbeat: bool
) -> None:
    """Advance a transfer: send `TimeoutNow` once the successor has the whole log."""
    progress = leadership.progress.get(transfer.target)
    if progress is None or transfer.target not in raft.configuration.electable:
        _abort(raft, leadership, transfer, "it is no longer a voter")
    elif not releases.can_apply(raft, transfer.target):
        _abort(raft, leadership, transfer, "it cannot apply the log")
    elif raft.now >= transfer.deadline:
        _abort(raft, leadership, transfer, "it was not elected in time")
    elif transfer.target in raft.amnesia.recovering_members:
        return  # It cannot campaign until it has recovered, which needs the whole log.
    elif progress.match_index == raft.log.last_index and (heartbeat or not transfer.sent):
        transfer.sent = True
        raft.send((transfer.target,), TimeoutNow(raft.term))


def _abort(raft: RaftState, leadership: Leadership, transfer: LeadershipTransfer, why: str) -> None:
    leadership.transfer = None
    leadership.reconsider = True
    request = transfer.request
    if request is not None:
        reason = f"{transfer.target} did not become leader: {why}"
        _reply(raft, transfer.origin, request, REFUSED, reason)
    elif should_hand_over(raft) and releases.can_apply(raft, transfer.target):
        raft.become_follower(raft.term, None)


def step_down(raft: RaftState, leadership: Leadership) -> None:
    """Tell the best successor to campaign, and step down. Do nothing if there is none."""
    target = best_successor(raft, leadership)
    if target is not None:
        raft.send((target,), TimeoutNow(raft.term))
        raft.become_follower(raft.term, None)


def best_successor(raft: RaftState, leadership: Leadership) -> NodeId | None:
    """Return the connected voter with the longest log, or None.

    It must have all committed entries, must not be recovering, and must be able to apply the log.
    """
    candidates = [
        (progress.match_index, progress.last_heard, peer)
        for peer, progress in leadership.progress.items()
        if peer in raft.configuration.electable
        and peer in raft.connected
        and peer not in raft.amnesia.recovering_members
        and releases.can_apply(raft, peer)
        and progress.match_index >= raft.commit_index
    ]
    if not candidates:
        return None
    _, _, best = max(candidates)
    return best
