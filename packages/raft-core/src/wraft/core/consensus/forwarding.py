"""A follower forwards commands to the leader, and takes its answers (thesis, 6.2)."""

from collections.abc import Sequence
from typing import Final

from wraft.core.consensus.effects import Proposed
from wraft.core.consensus.state import RaftState
from wraft.core.types import FOLLOWER, NodeId
from wraft.core.wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    TOO_NEW,
    Answer,
    Forward,
    ForwardedProposal,
    ForwardReply,
    batches,
)

_FINAL: Final = (APPLIED, FAILED, TOO_NEW)


def forward_proposals(raft: RaftState, proposals: Sequence[Proposed]) -> None:
    """Forward proposals to the leader. The proposer repeats those that get lost."""
    if raft.leader is None:
        raft.answers.extend(Answer(proposal.request, NOT_LEADER) for proposal in proposals)
        return
    forwarded = [
        ForwardedProposal(proposal.request, proposal.data, proposal.state_version)
        for proposal in proposals
    ]
    for batch in batches(forwarded, raft.config.max_append_bytes):
        raft.send((raft.leader,), Forward(batch))


def on_forward_reply(raft: RaftState, sender: NodeId, message: ForwardReply) -> None:
    """Take the leader's answers, and its commit index.

    That index relies on what this member acknowledged. A recovering member may have lost it. So may
    a clone, which nothing need detect where keepers vote: only an entry of this term proves that it
    has the leader's log.
    """
    if sender == raft.leader and raft.role is FOLLOWER and not raft.recovering:
        index = min(message.commit_index, raft.log.last_index)
        if not raft.configuration.keepers or raft.log.term_at(index) == raft.term:
            raft.commit_index = max(raft.commit_index, index)
    take_answers(raft, message.answers)


def take_answers(raft: RaftState, answers: Sequence[Answer]) -> None:
    """Take the results of applied proposals, whoever sends them: they are final.

    A command that some members cannot apply is refused for good. Other refusals are ignored. A
    ``Forward`` may arrive twice, so the other one may have been appended. The proposer repeats the
    proposal and gets its result.
    """
    raft.answers.extend(answer for answer in answers if answer.status in _FINAL)
