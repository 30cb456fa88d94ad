"""The Raft algorithm of one member: the term rule, and the handler for each input and message.

A step takes the time and the inputs, and returns what to do. It uses no clock, no I/O and no
randomness of its own, so the same steps always have the same results. The handlers are functions
over ``RaftState``, in the other modules of ``consensus``.
"""

from collections.abc import Sequence

from wraft.core.consensus import (
    election,
    follower,
    leader,
    output,
    reads,
    replication,
    snapshots,
    transfer,
)
from wraft.core.consensus.effects import (
    Applied,
    ApplyFailed,
    CloneDetected,
    HeaderReceived,
    Input,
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
)
from wraft.core.consensus.faults import amnesia, clones, state_versions
from wraft.core.consensus.membership import changes, forcing, removal
from wraft.core.consensus.state import RaftState
from wraft.core.types import (
    LEADER,
    Index,
    NodeId,
    Role,
    WriteId,
    generation_of,
    is_credible,
)
from wraft.core.wire.messages import (
    NO_LEADER,
    TRY_AGAIN,
    Acknowledged,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedChange,
    ForwardReply,
    Greeting,
    InstallSnapshot,
    LogSummary,
    LogSurvey,
    Message,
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

_WITHOUT_TERM = (
    Forward,
    ReadIndex,
    ReadIndexReply,
    ForwardedChange,
    TransferRequest,
    OperationReply,
    Removal,
    LogSurvey,
    LogSummary,
    Greeting,
)


class Raft(RaftState):
    """The algorithm for one member. Call ``step``, and do what it returns before the next call."""

    def step(self, now: float, inputs: Sequence[Input]) -> Output:
        """Handle the inputs in order, and then what is due at ``now``.

        Without inputs this is a tick. Before the deadline of the last output a tick does nothing.

        :raises InvariantBroken: the state is inconsistent; the member must stop
        """
        self.now = now
        proposals: list[Proposed] = []
        for item in inputs:
            # `type() is` first: isinstance takes six times as long when it is False.
            if type(item) is Received:
                self._receive(item.sender, item.message)
            elif type(item) is Proposed:
                proposals.append(item)
            elif isinstance(item, Persisted):
                self._on_persisted(item.write_id)
            else:
                self._on_rare_input(item)
        if proposals:
            if self.role is LEADER:
                leader.on_proposals(self, "", proposals)
            else:
                follower.on_proposals(self, proposals)
        if self.role is LEADER:
            leader.on_step_end(self)
        elif now >= self.election_deadline:
            election.on_election_timeout(self)
        return output.take_output(self)

    @property
    def durable_index(self) -> Index:
        """The last entry that a crash cannot remove from this member's log."""
        return self.pending_writes.durable_index

    # --- inputs --------------------------------------------------------------------------------

    def _on_rare_input(self, item: Input) -> None:
        if isinstance(item, SnapshotTaken):
            snapshots.on_snapshot_taken(self, item)
        elif isinstance(item, ReadRequested):
            reads.on_read(self, "", item.request)
        elif isinstance(item, PeersChanged):
            replication.on_connected(self, item.connected - self.connected)
            election.on_disconnected(self, self.connected - item.connected)
            self.connected = item.connected
            since = self.connected_since
            self.connected_since = {peer: since.get(peer, self.now) for peer in item.connected}
            known = item.connected | self.configuration.members
            self.headers = {peer: header for peer, header in self.headers.items() if peer in known}
            self.reconsider = True
        elif isinstance(item, HeaderReceived):
            self.headers = {**self.headers, item.peer: item.header}
            self.reconsider = True
        elif isinstance(item, Applied):
            leader.on_applied(self, item.answers)
        elif isinstance(item, ApplyFailed):
            state_versions.on_apply_failed(self, item)
        elif isinstance(item, Unreachable):
            replication.on_unreachable(self, item)
        elif isinstance(item, OperationRequested):
            self._on_request(item.operation)
        elif isinstance(item, StepDown):
            transfer.step_down(self)
            self.pending_writes.save_commit_index(self.commit_index, self.now)
        elif isinstance(item, CloneDetected):
            clones.on_clone_detected(self)
        else:
            raise TypeError(f"{item!r} is not an input")

    def _on_persisted(self, write_id: WriteId) -> None:
        self.pending_writes.finish(write_id, self.now)
        if self.role is LEADER and self.awaits_write():
            replication.advance_commit(self)
        elif self.role is Role.CANDIDATE and write_id >= self.vote_write:
            election.count_vote(self, self.node_id, granted=True)

    def awaits_write(self) -> bool:
        """Whether a write that becomes durable now has an effect: a commit, a vote, an entry.

        If not, ``Persisted`` may wait for the next inputs.
        """
        if self.commit_index > self.applied_index or self.role is Role.CANDIDATE:
            return True
        if self.role is not LEADER:
            return False
        # One of several voters is no quorum, so a peer must have an entry that is not committed.
        commit_index = self.commit_index
        for progress in self.progress.values():
            if progress.match_index > commit_index:
                return True
        return len(self.configuration.all_voters) == 1

    def _on_request(self, request: Operation | LogSurvey) -> None:
        """Handle a request of this member's own client. It repeats what gets lost."""
        if isinstance(request, LogSurvey):
            forcing.start_survey(self, request)
        elif self.role is LEADER:
            self._on_operation("", request)
        elif self.leader is not None:
            self.send((self.leader,), request)
        else:
            self.replies.append(OperationReply(request.name, request.attempt, NO_LEADER))

    def _on_operation(self, origin: NodeId, operation: Operation) -> None:
        if self.role is not LEADER:
            reason = f"{self.node_id} is not the leader"
            self.reply(origin, OperationReply(operation.name, operation.attempt, TRY_AGAIN, reason))
        elif isinstance(operation, ForwardedChange):
            changes.on_change(self, origin, operation)
        else:
            transfer.on_request(self, origin, operation)

    # --- messages ------------------------------------------------------------------------------

    def _receive(self, sender: NodeId, message: Message) -> None:
        if self.tombstones and sender in self.tombstones and sender != self.leader:
            # A leader that removes itself leads until another one is elected.
            removal.on_removed_sender(self, sender, message)
            return
        if type(message) is AppendReply:
            if message.term == self.term or self._accept_term(sender, message):
                replication.on_append_reply(self, sender, message)
        elif isinstance(message, AppendEntries):
            if message.term == self.term or self._accept_term(sender, message):
                follower.on_append_entries(self, sender, message)
        elif isinstance(message, _WITHOUT_TERM):
            self._on_message_without_term(sender, message)
        elif message.term == self.term or self._accept_term(sender, message):
            self._on_message_with_term(sender, message)

    def _on_message_with_term(self, sender: NodeId, message: WithTerm) -> None:
        if isinstance(message, ForwardReply):
            follower.on_forward_reply(self, sender, message)
        elif isinstance(message, RequestVote):
            election.on_request_vote(self, sender, message)
        elif isinstance(message, InstallSnapshot):
            snapshots.on_install_snapshot(self, sender, message)
        elif isinstance(message, SnapshotReply):
            snapshots.on_snapshot_reply(self, sender, message)
        elif isinstance(message, TimeoutNow):
            election.on_timeout_now(self, sender)
        elif isinstance(message, Recovered):
            amnesia.on_recovered(self, sender, message)
        elif isinstance(message, Acknowledged):
            clones.on_acknowledged(self, message)
        elif isinstance(message, VoteReply):  # pragma: no branch - there are no others
            election.on_vote_reply(self, sender, message)

    def _on_message_without_term(self, sender: NodeId, message: WithoutTerm) -> None:
        """Handle a message that is valid in every term: its sender may not know the leader."""
        if isinstance(message, Forward):
            leader.on_forward(self, sender, message.proposals)
        elif isinstance(message, ReadIndex):
            reads.on_read(self, sender, message.request)
        elif isinstance(message, ReadIndexReply):
            self.reads.confirmed.append((message.read_index, message.request))
        elif isinstance(message, OperationReply):
            self.replies.append(message)
        elif isinstance(message, Removal):
            removal.on_removal(self, sender, message)
        elif isinstance(message, LogSurvey):
            forcing.on_log_survey(self, sender)
        elif isinstance(message, LogSummary):
            forcing.on_log_summary(self, sender, message)
        elif not isinstance(message, Greeting):  # Its header has said all.
            self._on_operation(sender, message)

    def _accept_term(self, sender: NodeId, message: WithTerm) -> bool:
        """Apply the term rule (paper, section 5.1). Returns False if the message must be ignored.

        A message with a newer term makes this member a follower in that term, except:

        - A pre-vote changes no member's term. A granted one carries the term of the next election.
        - A request for a vote is ignored while this member hears a leader. Otherwise a member that
          was disconnected could depose the leader (thesis, 4.2.3 and 9.6). If the leader itself
          wants the election, the request counts (thesis, 3.10).
        - No election can have led to this term, so it is ignored.

        A message with an older term is ignored. If its sender waits for a reply, it gets this
        member's term.
        """
        if not is_credible(message.term, self.term):
            return False
        if generation_of(message.term) != generation_of(self.term):
            return forcing.on_other_generation(self, sender, message)
        if message.term > self.term:
            if isinstance(message, RequestVote):
                if self.hears_leader() and not message.transfer:
                    return False
                if message.pre:
                    return True
            elif isinstance(message, VoteReply) and message.pre and message.granted:
                return True
            self.become_follower(message.term, None)
            return True
        if isinstance(message, AppendEntries):
            follower.refuse(self, sender, message)
        elif isinstance(message, InstallSnapshot):
            reply = AppendReply(self.term, False, 0, 0, 0, 0, *self.recovery_fields)
            self.send((sender,), reply, durable=True)
        elif isinstance(message, RequestVote):
            refusal = VoteReply(self.term, False, message.pre, self.recovering)
            self.send((sender,), refusal, durable=True)
        elif isinstance(message, ForwardReply):
            follower.take_answers(self, message.answers)
        return False
