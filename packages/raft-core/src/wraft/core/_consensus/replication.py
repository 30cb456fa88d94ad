"""Log replication: what a leader sends, and what the replies commit (paper, section 5.3)."""

from collections.abc import Collection, Sequence
from math import inf
from operator import attrgetter
from typing import Final

from wraft.core._consensus import reads, snapshots
from wraft.core._consensus.effects import Unreachable
from wraft.core._consensus.extension_state import FastQuorum
from wraft.core._consensus.extensions import amnesia, clones, keepers, thrifty
from wraft.core._consensus.progress import PROBE, REPLICATE, SNAPSHOT, PeerProgress
from wraft.core._consensus.quorum import quorum_progress
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import Entry, Index, NodeId
from wraft.core._wire.messages import AppendEntries, AppendReply, fitting
from wraft.core.errors import InvariantBroken

LEARNER_INTERVAL: Final = 0.4
"""The heartbeat interval for learners, as a fraction of `election_timeout`. It is short enough
that one late heartbeat does not cause a timeout.
"""

COMMIT_NOTICE_DELAY: Final = 0.005
"""How many seconds a leader waits to piggyback a new commit index, before it sends a message just
for that.
"""

_MATCH_INDEX: Final = attrgetter("match_index")

# --- replies ------------------------------------------------------------------------------------


def on_append_reply(raft: RaftState, sender: NodeId, message: AppendReply) -> None:
    """Record how much of the log a peer has, and commit what a quorum has."""
    leadership = raft.leadership
    if leadership is None or (progress := leadership.progress.get(sender)) is None:
        return
    unchecked = message.recovering or message.memory_epoch != progress.checked_epoch
    if unchecked and not amnesia.check_epoch(raft, leadership, sender, progress, message):
        return
    progress.last_heard = raft.now
    if message.read_round:
        reads.on_acknowledged(leadership, progress, message.read_round)
    if not message.accepted:
        raft.leave_routine()
        clones.check_rejection(raft, sender, progress, message)
        keepers.on_rejection(raft, sender, progress)
        agreement = raft.log.agreement_hint(message.hint_index, message.hint_term)
        progress.on_rejected(message.match_index, agreement)
    elif message.match_index <= raft.log.last_index and progress.on_accepted(message.match_index):
        if leadership.fast_quorum is not None:
            leadership.fast_quorum.response_times[sender].on_acknowledged(
                message.match_index, raft.now
            )
        if progress.state is SNAPSHOT and progress.match_index >= raft.log.base_index:
            progress.replicate()
        if progress.match_index > raft.commit_index:
            leadership.max_match_index = max(leadership.max_match_index, progress.match_index)
            advance_commit(raft, leadership)
    if progress.next_index <= raft.log.last_index:
        leadership.may_send = True
    if message.recovering:
        amnesia.finish_recovery(raft, sender, message)


def advance_commit(raft: RaftState, leadership: Leadership) -> None:
    """Commit what a quorum has, if it ends in the current term (paper, 5.4.2 and figure 8)."""
    reached = quorum_progress(raft, leadership, raft.pending_writes.durable_index, _MATCH_INDEX)
    if reached > raft.commit_index and raft.log.term_at(int(reached)) == raft.term:
        # Other commits cannot affect membership. Learners are reconsidered at each heartbeat.
        committed = raft.commit_index
        if (
            committed < leadership.term_start
            or committed < raft.configuration_index
            or leadership.pending_change
        ):
            leadership.reconsider = True
        raft.commit_index = int(reached)
        if (fast_quorum := leadership.fast_quorum) is None:
            leadership.notice_deadline = raft.now + COMMIT_NOTICE_DELAY
        else:
            thrifty.schedule_notice(raft, leadership, fast_quorum)


# --- connections --------------------------------------------------------------------------------


def on_unreachable(raft: RaftState, item: Unreachable) -> None:
    """Stop sending entries to this peer until it replies or the next heartbeat is due."""
    leadership = raft.leadership
    if leadership is None or (progress := leadership.progress.get(item.peer)) is None:
        return
    if item.offset is None:
        progress.on_unsent(item.next_index)
    elif outgoing := progress.snapshot or progress.upload:
        outgoing.on_unsent(item.offset)


def on_connected(raft: RaftState, leadership: Leadership, peers: frozenset[NodeId]) -> None:
    """Probe peers that have reconnected, because earlier messages may have been lost."""
    for peer in peers & leadership.progress.keys():
        progress = leadership.progress[peer]
        last = max(raft.log.last_index, raft.log.first_index)
        progress.probe(max(min(progress.next_index, last), progress.match_index + 1))


# --- messages -----------------------------------------------------------------------------------


