"""Followers: entries from the leader (paper, section 5.3)."""

from collections.abc import Sequence
from math import inf

from wraft.core.consensus.configuration import is_configuration
from wraft.core.consensus.faults import amnesia
from wraft.core.consensus.log import follow
from wraft.core.consensus.state import RaftState
from wraft.core.types import FOLLOWER, NodeId
from wraft.core.wire.entries import CONFIGURATION, Entry
from wraft.core.wire.messages import (
    AppendEntries,
    AppendReply,
)


def on_append_entries(raft: RaftState, sender: NodeId, message: AppendEntries) -> None:
    """Append what the leader sends, or refuse it (paper, figure 2).

    The end of the step sends one reply for all accepted messages.
    """
    entries = message.entries
    prev = message.prev_log_index
    if (raft.leader != sender and raft.has_other_leader(sender)) or not _is_valid(message):
        return  # A term has one leader, and it sends valid entries: the sender is faulty.
    raft.idle = message.idle
    raft.lagging = message.lagging
    follow_leader(raft, sender)
    log = raft.log
    last = prev + len(entries)
    if prev < log.base_index:
        # Compacted entries are committed, so the leader has the same (paper, section 5.4.3).
        entries = entries[log.base_index - prev :]
    elif log.term_at(prev) != message.prev_log_term:
        refuse(raft, sender, message, read_round=message.read_round)
        return
    if entries:
        if entries[0].index == log.last_index + 1:
            raft.append(entries)
        else:
            _merge(raft, entries)
    raft.commit_index = max(raft.commit_index, min(message.commit_index, last))
    raft.accepted_upto = max(raft.accepted_upto or 0, last)
    raft.accepted_round = max(raft.accepted_round, message.read_round)


def _is_valid(message: AppendEntries) -> bool:
    entries = message.entries
    if not follow(entries, message.prev_log_index, message.prev_log_term):
        return False
    for entry in entries:
        if entry.kind == CONFIGURATION and not is_configuration(entry.data):
            return False
    return not entries or entries[-1].term <= message.term


def follow_leader(raft: RaftState, sender: NodeId) -> None:
    """Follow the sender of a message that only the leader of this term can send."""
    if raft.role is not FOLLOWER or raft.leader != sender:
        raft.become_follower(raft.term, sender)
    raft.leader_heard = raft.now
    raft.removal_notice_since = inf
    raft.reset_election_timer()


def _merge(raft: RaftState, entries: Sequence[Entry]) -> None:
    """Append the entries that are missing. Truncate only where terms conflict.

    A message that arrives late must not remove what a later one brought (paper, figure 2, rule 3).
    """
    log = raft.log
    for position, entry in enumerate(entries):
        term = log.term_at(entry.index)
        if term != entry.term:
            if term is not None:
                raft.truncate_from(entry.index)
            raft.append(entries[position:])
            return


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
