"""The end of a step: one write, the messages, and the entries to apply."""

from math import inf

from msgspec.structs import replace

from wraft.core.consensus import election, reads
from wraft.core.consensus.effects import Checkpoint, Output, Resolved, Send, Write
from wraft.core.consensus.extensions import amnesia
from wraft.core.consensus.state import RaftState
from wraft.core.types import FOLLOWER, LEADER, Index
from wraft.core.wire.messages import AppendReply


def take_output(raft: RaftState) -> Output:
    """Return what the step changed and what the handlers left to send, and clear it."""
    if raft.commit_index >= raft.uncommitted_configuration:
        raft.commit_configuration()
    if raft.tombstones and raft.node_id in raft.tombstones and raft.role is not LEADER:
        raft.removed = True
    if raft.accepted_upto is not None:
        _reply_when_durable(raft, raft.accepted_upto)
    out = Output(inf, _next_write(raft))
    if raft.sends:
        newest = raft.pending_writes.last_write
        out.sends = [
            Send(to, message, newest if durable else 0) for to, message, durable in raft.sends
        ]
        raft.sends.clear()
    _take_applicable(raft, out)
    if raft.confirmed_reads:
        out.reads = reads.take_ready(raft)
    if raft.answers:
        out.answers = raft.answers
        raft.answers = []
    if raft.replies:
        out.replies = raft.replies
        raft.replies = []
    if raft.incompatible:
        out.incompatible = raft.incompatible
        raft.incompatible = []
    role, configuration = raft.reported
    if raft.role is not role or raft.configuration is not configuration:
        out.role = raft.role if raft.role is not role else None
        out.configuration = raft.configuration if raft.configuration != configuration else None
        raft.reported = (raft.role, raft.configuration)
    deadline = raft.pending_writes.save_deadline
    leadership = raft.leadership
    if leadership is not None:
        out.deadline = min(
            leadership.heartbeat_deadline,
            leadership.notice_deadline,
            leadership.rest_deadline,
            deadline,
        )
    elif raft.leader is not None or raft.connected_keepers or election.campaigns(raft):
        out.deadline = min(raft.election_deadline, deadline)
    else:
        out.deadline = deadline
    return out


def _reply_when_durable(raft: RaftState, upto: Index) -> None:
    """Send one reply for all messages of the leader in this step.

    It waits for the disk: ``take_output`` names the newest write in ``Send.after``. If the disk is
    slow, another reply leaves at once, so that the leader hears this member. That one acknowledges
    only what is durable already.
    """
    if raft.role is FOLLOWER and raft.leader is not None:
        reply = AppendReply(
            raft.term,
            True,
            upto,
            0,
            0,
            raft.accepted_round,
            *amnesia.reply_fields(raft),
        )
        if raft.replies_early():
            stored = min(upto, raft.pending_writes.durable_index)
            raft.send((raft.leader,), replace(reply, match_index=stored))
        raft.send((raft.leader,), reply, durable=True)
    raft.accepted_upto = None
    raft.accepted_round = 0


def _next_write(raft: RaftState) -> Write | Checkpoint | None:
    """Return one record of all that changed; None if nothing did.

    A new commit index alone waits for ``Config.commit_save_delay``, and usually another write
    includes it before.
    """
    pending = raft.pending_writes
    log = raft.log
    last = log.last_index
    sync = pending.hard_state or raft.configuration_index != pending.configuration_index
    write: Write | Checkpoint
    if pending.replaces_all and raft.snapshot is not None:
        write = Checkpoint(
            pending.next_write,
            raft.term,
            raft.voted_for,
            raft.snapshot,
            log.base_index,
            log.base_term,
            log.slice(log.first_index, last + 1),
            raft.commit_index,
            amnesia.own_incarnation(raft),
            sync,
        )
    elif (
        last >= pending.first_unwritten
        or pending.hard_state
        or pending.truncated_from > 0
        or raft.now >= pending.save_deadline
    ):
        write = Write(
            pending.next_write,
            raft.term,
            raft.voted_for,
            pending.truncated_from,
            log.slice(pending.first_unwritten, last + 1),
            sync,
            raft.commit_index,
            amnesia.own_incarnation(raft) if sync else None,
        )
    else:
        pending.save_commit_index(raft.commit_index, raft.now + raft.config.commit_save_delay)
        return None
    pending.start_write(last, raft.commit_index, raft.configuration_index, raft.now)
    return write


def _take_applicable(raft: RaftState, out: Output) -> None:
    """Add the entries to apply. They are committed, and durable here, so no crash removes them."""
    if raft.incoming is not None and raft.incoming.index <= raft.commit_index:
        raft.incoming = None  # The entries themselves arrived before the snapshot.
    limit = min(raft.commit_index, raft.pending_writes.durable_index)
    if limit <= raft.applied_index or not raft.can_apply:
        return
    if raft.snapshot is not None and raft.applied_index < raft.snapshot.index:
        out.install = raft.snapshot
        raft.applied_index = raft.snapshot.index
    entries = raft.log.slice(raft.applied_index + 1, limit + 1)
    raft.applied_index = limit
    out.apply = entries
    leadership = raft.leadership
    if leadership is None:
        return
    pending = leadership.pending
    resolved = []
    for entry in entries:
        leadership.uncommitted_bytes -= len(entry.data)
        if entry.index in pending:
            proposer = pending.pop(entry.index)
            leadership.proposed.discard(proposer)
            resolved.append(Resolved(entry.index, *proposer))
    out.resolved = resolved
