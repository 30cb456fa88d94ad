"""The Raft algorithm of one member: the term rule, and the handler for each input and message.

A step takes the current time and a batch of inputs, and returns the effects to execute. It has no
clock, I/O or randomness of its own, so the same steps always produce the same results. The handlers
are functions over `RaftState`, in the other modules of `_consensus`.
"""

from collections.abc import Callable, Sequence
from math import inf
from random import Random
from typing import Any, Final, get_args

from msgspec.structs import replace

from wraft.core._config import Config
from wraft.core._consensus import (
    election,
    fetching,
    follower,
    leader,
    reads,
    replication,
    snapshots,
    transfer,
)
from wraft.core._consensus.effects import (
    Applied,
    ApplyFailed,
    Bootstrap,
    Checkpoint,
    Closing,
    Declared,
    HeaderReceived,
    Input,
    Marked,
    OperationRequested,
    Output,
    PeersChanged,
    Persisted,
    Proposed,
    ReadRequested,
    Received,
    SnapshotTaken,
    StepDown,
    Unreachable,
    UpgradeOffered,
    Write,
)
from wraft.core._consensus.extensions import amnesia, clones, keepers, releases
from wraft.core._consensus.log import Restored
from wraft.core._consensus.membership import bootstrap, changes, removal
from wraft.core._consensus.state import RaftState
from wraft.core._types import (
    ANY_APP,
    FOLLOWER,
    LEADER,
    LOCAL,
    Index,
    NodeId,
    Release,
    Role,
    Time,
    generation_of,
    is_plausible_term,
)
from wraft.core._wire.messages import (
    NO_LEADER,
    TRY_AGAIN,
    Acknowledged,
    AppendEntries,
    AppendReply,
    FetchLog,
    FetchReply,
    Forward,
    ForwardedChange,
    ForwardReply,
    Greeting,
    InstallSnapshot,
    LogSummary,
    LogSurvey,
    Operation,
    OperationReply,
    ReadIndex,
    ReadIndexReply,
    Recovered,
    Removal,
    RequestVote,
    SnapshotReply,
    TimeoutNow,
    TransferRequest,
    VoteReply,
    WithoutTerm,
    WithTerm,
)


class Raft(RaftState):
    """The algorithm for one member. Call `step`, and execute its output before the next call.

    This adds the driver's entry points to `RaftState`, and has no state of its own. It is a
    separate class because the handlers import `RaftState`.

    :param restored: the contents of the journal, see `_journal.records.restore`
    :param rng: the only source of randomness, for election timeouts
    :param now: the time in seconds; it must never decrease between steps
    :param app: the name of its app
    :param release: see `ReleaseState.release`
    """

    def __init__(
        self,
        config: Config,
        restored: Restored,
        *,
        rng: Random,
        now: float,
        app: str = ANY_APP,
        release: Release | None = None,
    ) -> None:
        super().__init__(config, restored, rng=rng, now=now, app=app)
        self.releases.release = release
        amnesia.on_start(self, restored.incarnation)

    def step(self, now: float, inputs: Sequence[Input], time: Time = 0) -> Output:
        """Handle the inputs in order, and then any timers that are due at `now`.

        A step without inputs is a tick, which does nothing before the last output's deadline.

        :param time: what a leader writes into `Entry.time`. The algorithm does not read it
        :raises InvariantBroken: the state is inconsistent; the member must stop
        :raises Diverged: a keeper or a leader has a conflicting history; the member must stop
        :raises Superseded: a newer copy of this member is running; this one must stop
        """
        self.now = now
        self.time = time
        self.is_routine = True
        proposals: list[Proposed] = []
        for item in inputs:
            if type(item) is Received:
                _receive(self, item.sender, item.message)
            elif type(item) is Persisted:
                _on_persisted(self, item)
            elif type(item) is Proposed:
                proposals.append(item)
            else:
                _on_other_input(self, item)
        leadership = self.leadership
        if leadership is not None:
            if proposals:
                leader.on_proposals(self, leadership, LOCAL, proposals)
            leader.on_step_end(self, leadership)
        else:
            if proposals:
                follower.forward_proposals(self, proposals)
            if now >= self.election_deadline:
                _on_election_timeout(self)
        return take_output(self)

    def awaits_write(self) -> bool:
        """Whether a write becoming durable now would commit or apply an entry, or count a vote.

        If not, `Persisted` may wait for the next inputs.
        """
        if self.commit_index > self.applied_index or self.role is Role.CANDIDATE:
            return True
        if self.leadership is None:
            return self.pending_writes.hard_state_in_flight
        # Among several voters, the leader alone is no quorum: a peer must have the entry too.
        return (
            self.leadership.max_match_index > self.commit_index
            or len(self.configuration.all_voters) == 1
        )


