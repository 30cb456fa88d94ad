"""Quorums: the majority of the voters, or of both halves of a joint configuration."""

from collections.abc import Callable, Collection, Mapping
from enum import Enum

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import NodeId


class Vote(Enum):
    """The result of an election so far."""

    PENDING = 0
    WON = 1
    LOST = 2


def quorum_progress(
    raft: RaftState, leadership: Leadership, own: float, value_of: Callable[[PeerProgress], float]
) -> float:
    """Return the value that a quorum has reached: for commits, check-quorum and reads.

    :param own: the leader's own value
    :param value_of: returns the value of a peer
    """
    progress = leadership.progress
    reached = {raft.node_id: own}
    for voter in raft.configuration.all_voters:
        if voter != raft.node_id:
            reached[voter] = value_of(progress[voter])
    return quorum_value(raft.configuration, reached.__getitem__)


def majority_value(voters: Collection[NodeId], value_of: Callable[[NodeId], float]) -> float:
    """Return the highest value that a majority of `voters` has reached; 0 without voters.

    The value is an index, or the time at which a member was last heard from.
    """
    if not voters:
        return 0
    reached = sorted(map(value_of, voters))
    return reached[(len(reached) - 1) // 2]


def quorum_value(configuration: Configuration, value_of: Callable[[NodeId], float]) -> float:
    """Return the highest value that a quorum has reached: while joint, both majorities."""
    value = majority_value(configuration.voters, value_of)
    if configuration.outgoing:
        return min(value, majority_value(configuration.outgoing, value_of))
    return value


def vote_result(configuration: Configuration, votes: Mapping[NodeId, bool]) -> Vote:
    """Return the result of an election. Only the votes of voters count."""
    result = _majority_vote(configuration.voters, votes)
    if not configuration.outgoing:
        return result
    outgoing = _majority_vote(configuration.outgoing, votes)
    if Vote.LOST in (result, outgoing):
        return Vote.LOST
    return Vote.WON if result is Vote.WON and outgoing is Vote.WON else Vote.PENDING


def is_quorum(configuration: Configuration, members: Collection[NodeId]) -> bool:
    """Whether these members are a quorum: while joint, both majorities."""
    return vote_result(configuration, dict.fromkeys(members, True)) is Vote.WON


def fault_tolerance(configuration: Configuration, alive: Collection[NodeId]) -> int:
    """Return how many of the voters in `alive` can fail before the cluster loses its quorum.

    Also returns 0 if there is no quorum now.
    """
    spare = [
        len(set(half) & set(alive)) - (len(half) // 2 + 1)
        for half in (configuration.voters, configuration.outgoing)
        if half
    ]
    return max(min(spare, default=0), 0)


def _majority_vote(voters: Collection[NodeId], votes: Mapping[NodeId, bool]) -> Vote:
    if not voters:
        return Vote.LOST
    needed = len(voters) // 2 + 1
    granted = sum(votes.get(voter) is True for voter in voters)
    rejected = sum(votes.get(voter) is False for voter in voters)
    if granted >= needed:
        return Vote.WON
    return Vote.LOST if rejected > len(voters) - needed else Vote.PENDING
