"""Detects voters that do not keep up, and so do not count towards fault tolerance.

A voter *lags* if it lacks an entry that was committed `Config.storage_timeout` ago, or if it has
not replied for longer than that. Only the leader can know this. It names these voters in each
AppendEntries, so that all members report the same status. The algorithm does not depend on it.
"""

from wraft.core._consensus.extension_state import Heartbeat
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import NodeId
from wraft.core._wire.messages import AppendEntries


def on_append_entries(raft: RaftState, message: AppendEntries) -> None:
    """Record which voters the leader reports as lagging."""
    raft.lagging.voters = message.lagging
    raft.leave_routine()


def on_term_start(raft: RaftState) -> None:
    """Forget the heartbeats of an earlier term."""
    raft.lagging.heartbeats.clear()


def on_resigning(raft: RaftState) -> None:
    """Report this leader as lagging too, because its storage hangs."""
    raft.lagging.voters = tuple(sorted({*raft.lagging.voters, raft.node_id}))


def on_heartbeat(raft: RaftState, leadership: Leadership) -> None:
    """Find the voters that lag. One that lagged under an earlier leader must first catch up."""
    config, heartbeats = raft.config, raft.lagging.heartbeats
    limit = raft.now - config.storage_timeout
    heartbeats.append(Heartbeat(sent_at=raft.now, commit_index=raft.commit_index))
    while len(heartbeats) > 1 and heartbeats[1].sent_at <= limit:
        heartbeats.popleft()
    oldest = heartbeats[0]
    due = oldest.commit_index if oldest.sent_at <= limit else 0
    heard_limit = limit - raft.leader_timeout()
    raft.lagging.voters = tuple(
        voter
        for voter in sorted(raft.configuration.all_voters)
        if (progress := leadership.progress.get(voter)) is not None
        and (
            progress.match_index < due
            or progress.last_heard < heard_limit
            or (voter in raft.lagging.voters and progress.match_index < leadership.term_start)
        )
    )


def lagging_members(raft: RaftState) -> frozenset[NodeId]:
    """Return the connected voters that lag. This member also knows if its own storage hangs."""
    lagging = (raft.connected | {raft.node_id}).intersection(raft.lagging.voters)
    return lagging | {raft.node_id} if raft.storage_hangs() else lagging
