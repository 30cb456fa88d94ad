"""Forcing a new cluster from one survivor: how to choose it, and how the old members are kept out.

Members without a leader ask each other how far their logs go: a *log survey*. The algorithm decides
nothing by this. It helps an operator whose cluster has lost its majority to choose the member with
the most complete log. Requests for votes contain the same numbers, but recovering members send
none.

The survivor then starts a new *generation* of terms (``types.generation_of``).
"""

from wraft.core.consensus.extensions import amnesia
from wraft.core.consensus.membership.removal import notify_removed, on_removal
from wraft.core.consensus.state import RaftState
from wraft.core.types import NodeId
from wraft.core.wire.messages import (
    AppendEntries,
    InstallSnapshot,
    LogSummary,
    LogSurvey,
    Removal,
    RequestVote,
    WithTerm,
)

# --- log surveys ----------------------------------------------------------------------------------


def start_survey(raft: RaftState, survey: LogSurvey) -> None:
    """Ask all connected peers. A non-member replies that its log is empty."""
    if raft.connected:
        raft.send(tuple(sorted(raft.connected)), survey)


def on_log_survey(raft: RaftState, sender: NodeId, _survey: LogSurvey) -> None:
    """Reply, in every role, once all that the summary counts is durable."""
    log, committed = raft.log, raft.commit_index
    closed = any(one.is_closed for index, one in raft.configurations if index <= committed)
    summary = LogSummary(log.last_index, log.last_term, committed, raft.recovering, closed)
    raft.send((sender,), summary, durable=True)


def on_log_summary(raft: RaftState, sender: NodeId, summary: LogSummary) -> None:
    """Store a summary while there is no leader. It is not needed later."""
    if raft.leader is None:
        raft.log_summaries[sender] = summary
        amnesia.note_recovering(raft, sender, recovering=summary.recovering)


# --- generations ----------------------------------------------------------------------------------


def on_other_generation(raft: RaftState, sender: NodeId, message: WithTerm) -> bool:
    """Handle a message from before or after the forcing of a new cluster.

    Returns whether the message counts.

    - Messages of an older generation are ignored. Candidates and leaders of it are told that they
      are removed.
    - Only a leader of a newer generation counts, because it sends to its members only. A vote or a
      reply must not raise the terms of the old cluster.
    - A member that already has a term belongs to the old cluster, even if the survivor did not know
      it. What it committed and acknowledged may be missing in the new one. So the message is a
      ``Removal``, and counts if that would.
    """
    if message.term < raft.term:
        is_member = bool(raft.configuration.voters)  # A new one cannot know who was removed.
        if is_member and isinstance(message, RequestVote | AppendEntries | InstallSnapshot):
            notify_removed(raft, (sender,))
        return False
    if not isinstance(message, AppendEntries | InstallSnapshot):
        return False
    if raft.term:
        on_removal(raft, sender, Removal(0, message.term))
        return False
    raft.become_follower(message.term, None)
    return True
