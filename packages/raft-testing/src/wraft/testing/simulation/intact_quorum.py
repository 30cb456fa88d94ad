"""Keeps a quorum of members that have lost nothing, so that a simulated cluster can go on.

A member that lost records does not vote before a leader has brought it up to date
(``wraft.core.consensus.extensions.amnesia``), and a clone never votes again. If that leaves no
majority, an operator has to decide what happens. So the simulator lets a member lose records only
if the others are a quorum, in every configuration that may be in force.

A leader can still change the configuration before it learns of the loss, and crash then. A history
that ends in this way without a possible leader is not a failure; ``is_lost`` recognizes it.
"""

from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from types import MappingProxyType

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.election import campaigns
from wraft.core.consensus.quorum import is_quorum
from wraft.core.consensus.raft import Raft
from wraft.core.types import Index, NodeId, Role, Term, is_keeper
from wraft.testing.simulation.keeper import SimulatedKeeper
from wraft.testing.simulation.member import SimulatedMember


class IntactQuorum:
    """Knows which members have lost nothing, and which configurations may be in force.

    :param members: all members of the cluster; the cluster keeps it up to date
    :param retired: the members and keepers that never start again; likewise
    :param keepers: all keepers; likewise
    """

    def __init__(
        self,
        members: Mapping[NodeId, SimulatedMember],
        retired: AbstractSet[NodeId],
        keepers: Mapping[NodeId, SimulatedKeeper] = MappingProxyType({}),
    ) -> None:
        self._keepers = keepers
        self._members = members
        self._retired = retired
        self._configurations: dict[tuple[Index, Term], Configuration] = {}
        """Every configuration that was ever in a log."""
        self._committed: Index = 0
        """The index of the latest committed configuration."""

    def observe(self, raft: Raft) -> None:
        """Look for new configurations after a step of a member."""
        for index, configuration in reversed(raft.configurations):
            term = raft.log.term_at(index)
            if term is None or (index, term) in self._configurations:
                break
            self._configurations[index, term] = configuration
        if raft.commit_index >= raft.configuration_index > self._committed:
            self._committed = raft.configuration_index

    def remains_without(self, name: NodeId) -> bool:
        """Whether each configuration that may be in force has an intact quorum without ``name``."""
        intact = self._intact() - {name}
        return all(is_quorum(configuration, intact) for configuration in self._may_be_in_force())

    def may_lead_alone(self, name: NodeId) -> bool:
        """Whether this member needs only keepers, in each configuration that may be in force."""
        keepers = set(filter(is_keeper, self._intact()))
        return all(
            is_quorum(configuration, keepers) and name not in configuration.tombstones
            for configuration in self._may_be_in_force()
        )

    def _may_be_in_force(self) -> list[Configuration]:
        return [
            configuration
            for (index, term), configuration in self._configurations.items()
            if index >= self._committed and not self._is_overwritten(index, term)
        ]

    @property
    def is_lost(self) -> bool:
        """Whether there is no leader, and none can be elected, since too many are not intact."""
        rafts = [member.raft for member in self._members.values() if member.raft is not None]
        gone = any(raft.configuration.all_voters & self._retired for raft in rafts)
        if not gone and self._intact() >= self._members.keys() - self._retired:
            return False
        return not any(raft.role is Role.LEADER or self._can_win(raft) for raft in rafts)

    def _can_win(self, raft: Raft) -> bool:
        voters = [
            name
            for name in self._intact()
            if is_keeper(name)  # If it has more, the member fetches that.
            or (
                (voter := self._members[name].raft) is not None
                and voter.log.is_up_to_date(raft.log.last_index, raft.log.last_term)
            )
        ]
        return campaigns(raft) and is_quorum(raft.configuration, voters)

    def _intact(self) -> set[NodeId]:
        intact = {
            name
            for name, member in self._members.items()
            if not (
                member.undetected_clone
                or member.storage.unclean_shutdown
                or member.storage.durable.incarnation.recovering
            )
        }
        return intact.union(self._keepers) - self._retired

    def _is_overwritten(self, index: Index, term: Term) -> bool:
        """Whether another entry is committed at this index."""
        return any(
            member.raft is not None
            and member.raft.commit_index >= index
            and member.raft.log.term_at(index) not in (None, term)
            for member in self._members.values()
        )
