"""What all actors have in common."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from random import Random

from wraft.core.types import NodeId
from wraft.testing.simulation.cluster import SimulatedCluster


class Actor(ABC):
    """Acts on a cluster at random times, as its profile says."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self._cluster = cluster
        self._profile = cluster.profile
        self._events = cluster.events

    @abstractmethod
    def start(self) -> None:
        """Act from now on, until the random events of the cluster stop."""

    def _repeat_at_member(
        self, kind: str, mean: float, action: Callable[[NodeId, Random], None]
    ) -> None:
        """Like ``RandomEvents.repeat``, each time with a started member, if there is one."""

        def act(rng: Random) -> None:
            name = self._cluster.pick(rng)
            if name is not None:
                action(name, rng)

        self._events.repeat(kind, mean, act)
