"""Amnesia: members whose storage may have lost entries that they acknowledged.

A storage that does not fsync can lose its newest records when its process is killed, and what it
loads afterwards still looks valid. Terms and votes survive, because such a storage writes synced
records to a slower, safer place, but acknowledged entries may be lost. After such a crash
(`Journal.unclean_shutdown`), the member is *recovering* and starts a new *memory epoch*.
`docs/explanation/durability.md` explains why these rules are sufficient:

- A recovering member votes for nobody, itself included. Otherwise it is a normal follower.
- Its replies contain its memory epoch. When the leader first sees a new epoch, it forgets what the
  member acknowledged in earlier ones. Delayed replies from an earlier epoch are ignored.
- At that moment the leader sets a goal: its commit index, or the first entry of its term if that is
  higher. When the member has the leader's log up to the goal, the leader sends it `Recovered`.

The member thus has everything that it may have acknowledged before it votes again. Its
acknowledgements in the new epoch count normally, because all entries up to the goal are committed.
"""

from wraft.core._consensus.extensions import clones
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import NodeId
from wraft.core._wire.messages import AppendReply, Recovered, RequestVote, SnapshotReply, VoteReply
from wraft.core._wire.records import Incarnation


def on_start(raft: RaftState, incarnation: Incarnation) -> None:
    """Start with what the journal says about its own completeness.

    A cluster's only member recovers immediately, because nobody else has its lost entries. Its
    journal must prove that it is the only one: a lost entry could have added members. A member that
    never had a configuration has acknowledged nothing, so it has lost nothing.
    """
    raft.amnesia.memory_epoch = incarnation.memory_epoch
    raft.amnesia.start = incarnation.start
    raft.amnesia.nonces = incarnation.nonces
    raft.amnesia.newest_configuration = incarnation.configuration_index
    is_latest = raft.configuration_index == incarnation.configuration_index
    is_alone = is_latest and raft.configuration.members == {raft.node_id}
    is_new = is_latest and raft.configuration_index == 0
    raft.amnesia.recovered_alone = incarnation.recovering and is_alone
    raft.amnesia.recovering = incarnation.recovering and not (is_alone or is_new)
    raft.pending_writes.configuration_index = raft.configuration_index
    raft.pending_writes.hard_state_changed = incarnation.recovering


def own_incarnation(raft: RaftState) -> Incarnation:
    """Return the incarnation for the journal.

    A recovering member keeps the highest configuration index that it ever had, because the
    entry itself may be lost.
    """
    index = raft.configuration_index
    if raft.amnesia.recovering:
        index = max(index, raft.amnesia.newest_configuration)
    return Incarnation(
        memory_epoch=raft.amnesia.memory_epoch,
        recovering=raft.amnesia.recovering,
        configuration_index=index,
        start=raft.amnesia.start,
        nonces=raft.amnesia.nonces,
        survivor=raft.survivor,
    )


def may_vote(raft: RaftState) -> bool:
    """Whether this member may vote, including for itself.

    A recovering member cannot know whether a candidate's log has everything that it acknowledged.
    """
    return not raft.amnesia.recovering


def deny_vote(raft: RaftState, candidate: NodeId, request: RequestVote) -> None:
    """Deny a vote because this member is recovering, and say so."""
    rejection = VoteReply(term=raft.term, granted=False, pre=request.pre, recovering=True)
    raft.send((candidate,), rejection, durable=True)


def recovery_warning(raft: RaftState) -> str:
    """Return the warning, to follow the member's id, that its storage may have lost records."""
    effect = (
        "it is the only member, so it continues with what is stored"
        if raft.amnesia.recovered_alone
        else "it does not vote until a leader has sent it what is missing"
    )
    return f"was not shut down cleanly and may have lost its newest records: {effect}"


def on_recovered(raft: RaftState, leader: NodeId, message: Recovered) -> None:
    """Resume voting, because the leader confirms that this member has caught up in this epoch."""
    if raft.has_other_leader(leader):
        return
    if raft.amnesia.recovering and message.memory_epoch == raft.amnesia.memory_epoch:
        raft.amnesia.recovering = False
        raft.pending_writes.hard_state_changed = True


# --- recovering peers -----------------------------------------------------------------------------


def note_recovering(raft: RaftState, peer: NodeId, *, recovering: bool) -> None:
    """Record whether `peer` reports that it is recovering."""
    raft.leave_routine()
    if recovering:
        raft.amnesia.recovering_members.add(peer)
    else:
        raft.amnesia.recovering_members.discard(peer)


def known_recovering(raft: RaftState) -> frozenset[NodeId]:
    """Return the members known to be recovering. A follower knows only of itself."""
    peers = raft.amnesia.recovering_members if raft.leader in (None, raft.node_id) else ()
    own = (raft.node_id,) if raft.amnesia.recovering else ()
    return raft.configuration.members.intersection(peers).union(own)


# --- the leader's part --------------------------------------------------------------------------


def was_alone(raft: RaftState) -> bool:
    """Whether the entry that adds members to a cluster of one is not durable yet.

    Messages to the new members wait for it. After a crash the journal must show that there are
    others, or this member would recover alone (`on_start`).
    """
    return (
        raft.configuration_index > raft.pending_writes.durable_index
        and len(raft.configurations) > 1
        and raft.previous_configuration().members == {raft.node_id}
    )


def finish_own_recovery(raft: RaftState, leadership: Leadership) -> None:
    """End a keeper-elected leader's recovery: once it commits an entry, it lacks nothing."""
    if raft.amnesia.recovering and raft.commit_index >= leadership.term_start:
        raft.amnesia.recovering = False
        raft.pending_writes.hard_state_changed = True


def set_goal(raft: RaftState, leadership: Leadership, peer: NodeId) -> None:
    """Set the index that `peer` must reach before it votes, should it be recovering."""
    raft.amnesia.goals[peer] = max(raft.commit_index, leadership.term_start)


def check_epoch(
    raft: RaftState,
    leadership: Leadership,
    peer: NodeId,
    progress: PeerProgress,
    message: AppendReply | SnapshotReply,
) -> bool:
    """Record a peer's memory epoch. Return False if the reply is from an earlier one.

    This can be skipped for a peer that is not recovering and is still in its `checked_epoch`.
    """
    known = raft.amnesia.memory_epochs.get(peer, 0)
    if message.memory_epoch < known:
        clones.send_epoch(raft, peer, known)
        return False
    if message.memory_epoch > known:
        raft.amnesia.memory_epochs[peer] = message.memory_epoch
        last = max(raft.log.last_index, raft.log.first_index)
        progress.reset(min(progress.next_index, last))
        set_goal(raft, leadership, peer)
    note_recovering(raft, peer, recovering=message.recovering)
    progress.checked_epoch = None if message.recovering else message.memory_epoch
    return True


def finish_recovery(raft: RaftState, peer: NodeId, message: AppendReply) -> None:
    """Send `Recovered` to a recovering peer if this reply shows that it has reached its goal.

    If the message is lost, the peer's next reply triggers it again.
    """
    if message.accepted and message.match_index >= raft.amnesia.goals[peer]:
        raft.send((peer,), Recovered(term=raft.term, memory_epoch=message.memory_epoch))
