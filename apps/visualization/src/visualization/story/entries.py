"""How entries get into the logs, and when they are committed."""

from collections.abc import Iterator

from visualization.simulation.world import MemberStep
from visualization.story.words import Happening, entry, name, names
from wraft.core import NodeId, Role
from wraft.core._consensus.quorum import quorum_value
from wraft.core._consensus.raft import Raft
from wraft.core._types import Entry
from wraft.core._wire.messages import AppendEntries, AppendReply

_FOLLOWER = "wraft.core._consensus.follower"
_REPLICATION = "wraft.core._consensus.replication"


def on_append(event: MemberStep, sender: NodeId, message: AppendEntries) -> Iterator[Happening]:
    """Describe what a member does with a leader's message."""
    me = name(event.member)
    leader = name(sender)
    before = event.before
    after = event.after
    source = f"{_FOLLOWER}:on_append_entries"
    if message.term < after.term:
        text = f"{me} refuses {leader}, which still believes it leads term {message.term}. "
        yield Happening(
            f"{text}It replies with the newer term {after.term}.", f"{_FOLLOWER}:reject"
        )
        return
    if before.role is not Role.FOLLOWER:
        yield Happening(
            f"{me} hears that {leader} leads term {after.term}, and follows.",
            f"{_FOLLOWER}:follow_leader",
        )
    if any(isinstance(sent, AppendReply) and not sent.accepted for sent in event.sent):
        text = f"{me} refuses: its log does not match {leader}'s at entry {message.prev_log_index}."
        yield Happening(f"{text} {leader} will go back to where they match.", f"{_FOLLOWER}:reject")
        return
    removed = [item for item in before.log if item not in after.log]
    if removed:
        text = f"{me} removes {_listed(removed)}, never committed, where {leader} has others."
        yield Happening(text, f"{_FOLLOWER}:merge")
    added = [item for item in after.log if item not in before.log]
    if added:
        yield Happening(f"{me} adds {_listed(added)}.", source, major=False)
    if after.commit_index > before.commit_index:
        text = f"{me} learns that entry {after.commit_index} is committed, and applies its log."
        yield Happening(text, source, major=False)
    elif not added:
        text = f"{me} hears from its leader {leader}, and restarts its election timer."
        yield Happening(text, f"{_FOLLOWER}:follow_leader", major=False)


def on_reply(
    event: MemberStep, sender: NodeId, message: AppendReply, raft: Raft
) -> Iterator[Happening]:
    """Describe what a leader concludes from the reply of a follower."""
    me = name(event.member)
    follower = name(sender)
    before = event.before
    after = event.after
    source = f"{_REPLICATION}:advance_commit"
    if after.role is not Role.LEADER:
        return
    if after.commit_index > before.commit_index:
        new = [item for item in after.log if before.commit_index < item.index <= after.commit_index]
        text = f"{names(_holders(raft, after.commit_index))} have {_listed(new)}: a majority. "
        yield Happening(f"{me} knows that {text}It commits.", source)
        return
    reached = _match_indexes(raft)
    reached[event.member] = raft.durable_index
    index = int(quorum_value(raft.configuration, reached.__getitem__))
    if index > after.commit_index and message.accepted and message.match_index == index:
        term = raft.log.term_at(index)
        text = (
            f"{names(_holders(raft, index))} have entry {index}: a majority. But it is from term "
        )
        text += f"{term}, and {me} leads term {raft.term}. Replicas alone do not commit it."
        yield Happening(f"{me} knows that {text}", source)
    elif message.accepted:
        text = f"{me} now knows that {follower} has the log up to entry {message.match_index}."
        yield Happening(text, f"{_REPLICATION}:on_append_reply", major=False)
    else:
        text = f"{me} goes back in its log for {follower}, and sends what is missing."
        yield Happening(text, f"{_REPLICATION}:on_append_reply", major=False)


def _match_indexes(raft: Raft) -> dict[NodeId, int]:
    peers = {} if raft.leadership is None else raft.leadership.progress
    return {peer: progress.match_index for peer, progress in peers.items()}


def _holders(raft: Raft, index: int) -> list[NodeId]:
    """Return the members that have an entry, as far as the leader knows."""
    others = [peer for peer, reached in _match_indexes(raft).items() if reached >= index]
    return [raft.node_id, *others]


def _listed(entries: list[Entry]) -> str:
    return " and ".join(entry(item) for item in entries)