def replicate(raft: RaftState, leadership: Leadership, *, heartbeat: bool) -> None:
    """Send each peer the entries it lacks, if its window allows, and a heartbeat if one is due.

    Peers with the same `next_index` share a message. A thrifty leader holds some of them back.
    """
    notice = raft.now >= leadership.notice_deadline
    if notice:
        leadership.notice_deadline = inf
    # Peers that must get a message even if they lack nothing.
    asked: Collection[NodeId] = raft.configuration.all_voters if leadership.round_starts else ()
    if heartbeat:
        asked = _receivers_of_heartbeat(raft, leadership)
    if (fast_quorum := leadership.fast_quorum) is not None:
        lacking = thrifty.start_sending(raft, leadership, fast_quorum, to_all=heartbeat or notice)
        if lacking is not None:  # Nothing is held back in this step.
            asked, fast_quorum = lacking.union(asked), None
    _send_to_peers(raft, leadership, asked, fast_quorum, heartbeat=heartbeat, notice=notice)
    if fast_quorum and not thrifty.hold_back(raft, leadership, fast_quorum):
        replicate(raft, leadership, heartbeat=False)


def _send_to_peers(
    raft: RaftState,
    leadership: Leadership,
    asked: Collection[NodeId],
    fast_quorum: FastQuorum | None,
    *,
    heartbeat: bool,
    notice: bool,
) -> None:
    """Send each peer a snapshot, entries or an empty message, unless it is held back."""
    log = raft.log
    behind: dict[Index, list[NodeId]] = {}
    empty: dict[Index, list[NodeId]] = {}
    for peer, progress in leadership.progress.items():
        next_index = progress.next_index
        if (
            fast_quorum
            and peer in fast_quorum.others
            and next_index > fast_quorum.sent_to_all
            and progress.state is REPLICATE
        ):
            continue
        if next_index <= log.base_index or progress.state is SNAPSHOT:
            snapshots.send_snapshot(raft, leadership, peer, heartbeat=heartbeat)
        elif next_index <= log.last_index and progress.may_send(raft.config.max_inflight_messages):
            behind.setdefault(next_index, []).append(peer)
        elif peer in asked or (notice and _needs_notice(raft, progress)):
            empty.setdefault(next_index, []).append(peer)
    while behind:
        _send_missing(raft, leadership, behind)
    for next_index, peers in empty.items():
        send_empty(raft, leadership, peers, next_index)


def _receivers_of_heartbeat(raft: RaftState, leadership: Leadership) -> Collection[NodeId]:
    """Return this heartbeat's recipients. Replicating learners, which can be many, get fewer."""
    if raft.now >= leadership.learner_deadline:
        interval = keepers.learner_interval(raft, usual=LEARNER_INTERVAL)
        leadership.learner_deadline = raft.now + interval * raft.config.election_timeout
        return leadership.progress.keys()
    probed = {
        peer for peer, progress in leadership.progress.items() if progress.state is not REPLICATE
    }
    return probed | raft.configuration.all_voters


def _needs_notice(raft: RaftState, progress: PeerProgress) -> bool:
    """Whether a peer needs a message for the commit index, because no entry is left to carry it."""
    return (
        progress.state is REPLICATE
        and progress.next_index > raft.log.last_index
        and progress.sent_commit < raft.commit_index
    )


def _send_missing(
    raft: RaftState, leadership: Leadership, behind: dict[Index, list[NodeId]]
) -> None:
    """Send one message to a group of peers. Those that have room for more return to `behind`."""
    config = raft.config
    next_index, peers = behind.popitem()
    entries = raft.log.slice(next_index, next_index + config.max_append_entries)
    if len(entries) > 1:
        del entries[fitting(entries, config.max_append_bytes) :]
    _send_entries(raft, leadership, peers, next_index, entries)
    upto = entries[-1].index
    for peer in peers:
        progress = leadership.progress[peer]
        progress.on_sent(upto)
        if leadership.fast_quorum is not None:
            leadership.fast_quorum.response_times[peer].on_sent(upto, raft.now)
        if upto < raft.log.last_index and progress.may_send(config.max_inflight_messages):
            behind.setdefault(progress.next_index, []).append(peer)


def send_empty(
    raft: RaftState, leadership: Leadership, peers: Sequence[NodeId], next_index: Index
) -> None:
    """Send a message without entries: a heartbeat, a new commit index, or a read round."""
    _send_entries(raft, leadership, peers, next_index, ())
    for peer in peers:
        if leadership.progress[peer].state is PROBE:
            leadership.progress[peer].paused = True


def _send_entries(
    raft: RaftState,
    leadership: Leadership,
    peers: Sequence[NodeId],
    next_index: Index,
    entries: Sequence[Entry],
) -> None:
    prev = next_index - 1
    prev_term = raft.log.term_at(prev)
    if prev_term is None:
        raise InvariantBroken(f"next_index {next_index} of {peers} is outside the log")
    waits = raft.uncommitted_configuration < inf and amnesia.was_alone(raft)
    commit = raft.commit_index
    message = AppendEntries(
        term=raft.term,
        prev_log_index=prev,
        prev_log_term=prev_term,
        commit_index=commit,
        entries=tuple(entries),
        read_round=leadership.read_round,
        idle=raft.idleness.is_idle,
        lagging=raft.lagging.voters,
    )
    raft.send(tuple(peers), message, durable=waits)
    known = min(commit, prev + len(entries))
    for peer in peers:
        progress = leadership.progress[peer]
        progress.sent_commit = max(progress.sent_commit, known)
