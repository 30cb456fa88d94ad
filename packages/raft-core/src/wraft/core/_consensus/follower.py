"""Followers: accepting entries (paper, section 5.3) and forwarding commands to the leader."""

from collections.abc import Sequence
from math import inf
from typing import Final

from msgspec.structs import replace

from wraft.core._consensus.configuration import is_configuration
from wraft.core._consensus.effects import Proposed
from wraft.core._consensus.extensions import idle_heartbeats, keepers, lagging
from wraft.core._consensus.membership.other_clusters import is_separate
from wraft.core._consensus.state import RaftState
from wraft.core._types import CONFIGURATION, ELECTION_MASK, FOLLOWER, Entry, Index, NodeId, Term
from wraft.core._wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    Answer,
    AppendEntries,
    Forward,
    ForwardedProposal,
    ForwardReply,
    batches,
)

_FINAL: Final = (APPLIED, FAILED)


def on_append_entries(raft: RaftState, sender: NodeId, message: AppendEntries) -> None:
    """Handle AppendEntries: append the leader's entries, or reject them (paper, figure 2).

    The term rule has already rejected messages from older terms (rule 1). A single reply for all
    accepted messages is sent at the end of the step.
    """
    if not _recognize_leader(raft, sender, message):
        return
    log = raft.log
    prev = message.prev_log_index
    entries = message.entries
    last = prev + len(entries)

    # Rule 2: the log must contain the previous entry.
    if prev < log.base_index:
        # Compacted entries are committed, so they match the leader's (paper, section 5.4.3).
        entries = entries[log.base_index - prev :]
    elif log.term_at(prev) != message.prev_log_term:
        reject(raft, sender, message, read_round=message.read_round)
        return

    # Rules 3 and 4: remove conflicting entries, and append the new ones.
    if entries:
        if entries[0].index == log.last_index + 1:
            raft.append(entries)
        else:
            merge(raft, entries)

    # Rule 5: commit what the leader has committed, up to the last entry of this message.
    raft.commit_index = max(raft.commit_index, min(message.commit_index, last))

    raft.accepted_upto = max(raft.accepted_upto or 0, last)
    raft.accepted_round = max(raft.accepted_round, message.read_round)


def _recognize_leader(raft: RaftState, sender: NodeId, message: AppendEntries) -> bool:
    """Follow the sender, unless it is faulty: a second leader, or one with invalid entries."""
    entries = message.entries
    if raft.leader != sender and (raft.leader is not None or is_separate(raft, sender)):
        return False
    if entries and not are_valid(
        entries, message.prev_log_index, message.prev_log_term, message.term
    ):
        return False
    if message.term & ELECTION_MASK:  # Keepers have voted in this cluster.
        keepers.check_entries(raft, sender, message)
    if message.idle != raft.idleness.is_idle:
        idle_heartbeats.on_append_entries(raft, message)
    if message.lagging != raft.lagging.voters:
        lagging.on_append_entries(raft, message)
    follow_leader(raft, sender)
    return True


def are_valid(entries: Sequence[Entry], index: Index, term: Term, last_term: Term) -> bool:
    """Whether entries are valid after entry `index` of `term`, up to `last_term`."""
    for entry in entries:
        index += 1
        if entry.index != index or not term <= entry.term <= last_term:
            return False
        if entry.kind == CONFIGURATION and not is_configuration(entry.data):
            return False
        term = entry.term
    return True


def follow_leader(raft: RaftState, sender: NodeId) -> None:
    """Follow the sender of a message that only the leader of this term can send."""
    if raft.role is not FOLLOWER or raft.leader != sender:
        raft.become_follower(raft.term, sender)
    raft.leader_heard = raft.now
    raft.removal_notice_since = inf
    raft.reset_election_timer()


def merge(raft: RaftState, entries: Sequence[Entry]) -> bool:
    """Append missing entries, truncating only where terms conflict. Return True if truncated.

    A delayed message must not remove entries that a later one added (paper, figure 2, rule 3).
    """
    log = raft.log
    for position, entry in enumerate(entries):
        term = log.term_at(entry.index)
        if term != entry.term:
            if term is not None:
                raft.truncate_from(entry.index)
            raft.append(entries[position:])
            return term is not None
    return False


def reject(raft: RaftState, sender: NodeId, message: AppendEntries, *, read_round: int = 0) -> None:
    """Reject entries, with a hint of where the logs may agree (paper, end of section 5.3).

    The leader of an older term also gets this reply. If it later leads the current term, it may
    mistake the reply for a response to its new messages. That is harmless, provided that the reply
    does not echo the old read round.
    """
    log = raft.log
    prev = message.prev_log_index
    hint = log.agreement_hint(prev, message.prev_log_term)
    reply = raft.append_reply(accepted=False, match_index=prev, read_round=read_round)
    reply = replace(reply, hint_index=hint, hint_term=log.term_at(hint) or 0)
    raft.send((sender,), reply, durable=not raft.replies_early())


# --- commands that a follower forwards (thesis, 6.2) ----------------------------------------------


def forward_proposals(raft: RaftState, proposals: Sequence[Proposed]) -> None:
    """Forward proposals to the leader. The proposer retries any that are lost."""
    if raft.leader is None:
        raft.answers.extend(Answer(proposal.request, NOT_LEADER) for proposal in proposals)
        return
    forwarded = [ForwardedProposal(proposal.request, proposal.data) for proposal in proposals]
    for batch in batches(forwarded, raft.config.max_append_bytes):
        raft.send((raft.leader,), Forward(batch))


def on_forward_reply(raft: RaftState, sender: NodeId, message: ForwardReply) -> None:
    """Accept the leader's answers and its commit index.

    That index depends on what this member has acknowledged, which a recovering member may have
    lost.
    """
    if sender == raft.leader and raft.role is FOLLOWER and not raft.amnesia.recovering:
        index = min(message.commit_index, raft.log.last_index)
        if not raft.configuration.keepers or keepers.has_leaders_entry(raft, index):
            raft.commit_index = max(raft.commit_index, index)
    accept_answers(raft, message.answers)


def accept_answers(raft: RaftState, answers: Sequence[Answer]) -> None:
    """Accept final answers to proposals, whoever sends them.

    Results are final, and so is the rejection of a command that the leader cannot decode. Other
    rejections are ignored, because a duplicate of the `Forward` may have been appended. The
    proposer retries and gets the result.
    """
    raft.answers += [answer for answer in answers if answer.status in _FINAL]
