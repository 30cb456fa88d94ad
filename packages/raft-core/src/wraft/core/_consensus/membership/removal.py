"""Removed members: how they learn of their removal, and why their messages are ignored."""

from collections.abc import Iterable
from math import inf

from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId, generation_of
from wraft.core._wire.messages import (
    AppendEntries,
    InstallSnapshot,
    Message,
    Removal,
    RequestVote,
    WithTerm,
)


def notify_removed(raft: RaftState, peers: Iterable[NodeId]) -> None:
    """Tell members that they were removed, because that entry is not replicated to them.

    The leader does this with every heartbeat, and any member does so in reply to a removed one.
    """
    for peer in sorted(peers):
        raft.send((peer,), Removal(index=raft.commit_index, term=raft.term))


def on_removed_sender(raft: RaftState, sender: NodeId, message: Message) -> None:
    """Ignore a removed member's message, including its term, and tell it that it was removed.

    A `Removal` gets no reply, or two members that each consider the other removed would reply
    forever. It is accepted if it has a newer generation: the sender then survived a forced
    recovery, and may have been removed only by entries that it never received.
    """
    if not isinstance(message, Removal):
        notify_removed(raft, (sender,))
    elif generation_of(message.term) > generation_of(raft.term):
        on_removal(raft, sender, message)


def on_removal(raft: RaftState, sender: NodeId, message: Removal) -> None:
    """Stop this member if a peer plausibly reports that it was removed.

    A single message must not stop a member that the cluster still needs, so two conditions apply:

    - The message is news: it names a configuration above this member's commit index, or a newer
      generation. (An older generation may have removed the survivor of a forced recovery.) While
      this member hears from a leader, it accepts news of this generation only from that leader.
    - The sender is a known member. Since all known members may have been replaced, non-members are
      also believed if they repeat the claim for an election timeout without word from a leader.
    """
    if not _is_news(raft, sender, message) and raft.node_id not in raft.tombstones:
        return
    if not any(sender in configuration.members for _, configuration in raft.configurations):
        raft.removal_notice_since = (
            inf if raft.hears_leader() else min(raft.removal_notice_since, raft.now)
        )
        if raft.now - raft.removal_notice_since < raft.config.election_timeout:
            return
    raft.removed = True
    raft.removed_by_recovery = generation_of(message.term) > generation_of(raft.term)
    raft.become_follower(raft.term, None)


def _is_news(raft: RaftState, sender: NodeId, message: Removal) -> bool:
    theirs, ours = generation_of(message.term), generation_of(raft.term)
    if theirs != ours:
        return theirs > ours
    return message.index > raft.commit_index and (sender == raft.leader or not raft.hears_leader())


def on_other_generation(raft: RaftState, sender: NodeId, message: WithTerm) -> bool:
    """Handle a message from across a forced recovery. Return whether to process it.

    - Messages from an older generation are ignored, and its candidates and leaders are told that
      they were removed.
    - From a newer generation, only the leader counts, because it sends only to its own members. A
      vote or a reply must not raise the terms of the old cluster.
    - A member that already has a term belongs to the old cluster, even if the survivor did not know
      of it. The new cluster may lack what it committed and acknowledged, so it treats the message
      as a `Removal`.
    """
    if message.term < raft.term:
        is_member = bool(raft.configuration.voters)  # A new member cannot know who was removed.
        if is_member and isinstance(message, RequestVote | AppendEntries | InstallSnapshot):
            notify_removed(raft, (sender,))
        return False
    if not isinstance(message, AppendEntries | InstallSnapshot):
        return False
    if raft.term:
        on_removal(raft, sender, Removal(index=0, term=message.term))
        return False
    raft.become_follower(message.term, None)
    return True
