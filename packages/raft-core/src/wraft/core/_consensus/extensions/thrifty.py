"""Thrifty replication: new entries go to a fast quorum immediately, and to the rest in batches.

A commit needs only a quorum. Sending each entry to the other members as well does not speed it up,
and costs a message and a reply, so they get one batch a few milliseconds later. This module only
delays messages, so it cannot affect safety. `Config.thrifty_delay` enables it.

How the quorum is chosen:

- It is a majority of the voters, or of both halves of a joint configuration, that takes at most
  twice as long as the fastest one. The leader chooses it anew with each batch.
- Within that limit, the leader comes first, because it stores every entry anyway. Next are the
  voters that have proposed since the last batch, which handle those writes anyway, and then the
  current members, so that jitter does not change the quorum.
- The leader's time is the latency of its own writes, so it is left out while its storage is slow.
- A member that takes as long as the heartbeat interval, or has been silent for two, is never
  included. An overdue reply counts with the time elapsed so far.

When the others get the entries:

- `thrifty_delay` after the first entry was held back, or sooner: with a heartbeat or a new commit
  index, or when one of them needs the entries for a read. A slow quorum therefore delays a commit
  by at most `thrifty_delay`.
- Only entries after the last batch are held back. A member that is behind catches up normally.

Read rounds (`_consensus.reads`) are held back in the same way. If a member of the quorum cannot
accept new entries (its window is full, it is being probed, or it needs a snapshot), everything goes
to all members immediately, until the next heartbeat chooses a new quorum.
"""

from collections.abc import Sequence
from math import inf
from typing import Final

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.extension_state import FastQuorum
from wraft.core._consensus.progress import REPLICATE
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import Index, NodeId

TOLERANCE: Final = 2
"""How many times slower than the fastest quorum the chosen one may be."""


def on_term_start(raft: RaftState, leadership: Leadership) -> None:
    """Start without a quorum."""
    if raft.config.thrifty_delay:
        leadership.fast_quorum = FastQuorum(committed_at=raft.now)


def schedule_notice(raft: RaftState, leadership: Leadership, fast_quorum: FastQuorum) -> None:
    """Announce a new commit index with the next batch, or immediately if it follows a pause.

    People would notice the delay of a single change.
    """
    follows_pause = raft.now - fast_quorum.committed_at > raft.config.heartbeat_interval
    leadership.notice_deadline = raft.now if follows_pause else raft.now + raft.config.thrifty_delay
    fast_quorum.committed_at = raft.now


def limit_compaction(raft: RaftState, index: Index) -> Index:
    """Return how far up to `index` the log may be compacted: held-back entries must stay."""
    fast_quorum = None if raft.leadership is None else raft.leadership.fast_quorum
    return index if fast_quorum is None else min(index, fast_quorum.sent_to_all)


def start_sending(
    raft: RaftState, leadership: Leadership, fast_quorum: FastQuorum, *, to_all: bool
) -> frozenset[NodeId] | None:
    """Return the voters that lack a read round, or None to hold back from the other peers.

    :param to_all: all peers get a message in this step anyway
    """
    if raft.log.last_index >= raft.pending_writes.first_unwritten:  # This step writes entries.
        fast_quorum.own_time.on_sent(raft.log.last_index, raft.now)
    if (
        to_all
        or raft.now >= leadership.batch_deadline
        or raft.configuration is not fast_quorum.configuration
    ):
        _choose(raft, leadership, fast_quorum)
    elif fast_quorum.others:
        return None
    fast_quorum.sent_to_all = raft.log.last_index
    leadership.batch_deadline = inf
    asked, fast_quorum.lacks_round = fast_quorum.lacks_round, frozenset()
    return asked


def hold_back(raft: RaftState, leadership: Leadership, fast_quorum: FastQuorum) -> bool:
    """After sending to the quorum: schedule the next batch, or return False to send it now.

    That is necessary if a member of the quorum could not be sent all new entries.
    """
    last = raft.log.last_index
    for peer in fast_quorum.peers:
        progress = leadership.progress[peer]
        if progress.next_index <= last or progress.state is not REPLICATE:
            fast_quorum.members, fast_quorum.others = None, frozenset()
            return False
    if leadership.round_starts:
        fast_quorum.lacks_round = fast_quorum.others & raft.configuration.all_voters
    holds_back = last > fast_quorum.sent_to_all or fast_quorum.lacks_round
    if holds_back and leadership.batch_deadline == inf:
        leadership.batch_deadline = raft.now + raft.config.thrifty_delay
    return True


def _choose(raft: RaftState, leadership: Leadership, fast_quorum: FastQuorum) -> None:
    """Choose the quorum that causes the least work, among those that are fast enough."""
    configuration = raft.configuration
    if configuration is not fast_quorum.configuration:
        fast_quorum.configuration = configuration
        fast_quorum.members = None
    current = fast_quorum.members or frozenset()
    proposers, fast_quorum.proposers = fast_quorum.proposers, set()
    times = {
        voter: _expected_time(raft, leadership, fast_quorum, voter)
        for voter in configuration.all_voters
    }
    ranking = sorted(times, key=lambda voter: (times[voter], voter))
    best_time = max(times[voter] for voter in _first_quorum(configuration, ranking))
    interval = raft.config.heartbeat_interval
    if best_time >= interval:
        fast_quorum.members, fast_quorum.others = None, frozenset()
        return
    candidates = [
        voter
        for voter in ranking
        if times[voter] <= TOLERANCE * best_time and times[voter] < interval
    ]
    candidates.sort(
        key=lambda voter: (voter != raft.node_id, voter not in proposers, voter not in current)
    )
    fast_quorum.members = quorum = _first_quorum(configuration, candidates)
    fast_quorum.peers = quorum - {raft.node_id}
    fast_quorum.others = frozenset(leadership.progress) - quorum


def _first_quorum(configuration: Configuration, ranking: Sequence[NodeId]) -> frozenset[NodeId]:
    """Return the first voters in `ranking` that form a majority of each half."""
    quorum: frozenset[NodeId] = frozenset()
    for half in (configuration.voters, configuration.outgoing):
        quorum = quorum.union([voter for voter in ranking if voter in half][: len(half) // 2 + 1])
    return quorum


def _expected_time(
    raft: RaftState, leadership: Leadership, fast_quorum: FastQuorum, member: NodeId
) -> float:
    if member == raft.node_id:
        return fast_quorum.own_time.expected(raft.now)
    progress = leadership.progress[member]
    is_heard = raft.now - progress.last_heard < 2 * raft.config.heartbeat_interval
    follows = is_heard and progress.state is REPLICATE and not progress.paused
    return fast_quorum.response_times[member].expected(raft.now) if follows else inf
