"""How suitable each member is as a voter, from what it declares and from its company.

A *volatile* member stores nothing, so it never returns after a restart. Volatile members can still
run a cluster among themselves, in which each restarted one takes its predecessor's place. But they
must not hold votes that members with a storage could keep. Hence:

- A volatile member becomes a voter only while most voters are volatile, and no stable member with
  a storage votes or could vote. Otherwise its priority is 0.
- Volatile members count as stable, and so keep transient ones from voting, only if there are
  enough of them to survive a restart.
"""

from collections.abc import Collection, Iterable
from math import inf
from typing import Final

from wraft.core._config import LOWEST_PRIORITY, STABLE, TRANSIENT
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._consensus.membership.other_clusters import own_header
from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId
from wraft.core._wire.messages import NO_HEADER

_FAULT_TOLERANT_SIZE: Final = 3


class Ranking:
    """The effective priorities of the members, as this member sees them during one step.

    :param lost: the voters that have been gone for `Config.replacement_timeout`. Until then, a
        volatile voter's successor is expected
    """

    def __init__(self, raft: RaftState, lost: Collection[NodeId] = ()) -> None:
        configuration = raft.configuration
        self._since = raft.connected_since
        self._headers = {**raft.headers, raft.node_id: own_header(raft)}
        learners = {*raft.connected, raft.node_id}.intersection(configuration.learners)
        promotable = learners.difference(configuration.chosen, outdated_members(raft))
        voters = self._headers.keys() & configuration.voters
        stable = [
            member
            for member, header in self._headers.items()
            if header.voter_priority >= STABLE and (member in voters or member in promotable)
        ]
        are_mostly_volatile = 2 * sum(map(self.is_volatile, voters)) > len(voters)
        self.admits_volatile = are_mostly_volatile and all(map(self.is_volatile, stable))
        """Whether a volatile member may become a voter."""
        self.min_volatile = min(
            configuration.target_size or raft.config.target_size, _FAULT_TOLERANT_SIZE
        )
        """How many volatile members it takes to be trusted with all the votes."""
        self._has_enough_volatile = len(set(stable).difference(lost)) >= self.min_volatile

    def priority_of(self, member: NodeId) -> int:
        """Return a member's effective `Config.voter_priority`."""
        header = self._headers.get(member, NO_HEADER)
        if not header.is_volatile:
            return header.voter_priority
        if not self.admits_volatile:
            return LOWEST_PRIORITY
        if self._has_enough_volatile:
            return header.voter_priority
        return min(header.voter_priority, TRANSIENT)

    def is_volatile(self, member: NodeId) -> bool:
        """Whether a member is known to store nothing."""
        return self._headers.get(member, NO_HEADER).is_volatile

    def is_stable(self, member: NodeId) -> bool:
        """Whether a member is known to be stable. An unknown one may be transient."""
        return member in self._headers and self.priority_of(member) >= STABLE

    def best_first(self, members: Iterable[NodeId]) -> list[NodeId]:
        """Sort by priority, then the leader, then the longest connected."""
        return sorted(
            members,
            key=lambda member: (-self.priority_of(member), self._since.get(member, -inf), member),
        )
