"""Kept clusters: the voters are keepers (`wraft.core._keeper`), and any member may lead.

This module contains the ways in which the paper's handlers differ for keepers, and `fetching`
replaces the election timeout.

A keeper that lies or was rolled back can vote twice, and so let members write two histories. Terms
therefore have a random part: two leaders still get different terms, so an index and a term still
identify a whole log (paper, 5.3), and Raft's own checks keep the histories apart. A member that
finds a conflict with one of its committed entries stops with `Diverged`.
"""

from collections.abc import Iterator
from typing import Final

from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.progress import (
    PROBE,
    REPLICATE,
    SNAPSHOT,
    OutgoingSnapshot,
    PeerProgress,
)
from wraft.core._consensus.quorum import is_quorum
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import ELECTION_MASK, Index, NodeId, Term, is_keeper
from wraft.core._wire.messages import AppendEntries, SnapshotReply
from wraft.core.errors import Diverged

MAX_TERM_STARTS: Final = 256
"""How many of the newest terms a snapshot lists for comparison. They take about 4 KiB."""

IDLE_LEARNER_INTERVAL: Final = 1.5
"""The heartbeat interval for the learners of an idle kept cluster, in election timeouts. A late
heartbeat causes no election there, because the keepers still hear from the leader.
"""


def is_untrusted(raft: RaftState, peer: NodeId) -> bool:
    """Whether the peer is an untrusted keeper. Any server can claim to be a keeper.

    Only voters in the configuration are trusted: a learner may be left over from a failed change.
    """
    return is_keeper(peer) and peer not in raft.configuration.keepers


def ignores_term(raft: RaftState, peer: NodeId) -> bool:
    """Whether to ignore a peer's term. A keeper being added counts: it rejects older terms."""
    pending = None if raft.leadership is None else raft.leadership.pending_change
    is_requested = pending is not None and peer in (pending.request.change.keepers or ())
    return is_untrusted(raft, peer) and not is_requested


# --- elections ------------------------------------------------------------------------------------


def may_lead(raft: RaftState) -> bool:
    """Whether this member may lead without being a voter.

    It may lead even while recovering, because its own log does not count. A newcomer adds itself.
    """
    return raft.releases.can_apply and raft.node_id not in raft.configuration.tombstones


def candidates(raft: RaftState) -> frozenset[NodeId]:
    """Return who may campaign now: all connected members, and this one."""
    return raft.configuration.replicas & raft.connected | {raft.node_id}


def retry_campaign_soon(raft: RaftState) -> None:
    """Retry soon: this member is only persisting the keepers' term, and a user may be waiting."""
    if raft.configuration.keepers:
        raft.election_deadline = raft.now + raft.config.heartbeat_interval


def extra_timeout(raft: RaftState) -> float:
    """Return how much longer a leader waits for a quorum: a keeper is silent while it writes."""
    configuration = raft.configuration
    if configuration.keepers and is_quorum(configuration, raft.connected | {raft.node_id}):
        return raft.config.storage_timeout
    return 0.0


# --- other histories ------------------------------------------------------------------------------


def term_starts(raft: RaftState, last: Index) -> tuple[tuple[Index, Term], ...]:
    """Return where the newest random terms begin, up to `last`, which is not compacted."""
    log, snapshot = raft.log, raft.snapshot
    compacted, after = ((), 0) if snapshot is None else (snapshot.term_starts, snapshot.index)
    later = (
        (index, term)
        for index, term in log.terms()
        if after < index <= last and term & ELECTION_MASK and term != log.term_at(index - 1)
    )
    return (*compacted, *later)[-MAX_TERM_STARTS:]


def check_entries(raft: RaftState, sender: NodeId, message: AppendEntries) -> None:
    """Compare a leader's message with what this member has committed.

    :raises Diverged: the leader has a conflicting history
    """
    if not raft.configuration.keepers:
        return  # Only a keeper can cause a second history.
    prev = message.prev_log_index
    if replaces_committed(raft, prev, message.prev_log_term):
        raise diverged(sender, prev)
    if prev < raft.commit_index:
        for entry in message.entries:
            if replaces_committed(raft, entry.index, entry.term):
                raise diverged(sender, entry.index)


