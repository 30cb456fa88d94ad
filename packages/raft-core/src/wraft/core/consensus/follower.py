"""Followers: entries from the leader (paper, section 5.3), and commands forwarded to it."""

from collections.abc import Sequence
from math import inf
from typing import Final

from wraft.core.consensus.configuration import is_configuration
from wraft.core.consensus.effects import Proposed
from wraft.core.consensus.extensions import amnesia, idle_heartbeats, keepers, lagging
from wraft.core.consensus.state import RaftState
from wraft.core.types import CONFIGURATION, FOLLOWER, Entry, Index, NodeId, Term
from wraft.core.wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    TOO_NEW,
    Answer,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedProposal,
    ForwardReply,
    batches,
)

_FINAL: Final = (APPLIED, FAILED, TOO_NEW)


def on_append_entries(raft: RaftState, sender: NodeId, message: AppendEntries) -> None:
    """Append what the leader sends, or refuse it (paper, figure 2).

    The term rule has already refused a message of an older term (rule 1). The end of the step sends
    one reply for all accepted messages.
    """
    if not _recognize_leader(raft, sender, message):
        return
    log, prev, entries = raft.log, message.prev_log_index, message.entries
    last = prev + len(entries)

    # Rule 2: the log must contain the previous entry.
    if prev < log.base_index:
        # Compacted entries are committed, so the leader has the same (paper, section 5.4.3).
        entries = entries[log.base_index - prev :]
    elif log.term_at(prev) != message.prev_log_term:
        refuse(raft, sender, message, read_round=message.read_round)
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
    """Follow the sender, unless it is faulty: a term has one leader, and it sends valid entries."""
    entries = message.entries
    if raft.leader != sender and raft.leader is not None:
        return False
    if entries and not are_valid(
        entries, message.prev_log_index, message.prev_log_term, message.term
    ):
        return False
    if message.term & keepers.ROUND_MASK:
        keepers.check_entries(raft, sender, message)
    if message.idle != raft.idleness.is_idle:
        idle_heartbeats.on_append_entries(raft, message)
    if message.lagging != raft.lagging.voters:
        lagging.on_append_entries(raft, message)
    follow_leader(raft, sender)
    return True


def are_valid(entries: Sequence[Entry], index: Index, term: Term, last_term: Term) -> bool:
    """Whether entries are valid after entry ``index`` of ``term``, up to ``last_term``."""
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
    """Append the entries that are missing. Truncate only where terms conflict; True if so.

    A message that arrives late must not remove what a later one brought (paper, figure 2, rule 3).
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


def refuse(raft: RaftState, sender: NodeId, message: AppendEntries, *, read_round: int = 0) -> None:
    """Refuse entries, and say where the logs may agree (paper, end of section 5.3).

    A leader of an older term gets this reply as well. It may become leader of this term later, and
    then take the reply for one to its new messages. That is correct, except for the read round,
    which must not be repeated.
    """
    log = raft.log
    prev = message.prev_log_index
    hint = log.agreement_hint(prev, message.prev_log_term)
    known = log.term_at(hint) or 0
    reply = AppendReply(
        raft.term, False, prev, hint, known, read_round, *amnesia.reply_fields(raft)
    )
    raft.send((sender,), reply, durable=not raft.replies_early())


# --- commands that a follower forwards (thesis, 6.2) ----------------------------------------------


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

    That index relies on what this member acknowledged. A recovering member may have lost it.
    """
    if sender == raft.leader and raft.role is FOLLOWER and not raft.amnesia.recovering:
        index = min(message.commit_index, raft.log.last_index)
        if not raft.configuration.keepers or keepers.has_leaders_entry(raft, index):
            raft.commit_index = max(raft.commit_index, index)
    take_answers(raft, message.answers)


def take_answers(raft: RaftState, answers: Sequence[Answer]) -> None:
    """Take the results of applied proposals, whoever sends them: they are final.

    A command that some members cannot apply is refused permanently. Other refusals are ignored. A
    ``Forward`` may arrive twice, so the other one may have been appended. The proposer repeats the
    proposal and gets its result.
    """
    raft.answers += [answer for answer in answers if answer.status in _FINAL]