# --- messages -------------------------------------------------------------------------------------


def _receive(raft: RaftState, sender: NodeId, message: Any) -> None:
    if raft.tombstones and sender in raft.tombstones and sender != raft.leader:
        # A leader that removes itself leads until another one is elected.
        removal.on_removed_sender(raft, sender, message)
        return
    kind = type(message)
    if kind not in _ROUTINE:
        raft.leave_routine()
    if kind in _WITHOUT_TERM or message.term == raft.term or _accept_term(raft, sender, message):
        HANDLERS[kind](raft, sender, message)


def _accept_term(raft: RaftState, sender: NodeId, message: WithTerm) -> bool:
    """Apply the term rule (paper, section 5.1). Returns False if the message must be ignored.

    A message with a newer term makes this member a follower in that term, with these exceptions:

    - A pre-vote never changes a term. A granted one carries the term of the next election.
    - RequestVote is ignored while this member hears from a leader, so that a member that was
      disconnected cannot depose it (thesis, 4.2.3 and 9.6), unless the election is part of a
      leadership transfer (thesis, 3.10).
    - Messages from non-members are also ignored while it hears from a leader. If the sender is the
      new leader, the old one will soon step down.
    - An implausible term, which no election can have produced, is ignored.
    - The term of a non-voting keeper is ignored.

    A message with an older term is ignored, but a request is answered with this member's term.
    """
    if not is_plausible_term(message.term, raft.term, has_leader=raft.leader is not None):
        return False
    if keepers.ignores_term(raft, sender):
        return False
    if generation_of(message.term) != generation_of(raft.term):
        return removal.on_other_generation(raft, sender, message)
    if message.term > raft.term:
        if raft.hears_leader() and not _may_depose(raft, sender, message):
            return False
        if isinstance(message, RequestVote) and message.pre:
            return True
        if isinstance(message, VoteReply) and message.pre and message.granted:
            return True
        raft.become_follower(message.term, None)
        return True
    if isinstance(message, AppendEntries):
        follower.reject(raft, sender, message)
    elif isinstance(message, InstallSnapshot):
        raft.send((sender,), raft.append_reply(accepted=False), durable=True)
    elif isinstance(message, RequestVote):
        rejection = VoteReply(
            term=raft.term, granted=False, pre=message.pre, recovering=raft.amnesia.recovering
        )
        raft.send((sender,), rejection, durable=True)
    elif isinstance(message, ForwardReply):
        follower.accept_answers(raft, message.answers)
    return False


def _may_depose(raft: RaftState, sender: NodeId, message: WithTerm) -> bool:
    if isinstance(message, RequestVote) and not message.transfer:
        return False
    return sender == raft.leader or sender in raft.configuration.members


def _on_operation(raft: RaftState, origin: NodeId, operation: Operation) -> None:
    leadership = raft.leadership
    if leadership is None:
        reason = f"{raft.node_id} is not the leader"
        raft.reply(
            origin,
            OperationReply(
                name=operation.name, attempt=operation.attempt, status=TRY_AGAIN, reason=reason
            ),
        )
    elif isinstance(operation, ForwardedChange):
        changes.on_change(raft, leadership, origin, operation)
    else:
        transfer.on_request(raft, leadership, origin, operation)


