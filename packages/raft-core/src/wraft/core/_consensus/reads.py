"""Linearizable reads without a write: ReadIndex (thesis, section 6.4).

A member that wants to read asks the leader, which records its commit index and sends a *round* of
heartbeats. A quorum of replies proves that no newer leader existed when the round started, so every
write acknowledged before the request is at or below that index. The member serves the read once it
has applied that index. This works for leaders, followers and learners alike.

All requests in a step share a round, which starts in that step. Every AppendEntries carries the
number of the latest round, so the next heartbeat makes up for a lost message. Rounds are numbered
from 1 in each term, so a reply counts only in its own term.

The client retries if a request or reply is lost. There are no read leases (thesis, 6.4.1), so
correctness does not depend on clocks.
"""

from math import inf
from operator import attrgetter
from typing import Final

from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.quorum import quorum_progress
from wraft.core._consensus.state import Leadership, RaftState, WaitingRead
from wraft.core._types import LOCAL, NodeId, RequestId
from wraft.core._wire.messages import ReadIndex, ReadIndexReply

_READ_ROUND: Final = attrgetter("read_round")


def on_read(raft: RaftState, origin: NodeId, request: RequestId) -> None:
    """Handle a read by the member `origin`, or `LOCAL`.

    A new leader does not yet know what its predecessors committed. All of that precedes the first
    entry of its term (Leader Completeness), so a read waits for that entry.
    """
    leadership = raft.leadership
    if leadership is None:
        if origin == LOCAL and raft.leader is not None:
            raft.send((raft.leader,), ReadIndex(request))
        return
    if origin != LOCAL and origin not in leadership.progress:
        return
    if not leadership.round_starts:
        leadership.round_starts = leadership.may_send = True
        leadership.read_round += 1
    index = max(raft.commit_index, leadership.term_start)
    leadership.waiting_reads.append(
        WaitingRead(
            read_round=leadership.read_round, read_index=index, origin=origin, request=request
        )
    )
    if (
        origin != LOCAL
        and leadership.batch_deadline < inf
        and leadership.progress[origin].next_index <= index
    ):
        leadership.batch_deadline = raft.now  # The reader needs entries that are held back.


def confirm(raft: RaftState, leadership: Leadership) -> None:
    """At the end of a leader's step: confirm the reads whose round a quorum has acknowledged."""
    leadership.round_starts = False
    waiting = leadership.waiting_reads
    acknowledged = acknowledged_round(raft, leadership)
    while waiting and waiting[0].read_round <= acknowledged:
        read = waiting.popleft()
        if read.origin != LOCAL:
            reply = ReadIndexReply(request=read.request, read_index=read.read_index)
            raft.send((read.origin,), reply)
        else:
            raft.confirmed_reads.append((read.read_index, read.request))


def on_acknowledged(leadership: Leadership, progress: PeerProgress, number: int) -> None:
    """Record that a peer has acknowledged this round, and so knew of no newer term."""
    if progress.read_round < number <= leadership.read_round:
        progress.read_round = number


def acknowledged_round(raft: RaftState, leadership: Leadership) -> float:
    """Return the latest round that a quorum has acknowledged."""
    return quorum_progress(raft, leadership, leadership.read_round, _READ_ROUND)


def on_read_index_reply(raft: RaftState, _sender: NodeId, message: ReadIndexReply) -> None:
    """Record that the leader has confirmed one of this member's reads."""
    raft.confirmed_reads.append((message.read_index, message.request))


def take_ready(raft: RaftState) -> list[RequestId]:
    """Remove and return the confirmed reads whose entries are applied."""
    applied_index = raft.applied_index
    ready = [request for index, request in raft.confirmed_reads if index <= applied_index]
    raft.confirmed_reads = [
        (index, request) for index, request in raft.confirmed_reads if index > applied_index
    ]
    return ready
