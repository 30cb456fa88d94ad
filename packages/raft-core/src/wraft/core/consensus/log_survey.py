"""Log surveys: members without a leader ask each other how far their logs go.

The algorithm decides nothing by this. It helps an operator whose cluster has lost its majority to
choose the member with the most complete log (``journal.recovery``). Requests for votes contain the
same numbers, but recovering members send none.
"""

from wraft.core.consensus.state.raft_state import RaftState
from wraft.core.types import NodeId
from wraft.core.wire.messages import LogSummary, LogSurvey


def start(raft: RaftState, survey: LogSurvey) -> None:
    """Ask all connected peers. A non-member replies that its log is empty."""
    if raft.connected:
        raft.send(tuple(sorted(raft.connected)), survey)


def on_log_survey(raft: RaftState, sender: NodeId) -> None:
    """Reply, in every role, once all that the summary counts is durable."""
    log = raft.log
    summary = LogSummary(log.last_index, log.last_term, raft.commit_index, raft.recovering)
    raft.send((sender,), summary, durable=True)


def on_log_summary(raft: RaftState, sender: NodeId, summary: LogSummary) -> None:
    """Store a summary while there is no leader. It is not needed later."""
    if raft.leader is None:
        raft.log_summaries[sender] = summary
        raft.note_recovering(sender, recovering=summary.recovering)