HANDLERS: Final[dict[type, Callable[[RaftState, NodeId, Any], None]]] = {
    RequestVote: election.on_request_vote,
    VoteReply: election.on_vote_reply,
    TimeoutNow: election.on_timeout_now,
    AppendEntries: follower.on_append_entries,
    AppendReply: replication.on_append_reply,
    InstallSnapshot: snapshots.on_install_snapshot,
    SnapshotReply: snapshots.on_snapshot_reply,
    Forward: leader.on_forward,
    ForwardReply: follower.on_forward_reply,
    ReadIndex: lambda raft, sender, message: reads.on_read(raft, sender, message.request),
    ReadIndexReply: reads.on_read_index_reply,
    ForwardedChange: _on_operation,
    TransferRequest: _on_operation,
    OperationReply: lambda raft, _, message: raft.replies.append(message),
    Removal: removal.on_removal,
    LogSurvey: bootstrap.on_log_survey,
    LogSummary: bootstrap.on_log_summary,
    Recovered: amnesia.on_recovered,
    Acknowledged: clones.on_acknowledged,
    FetchReply: fetching.on_fetch_reply,
    FetchLog: lambda *_: None,  # Only a keeper answers it.
    Greeting: lambda *_: None,  # Only the driver reads it.
}
"""The handler of each message. It runs after the term rule, if the message has a term."""

_WITHOUT_TERM: Final = frozenset(get_args(WithoutTerm))

_ROUTINE: Final = frozenset(
    (AppendEntries, AppendReply, Forward, ForwardReply, ReadIndex, ReadIndexReply)
) | {Applied, Marked, ReadRequested}
"""The handlers of these messages and inputs call `RaftState.leave_routine` when they need to."""

# --- other inputs ---------------------------------------------------------------------------------


def _on_other_input(raft: Raft, item: Input) -> None:
    kind = type(item)
    if kind not in INPUT_HANDLERS:
        raise TypeError(f"{item!r} is not an input")
    if kind not in _ROUTINE:
        raft.leave_routine()
    INPUT_HANDLERS[kind](raft, item)


def _on_election_timeout(raft: RaftState) -> None:
    raft.leave_routine()
    if raft.configuration.keepers or raft.keepers.connected:
        fetching.on_election_timeout(raft)
    else:
        election.on_election_timeout(raft)


def _on_persisted(raft: Raft, item: Persisted) -> None:
    pending = raft.pending_writes
    wrote_hard_state = pending.hard_state_in_flight
    pending.finish(item.write_id, raft.now)
    if pending.latency >= raft.config.heartbeat_interval:
        raft.leave_routine()
        if wrote_hard_state:
            raft.reset_election_timer()  # The vote is sent only now, so restart the timeout.
    if (leadership := raft.leadership) is not None:
        if leadership.fast_quorum is not None:
            leadership.fast_quorum.own_time.on_acknowledged(pending.durable_index, raft.now)
        if raft.awaits_write():
            replication.advance_commit(raft, leadership)
    elif raft.candidacy is not None and 0 < raft.candidacy.vote_write <= item.write_id:
        raft.leave_routine()
        election.count_vote(raft, raft.candidacy, raft.node_id, granted=True)


def _on_operation_requested(raft: RaftState, item: OperationRequested) -> None:
    """Handle a request from this member's own client, which retries if it is lost."""
    request = item.operation
    if isinstance(request, LogSurvey):
        bootstrap.start_survey(raft, request)
    elif raft.role is LEADER:
        _on_operation(raft, LOCAL, request)
    elif raft.leader is not None:
        raft.send((raft.leader,), request)
    else:
        raft.replies.append(
            OperationReply(name=request.name, attempt=request.attempt, status=NO_LEADER)
        )


