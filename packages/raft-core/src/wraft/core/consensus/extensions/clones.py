"""Clones: members that run from an older copy of their journal.

A cloned browser profile, a cloned data directory or a restored virtual machine starts with a
journal that lacks what the original wrote since: entries, votes and terms. No storage can detect
that, but others can. A transport with fencing (``journal.startup``) sees a start that is missing in
the journal, or a member that still runs. A leader sees that a peer lacks what it acknowledged, or
is in an earlier memory epoch than before. These are the rules; ``docs/explanation/incarnations.md``
explains why they are sufficient:

- A clone starts a new memory epoch that no other clone starts, and recovers
  (``extensions.amnesia``). If it was a candidate or a leader it becomes a follower.
- It may lack terms, so it may accept what the original would have refused. Its replies count for
  nothing: not for a commit, not for a read round, not for check-quorum.
- When the leader first sees the new epoch, it appends an empty entry as the goal. Once a majority
  of others has committed that entry, they all are in the leader's term, and no later term that the
  original acknowledged can exist. A clone that has the entry has recovered.
- Then the leader counts as its vote in this term, because the original may have voted for it.
"""

from typing import Final

from wraft.core.consensus.progress import PeerProgress
from wraft.core.consensus.state import RaftState
from wraft.core.types import FOLLOWER, MAX_COUNT, NodeId
from wraft.core.wire.entries import NOOP, Entry
from wraft.core.wire.messages import Acknowledged, AppendReply

_NONCE_DIGITS: Final = 7
"""Hexadecimal digits of the nonce that make a clone's memory epoch unique."""


def on_clone_detected(raft: RaftState, *, known_epoch: int = -1) -> None:
    """Recover, because this member's journal is, or may be, an older copy.

    Further detections change nothing until a leader has recovered this member. Only one that was a
    clone before this start starts another epoch: its journal may lack what it wrote as a clone.

    :param known_epoch: a memory epoch of this member that a leader knows
    """
    amnesia = raft.amnesia
    if amnesia.cloned and amnesia.clone_detected and known_epoch < amnesia.memory_epoch:
        return
    raft.sends.clear()  # These messages ignore what is lost.
    amnesia.cloned = amnesia.clone_detected = raft.recovering = True
    amnesia.recovered_alone = False
    # The epoch must be higher than the original's, or its messages would be ignored. And it must
    # differ from that of another clone, or a leader would count entries that only that one has.
    random = int(amnesia.nonces[-1][:_NONCE_DIGITS], 16) if amnesia.nonces else 0
    epoch = max(amnesia.memory_epoch, amnesia.start, known_epoch) + 1 + random
    amnesia.memory_epoch = min(epoch, MAX_COUNT)  # Only an invalid message leads that far.
    raft.pending_writes.hard_state = True
    if raft.role is not FOLLOWER:
        raft.become_follower(raft.term, None)


def on_acknowledged(raft: RaftState, leader: NodeId, message: Acknowledged) -> None:
    """Check whether this member has what it acknowledged to the leader in this term.

    No leader removes an entry of its own term, so a missing one means that this journal is an older
    copy. The same is true if it lacks a memory epoch of this member. If only a late refusal made
    the leader ask, the entry is present.
    """
    if raft.has_other_leader(leader):
        return
    log = raft.log
    if message.memory_epoch > raft.amnesia.memory_epoch:
        on_clone_detected(raft, known_epoch=message.memory_epoch)
    elif message.index > log.base_index and log.term_at(message.index) != message.entry_term:
        on_clone_detected(raft)


# --- the leader's part --------------------------------------------------------------------------


def append_goal(raft: RaftState, progress: PeerProgress) -> None:
    """Append the entry that a new clone must have before it votes."""
    raft.append((Entry(raft.log.last_index + 1, raft.term, NOOP, b""),))
    progress.goal = raft.log.last_index


def is_goal_committed(raft: RaftState, peer: NodeId, progress: PeerProgress) -> bool:
    """Whether a majority of others has the goal of a clone. Always True for other peers."""
    return peer not in raft.amnesia.clones or raft.commit_index >= progress.goal


def check_refusal(
    raft: RaftState, peer: NodeId, progress: PeerProgress, refusal: AppendReply
) -> None:
    """Send what the peer acknowledged, if it now refuses it: it may be a clone."""
    index = progress.match_index
    term = raft.log.term_at(index)
    if refusal.hint_index < index and term is not None:
        raft.send((peer,), Acknowledged(raft.term, index, term, progress.memory_epoch))


def send_epoch(raft: RaftState, peer: NodeId, progress: PeerProgress) -> None:
    """Send its highest memory epoch to a peer that names a lower one: it may be a clone."""
    raft.send((peer,), Acknowledged(raft.term, 0, 0, progress.memory_epoch))
