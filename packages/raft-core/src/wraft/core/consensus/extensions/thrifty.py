"""Thrifty replication: new entries go to a fast quorum at once, and to the others in batches.

A commit needs a quorum. Sending at once to the other members does not make it faster, and costs a
message and a reply for each entry. A few milliseconds later one message carries all new entries.
This module only delays messages, so it cannot break the algorithm. ``Config.thrifty_delay`` turns
it on.

Which members are in the quorum:

- The voters that reply fastest and form a majority; in a joint configuration, of both halves. The
  leader counts with the time that its own writes take. If its storage is slow it is not included.
- Others replace them only if they take less than half of the time, so that chance does not change
  the quorum. The leader checks this with each batch.
- A member that takes as long as the heartbeat interval is never included.

When the others get the entries:

- ``thrifty_delay`` after the first entry that was held back, or earlier, with a heartbeat or a new
  commit index, or when one of them wants to read what it lacks. So a slow quorum delays a commit by
  ``thrifty_delay`` at most.
- Only entries after the last batch are held back. A member that is behind catches up normally.

Everything goes to all members at once if one of the quorum cannot take new entries (its window is
full, it probes, or it needs a snapshot), or if a commit is late. That ends with the next commit in
time. Late is twice the time that the slowest member of the quorum usually takes, but at least
``thrifty_delay`` and at most the heartbeat interval. Rounds of reads (``consensus.reads``) are
sent, and are late, in the same way.
"""

from collections.abc import Collection, Sequence
from math import inf
from typing import Final

from wraft.core.consensus import reads
from wraft.core.consensus.progress import REPLICATE
from wraft.core.consensus.state import FastQuorum, Leadership, RaftState
from wraft.core.types import NodeId

TOLERANCE: Final = 2
"""How many times its usual time a quorum may take before it is late, or is replaced."""


def start_sending(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, *, to_all: bool
) -> Collection[NodeId]:
    """Before the messages of a step: return the peers that must get one because of a read round.

    :param to_all: all peers get a message in this step, so nothing is held back
    """
    starts = leadership.round_starts
    _check_deadline(raft, leadership, fast, round_starts=starts)
    if to_all or fast.members is None or raft.now >= leadership.rest_deadline:
        asked = raft.configuration.all_voters if starts or fast.round_is_partial else frozenset()
        if fast.members is not None:
            asked = asked if starts else asked - fast.members
            _choose(raft, leadership, fast)
        fast.round_is_partial = False
        _hold_back_nothing(raft, leadership, fast)
        return asked
    if not starts:
        return ()
    fast.round_is_partial = True
    return fast.members


def finish_sending(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, held_back: Sequence[NodeId]
) -> bool:
    """After the messages of a step: return False if ``held_back`` must get theirs now as well.

    That is so if a member of the quorum could not be sent all new entries.
    """
    served = not held_back or _is_served(raft, leadership, fast)
    if not served:
        fast.members = None
    if not (held_back and served):
        _hold_back_nothing(raft, leadership, fast)
        if not fast.round_is_partial:
            return served
    if leadership.rest_deadline == inf:
        leadership.rest_deadline = raft.now + raft.config.thrifty_delay
    return served


def _is_served(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> bool:
    """Whether each member of the quorum was sent the whole log."""
    last = raft.log.last_index
    for member in fast.members or ():
        progress = leadership.progress.get(member)
        if progress is not None and (
            progress.next_index <= last or progress.state is not REPLICATE
        ):
            return False
    return True


def _hold_back_nothing(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> None:
    """All entries so far are sent to all in this step."""
    fast.sent_to_all = raft.log.last_index
    if not fast.round_is_partial:
        leadership.rest_deadline = inf


def _check_deadline(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, *, round_starts: bool
) -> None:
    """Stop using a quorum that is late, and use one again after a commit in time."""
    now = raft.now
    last = raft.log.last_index
    own = fast.own_time
    own.on_acknowledged(raft.pending_writes.durable_index, now)
    if last > fast.last_index:  # The end of this step writes the new entries.
        fast.last_index = last
        own.on_sent(last, now)
    late = now > fast.deadline
    if late or raft.configuration is not fast.configuration:
        fast.members = None
    if fast.deadline < inf and _is_goal_reached(raft, leadership, fast):
        fast.deadline = inf
        if fast.members is None:
            _choose(raft, leadership, fast)
            if late:
                fast.members = None
    if fast.deadline == inf and (round_starts or last > raft.commit_index):
        fast.goal = last
        fast.round = leadership.read_round if round_starts else 0
        fast.deadline = now + fast.timeout


def _is_goal_reached(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> bool:
    return raft.commit_index >= fast.goal and (
        not fast.round or reads.acknowledged_round(raft, leadership) >= fast.round
    )


def _choose(raft: RaftState, leadership: Leadership, fast: FastQuorum) -> None:
    """Choose the fastest quorum, unless the present one is not much slower."""
    config = raft.config
    configuration = fast.configuration = raft.configuration

    def time(member: NodeId) -> float:
        return _expected_time(raft, leadership, fast, member)

    def order(member: NodeId) -> tuple[float, bool, NodeId]:
        return time(member), member != raft.node_id, member

    quorum: set[NodeId] = set()
    for half in (configuration.voters, configuration.outgoing):
        quorum.update(sorted(half, key=order)[: len(half) // 2 + 1])
    slowest = max(map(time, quorum))
    if fast.members is not None:
        present = max(map(time, fast.members))
        if present <= TOLERANCE * slowest:
            slowest = present
            quorum = set(fast.members)
    fast.members = frozenset(quorum) if slowest < config.heartbeat_interval else None
    longest = max(TOLERANCE * slowest, config.thrifty_delay)
    fast.timeout = min(longest, config.heartbeat_interval)


def _expected_time(
    raft: RaftState, leadership: Leadership, fast: FastQuorum, member: NodeId
) -> float:
    if member == raft.node_id:
        return fast.own_time.expected(raft.now)
    progress = leadership.progress[member]
    follows = progress.state is REPLICATE and not progress.paused
    return fast.response_times[member].expected(raft.now) if follows else inf