def _on_peers_changed(raft: RaftState, item: PeersChanged) -> None:
    if raft.leadership is not None:
        replication.on_connected(raft, raft.leadership, item.connected - raft.connected)
    election.on_disconnected(raft, raft.connected - item.connected)
    raft.connected = item.connected
    fetching.on_peers_changed(raft)
    since = raft.connected_since
    raft.connected_since = {peer: since.get(peer, raft.now) for peer in item.connected}
    known = item.connected | raft.configuration.members
    raft.headers = {peer: header for peer, header in raft.headers.items() if peer in known}
    releases.forget_offers(raft)
    raft.reconsider_members()


def _on_header_received(raft: RaftState, item: HeaderReceived) -> None:
    raft.headers = {**raft.headers, item.peer: item.header}
    raft.reconsider_members()


def _on_step_down(raft: RaftState, _item: StepDown) -> None:
    if raft.leadership is not None:
        transfer.step_down(raft, raft.leadership)
    raft.pending_writes.save_commit_index(raft.commit_index, raft.now)


INPUT_HANDLERS: Final[dict[type, Callable[[Raft, Any], None]]] = {
    Applied: leader.on_applied,
    Declared: leader.on_declared,
    Marked: leader.on_marked,
    Closing: leader.on_closing,
    ApplyFailed: releases.on_apply_failed,
    UpgradeOffered: releases.on_upgrade_offered,
    SnapshotTaken: snapshots.on_snapshot_taken,
    ReadRequested: lambda raft, item: reads.on_read(raft, LOCAL, item.request),
    OperationRequested: _on_operation_requested,
    PeersChanged: _on_peers_changed,
    HeaderReceived: _on_header_received,
    Unreachable: replication.on_unreachable,
    Bootstrap: bootstrap.on_bootstrap,
    StepDown: _on_step_down,
}
"""The handler of each input, except those that `Raft.step` handles itself."""


# --- the end of a step: one write, the messages, and the entries to apply -------------------------


def take_output(raft: RaftState) -> Output:
    """Return the step's changes and the messages that its handlers queued, and clear them."""
    if raft.commit_index >= raft.uncommitted_configuration:
        raft.commit_configuration()
    if raft.accepted_upto is not None:
        _reply_when_durable(raft, raft.accepted_upto)
    pending = raft.pending_writes
    write = _next_write(raft)
    out = Output(pending.save_deadline, write)
    if raft.sends:
        _take_sends(raft, out)
    if raft.applied_index < raft.commit_index and raft.applied_index < pending.durable_index:
        _take_applicable(raft, out)
    if raft.incoming is not None and raft.incoming.index <= raft.commit_index:
        raft.incoming = None  # The entries themselves arrived before the snapshot.
    if raft.confirmed_reads:
        out.reads = reads.take_ready(raft)
    if raft.answers:
        out.answers, raft.answers = raft.answers, []
    if not raft.is_routine:
        _take_changes(raft, out)
    out.deadline = min(out.deadline, _deadline_of_role(raft))
    return out


def _deadline_of_role(raft: RaftState) -> float:
    """Return when a leader must send again, or when another member's election timer expires."""
    leadership = raft.leadership
    if leadership is not None:
        return min(
            leadership.heartbeat_deadline, leadership.notice_deadline, leadership.batch_deadline
        )
    if raft.leader is not None or raft.keepers.connected or election.may_start_election(raft):
        return raft.election_deadline
    return inf


def _take_sends(raft: RaftState, out: Output) -> None:
    """Add the messages. If this step writes nothing, durable ones wait for the latest write."""
    out.sends, raft.sends = raft.sends, []
    if out.write is None:
        for send in out.sends:
            if send.after:
                send.after = raft.pending_writes.last_write


