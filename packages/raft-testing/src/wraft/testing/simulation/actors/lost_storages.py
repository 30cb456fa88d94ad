"""Members that lose their whole storage, and return under a new id with the same name.

Sometimes the old storage comes back as well: perhaps before the leader has replaced the old member,
perhaps after that.
"""

from random import Random

from wraft.core.types import NodeId
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.random_events import random_delay


class LostStorages:
    """Cause such losses at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self._cluster = cluster
        self._lost: set[NodeId] = set()

    @property
    def replaced(self) -> set[NodeId]:
        """The members that lost their storages and were removed from the cluster."""
        rafts = [member.raft for member in self._cluster.members.values()]
        return self._lost.intersection(*(raft.tombstones for raft in rafts if raft is not None))

    def start(self) -> None:
        """Cause them from now on, until the random events of the cluster stop."""
        mean = self._cluster.profile.lose_storage_every
        self._cluster.events.repeat("lost-storage", mean, self._lose)

    def _lose(self, rng: Random) -> None:
        cluster = self._cluster
        name = cluster.pick(rng)
        if name is None or not cluster.intact_quorum.remains_without(name):
            return
        cluster.record("lost storage", name)
        cluster.counts["lost storage of a leader"] += name in cluster.leaders
        cluster.crash(name)
        cluster.retired.add(name)
        self._lost.add(name)
        quick = rng.random() < 0.3
        down = 0.01 if quick else cluster.profile.down_time
        cluster.add_new_member(random_delay(rng, down), returning=name)
        if rng.random() < 0.3:
            cluster.schedule.after(random_delay(rng, 2.0), self._return, name)

    def _return(self, name: NodeId) -> None:
        cluster = self._cluster
        if cluster.events.active:
            cluster.record("old storage returns", name)
            cluster.retired.discard(name)
            cluster.start(name)