def check_snapshot(raft: RaftState, sender: NodeId, snapshot: Snapshot) -> None:
    """Check that the snapshot agrees on the term of this member's last committed entry.

    :raises Diverged: the snapshot belongs to a conflicting history
    """
    commit_index = raft.commit_index
    theirs = tuple((index, term) for index, term in snapshot.term_starts if index <= commit_index)
    reaches_back = theirs or len(snapshot.term_starts) < MAX_TERM_STARTS
    if reaches_back and theirs[-1:] != term_starts(raft, commit_index)[-1:]:
        raise diverged(sender, commit_index)


def learner_interval(raft: RaftState, *, usual: float) -> float:
    """Return the heartbeat interval for learners, in election timeouts."""
    return IDLE_LEARNER_INTERVAL if raft.idleness.is_idle and raft.configuration.keepers else usual


def has_leaders_entry(raft: RaftState, index: Index) -> bool:
    """Whether this member's log agrees with the leader's up to `index`.

    Its earlier acknowledgements prove nothing, because a clone can run undetected where keepers
    vote. Only an entry from the leader's term does.
    """
    return raft.log.term_at(index) == raft.term


def replaces_committed(raft: RaftState, index: Index, term: Term) -> bool:
    """Whether this member has committed an entry with a different term at `index`."""
    own = raft.log.term_at(index)
    if index < raft.log.base_index and raft.snapshot is not None and term & ELECTION_MASK:
        own = max(
            (start_term for start, start_term in raft.snapshot.term_starts if start <= index),
            default=None,
        )
    return index <= raft.commit_index and own not in (None, term)


def diverged(peer: NodeId, index: Index) -> Diverged:
    """Return the error for a peer whose history conflicts at this entry."""
    return Diverged(
        f"{peer} has another history than this member, at or before entry {index}: a keeper was "
        "rolled back. This member keeps its data. Save what the others lack, and join them again "
        "with an empty storage"
    )


# --- snapshots, which a keeper cannot take --------------------------------------------------------


def uploads(raft: RaftState, leadership: Leadership) -> Iterator[tuple[NodeId, OutgoingSnapshot]]:
    """Yield the snapshots that keepers need to compact their logs. Entries continue meanwhile."""
    if raft.snapshot is None:
        return
    for keeper in raft.keepers.connected:
        progress = leadership.progress.get(keeper)
        if progress is None or progress.state is SNAPSHOT:
            continue
        # A keeper that is out of space stays in PROBE until this very snapshot has arrived.
        if progress.state is PROBE and progress.match_index < raft.snapshot.index:
            continue
        upload = progress.upload
        if upload is None or (upload.is_complete and upload.encoded.index < raft.snapshot.index):
            upload = progress.upload = OutgoingSnapshot(raft.snapshot_for_peers())
        if not upload.is_complete:
            yield keeper, upload


def is_uploading(raft: RaftState) -> bool:
    """Whether an upload is in flight. After a restart, it resumes only with the same snapshot."""
    peers = {} if raft.leadership is None else raft.leadership.progress
    started = (peers[keeper].upload for keeper in raft.keepers.connected if keeper in peers)
    return any(upload and not upload.is_complete for upload in started)


def on_snapshot_reply(raft: RaftState, progress: PeerProgress, reply: SnapshotReply) -> None:
    """Repair a keeper's copy, or finish a transfer, for which it sends no `AppendReply`."""
    sent = progress.snapshot or progress.upload
    if reply.asks_for_snapshot:
        newest = 0 if raft.snapshot is None else raft.snapshot.index
        if newest < reply.offset <= raft.applied_index:
            raft.wants_snapshot = True
            raft.leave_routine()
    elif sent and sent.is_complete and sent.encoded.digest == reply.digest:
        progress.on_accepted(sent.encoded.index)


def on_rejection(raft: RaftState, peer: NodeId, progress: PeerProgress) -> None:
    """Ask for a snapshot if a keeper rejects entries, so that it can compact its log.

    A keeper that is out of space drops entries, and so rejects the next heartbeat. The log then
    stops growing, so no snapshot would ever become due.
    """
    position = (raft.term, raft.commit_index)
    is_new = raft.commit_index and position > raft.keepers.rejected_at
    if is_new and progress.state is REPLICATE and is_keeper(peer) and not is_uploading(raft):
        raft.keepers.rejected_at = position
        raft.wants_snapshot = True
        raft.leave_routine()
