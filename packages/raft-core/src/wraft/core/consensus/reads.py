"""Linearizable reads without a write: ReadIndex (thesis, section 6.4).

A member that wants to read asks the leader. The leader notes its commit index and sends a *round*
of heartbeats. Once a quorum has replied to the round, no other leader had been elected when it
started. So all that was acknowledged before the request is at or below that index. The member reads
when it has applied the entry there. Leaders, followers and learners can all read this way.

A round starts in the step of the request, and all requests of a step share it. It is a number in
AppendEntries, which all later messages repeat until the next round starts. So the next heartbeat
makes up for a lost message. A reply counts only in the term of its message: a leader numbers its
rounds from 1 in each term.

Requests and replies may get lost. The client repeats the read.

This needs no clocks. A member with a clock that it can trust may save the round
(``ReadLease``).
"""

from math import inf

from wraft.core.consensus.quorum import quorum_value
from wraft.core.consensus.state import RaftState
from wraft.core.types import LEADER, Index, NodeId, RequestId
from wraft.core.wire.messages import ReadIndex, ReadIndexReply


def start_term(raft: RaftState) -> None:
    """Number the rounds of a new leader from 1."""
    raft.reads.start_term()
    on_heartbeat(raft)


def on_heartbeat(raft: RaftState) -> None:
    """With read leases, start a round: every peer gets a message in this step anyway."""
    length = raft.config.read_lease
    if length:
        reads = raft.reads
        if not reads.starts:
            reads.round += 1
        reads.lease.start_round(reads.round, raft.now, length)


def on_read(raft: RaftState, origin: NodeId, request: RequestId) -> None:
    """Handle a read by the member ``origin``; "" is this member.

    A new leader does not know yet what its predecessors committed. All of it is before the first
    entry of its term (leader completeness), so a read waits for that entry.
    """
    if raft.role is not LEADER:
        if not origin and raft.leader is not None:
            raft.send((raft.leader,), ReadIndex(request))
        return
    if origin and origin not in raft.progress:
        return
    if _has_lease(raft):
        _confirm(raft, raft.commit_index, origin, request)
        return
    reads = raft.reads
    if not reads.starts:
        reads.starts = True
        reads.round += 1
    index = max(raft.commit_index, raft.term_start)
    reads.waiting.append((reads.round, index, origin, request))
    if raft.rest_deadline < inf and origin and raft.progress[origin].next_index <= index:
        raft.rest_deadline = raft.now  # The reader needs entries that were held back from it.


def _has_lease(raft: RaftState) -> bool:
    """Whether this leader has a lease, and knows all that is committed."""
    length = raft.config.read_lease
    return (
        length > 0
        and raft.commit_index >= raft.term_start
        and raft.node_id in raft.configuration.all_voters
        and raft.reads.lease.holds(raft.now, length, acknowledged_round(raft))
    )


def confirm(raft: RaftState) -> None:
    """At the end of a leader's step: confirm the reads whose round a quorum has acknowledged."""
    reads = raft.reads
    reads.starts = False
    waiting = reads.waiting
    if not waiting:
        return
    acknowledged = acknowledged_round(raft)
    while waiting and waiting[0][0] <= acknowledged:
        _, index, origin, request = waiting.popleft()
        _confirm(raft, index, origin, request)


def acknowledged_round(raft: RaftState) -> int:
    """Return the latest round that a quorum has acknowledged. Clones do not count."""
    reads = raft.reads

    def acknowledged(member: NodeId) -> int:
        if member == raft.node_id:
            return reads.round
        return 0 if member in raft.clones else reads.acknowledged.get(member, 0)

    return int(quorum_value(raft.configuration, acknowledged))


def _confirm(raft: RaftState, index: Index, origin: NodeId, request: RequestId) -> None:
    if origin:
        raft.send((origin,), ReadIndexReply(request, index))
    else:
        raft.reads.confirmed.append((index, request))