def _take_changes(raft: RaftState, out: Output) -> None:
    """Add the outputs that a routine step does not have."""
    if raft.node_id in raft.tombstones and raft.role is not LEADER:
        raft.removed = True
    if raft.replies:
        out.replies, raft.replies = raft.replies, []
    if raft.incompatible:
        out.incompatible, raft.incompatible = raft.incompatible, []
    out.wants_snapshot, raft.wants_snapshot = raft.wants_snapshot, False
    role, configuration = raft.reported
    out.role = raft.role if raft.role is not role else None
    out.configuration = raft.configuration if raft.configuration != configuration else None
    raft.reported = (raft.role, raft.configuration)


def _reply_when_durable(raft: RaftState, upto: Index) -> None:
    """Acknowledge all of this step's messages from the leader in one reply, once it is durable.

    If the disk is slow, an extra reply is sent immediately so that the leader still hears from this
    member. It acknowledges only what is already durable.
    """
    if raft.role is FOLLOWER and raft.leader is not None:
        reply = raft.append_reply(accepted=True, match_index=upto, read_round=raft.accepted_round)
        pending = raft.pending_writes
        if pending.durable_write < pending.last_write and raft.storage_is_slow():
            raft.leave_routine()
            if raft.replies_early():
                stored = min(upto, pending.durable_index)
                raft.send((raft.leader,), replace(reply, match_index=stored))
        raft.send((raft.leader,), reply, durable=True)
    raft.accepted_upto = None
    raft.accepted_round = 0


def _next_write(raft: RaftState) -> Write | Checkpoint | None:
    """Return a single record of everything that changed, or None if nothing did.

    A new commit index alone waits up to `Config.commit_save_delay` for a write to carry it.
    """
    pending, log = raft.pending_writes, raft.log
    last = log.last_index
    if not (
        last >= pending.first_unwritten
        or pending.hard_state_changed
        or pending.truncated_from
        or pending.replaces_all
        or raft.now >= pending.save_deadline
    ):
        if pending.save_deadline == inf:
            pending.save_commit_index(raft.commit_index, raft.now + raft.config.commit_save_delay)
        return None
    sync = pending.hard_state_changed or raft.configuration_index != pending.configuration_index
    write: Write | Checkpoint
    if pending.replaces_all and raft.snapshot is not None:
        write = Checkpoint(
            id=pending.last_write + 1,
            term=raft.term,
            voted_for=raft.voted_for,
            snapshot=raft.snapshot,
            base_index=log.base_index,
            base_term=log.base_term,
            entries=log.slice(log.first_index, last + 1),
            commit_index=raft.commit_index,
            incarnation=amnesia.own_incarnation(raft),
            sync=sync,
        )
    else:
        write = Write(
            id=pending.last_write + 1,
            term=raft.term,
            voted_for=raft.voted_for,
            truncate_from=pending.truncated_from,
            entries=log.slice(pending.first_unwritten, last + 1),
            sync=sync,
            commit_index=raft.commit_index,
            incarnation=amnesia.own_incarnation(raft) if sync else None,
        )
    pending.start_write(last, raft.commit_index, raft.configuration_index, raft.now)
    return write


def _take_applicable(raft: RaftState, out: Output) -> None:
    """Add the entries to apply: those that are both committed and durable on this member."""
    if not raft.releases.can_apply:
        return
    if raft.snapshot is not None and raft.applied_index < raft.snapshot.index:
        out.install = raft.snapshot
        raft.leave_routine()
        raft.applied_index = raft.snapshot.index
    limit = min(raft.commit_index, raft.pending_writes.durable_index)
    out.apply = raft.log.slice(raft.applied_index + 1, limit + 1)
    raft.applied_index = limit
    leadership = raft.leadership
    if leadership is not None:
        out.proposers = proposers = {}
        for entry in out.apply:
            leadership.unapplied_bytes -= len(entry.data)
            if proposer := leadership.proposers.pop(entry.index, None):
                leadership.proposed.discard(proposer)
                proposers[entry.index] = proposer
