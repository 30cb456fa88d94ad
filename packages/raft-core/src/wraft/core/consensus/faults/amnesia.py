"""Amnesia: members whose storage may have lost entries that they acknowledged.

A storage that does not wait for the disk can lose its newest records when its process is killed.
What it loads afterwards looks valid. Terms and votes survive, because such a storage writes synced
records to a slower, safer place. But acknowledged entries may be lost. So after such a crash the
member *recovers* (``LossyJournal``) and starts a new *memory epoch*. These are the rules;
``docs/explanation/durability.md`` explains why they are sufficient:

- A recovering member votes for nobody, itself included. Otherwise it is a normal follower.
- Its replies contain its memory epoch. When the leader first sees a new epoch, it forgets what the
  member acknowledged in earlier ones. Replies of an earlier epoch that arrive later are ignored.
- At that moment the leader sets a goal: its commit index, or the first entry of its term if that is
  higher. When the member has the leader's log up to the goal, the leader sends it ``Recovered``.

So the member has all that it may have acknowledged before it votes again. What it acknowledges in
the new epoch counts normally, because all entries up to the goal are committed.
"""

from wraft.core.consensus.faults import clones
from wraft.core.consensus.progress import PeerProgress
from wraft.core.consensus.state import RaftState
from wraft.core.types import NodeId
from wraft.core.wire.messages import AppendReply, Recovered, SnapshotReply


def on_recovered(raft: RaftState, leader: NodeId, message: Recovered) -> None:
    """Vote again: the leader says that this member lacks nothing in this memory epoch.

    A clone may have voted for this leader before, so it counts as its vote in this term.
    """
    if raft.recovering and message.memory_epoch == raft.memory_epoch:
        if raft.cloned and raft.voted_for is None:
            raft.voted_for = leader
        raft.recovering = raft.cloned = False
        raft.known_index = raft.log.last_index
        raft.pending_writes.hard_state = True


# --- the leader's part --------------------------------------------------------------------------


def was_alone(raft: RaftState) -> bool:
    """Whether the entry that adds members to a cluster of one is not durable yet.

    Messages to the new members wait for it. After a crash the journal must show that there are
    others, or this member would recover alone (``RecoveryState.restore_incarnation``).
    """
    return (
        raft.configuration_index > raft.pending_writes.durable_index
        and len(raft.configurations) > 1
        and raft.configurations[-2][1].members == {raft.node_id}
    )


def set_goal(raft: RaftState, peer: NodeId, progress: PeerProgress) -> None:
    """Set what ``peer`` must have before it votes, if it turns out to recover."""
    progress.memory_epoch = raft.memory_epochs.get(peer, 0)
    progress.goal = max(raft.commit_index, raft.term_start)


def check_epoch(
    raft: RaftState, peer: NodeId, progress: PeerProgress, message: AppendReply | SnapshotReply
) -> bool:
    """Note the memory epoch of a peer. Returns False if the reply is of an earlier one.

    A recovered clone that is a clone again is a different one, even with the same epoch.
    """
    if message.memory_epoch < progress.memory_epoch:
        clones.send_epoch(raft, peer, progress)
        return False
    if message.memory_epoch > progress.memory_epoch or (message.cloned and peer not in raft.clones):
        raft.memory_epochs[peer] = message.memory_epoch
        last = max(raft.log.last_index, raft.log.first_index)
        progress.reset(min(progress.next_index, last))
        set_goal(raft, peer, progress)
        if message.cloned:
            clones.append_goal(raft, progress)
    raft.note_recovering(peer, recovering=message.recovering)
    if message.cloned:
        raft.clones.add(peer)
    return True


def finish_recovery(
    raft: RaftState, peer: NodeId, progress: PeerProgress, message: AppendReply
) -> None:
    """Send ``Recovered`` to a recovering peer if this reply shows that it has reached its goal.

    An earlier reply does not count: another clone may have sent it in the same epoch. If the
    message gets lost, the peer's next reply says again that it recovers.
    """
    has_all = message.accepted and message.match_index >= progress.goal
    if has_all and clones.is_goal_committed(raft, peer, progress):
        raft.send((peer,), Recovered(raft.term, progress.memory_epoch))
