"""The base class of actors."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from random import Random

from wraft.core import NodeId, RaftError
from wraft.testing._simulation.cluster import SimulatedCluster


class Actor(ABC):
    """Acts on a cluster at random times, according to the cluster's profile."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self._cluster = cluster
        self._profile = cluster.profile
        self._events = cluster.events

    @abstractmethod
    def start(self) -> None:
        """Start acting, and continue until the cluster's random events stop."""

    def _repeat_at_member(
        self, kind: str, mean: float, action: Callable[[NodeId, Random], None]
    ) -> None:
        """Like `RandomEvents.repeat`, but pass `action` a random started member, if any."""

        def act(rng: Random) -> None:
            name = self._cluster.pick(rng)
            if name is not None:
                action(name, rng)

        self._events.repeat(kind, mean, act)

    def _record_end(self, request: str, reply: object) -> None:
        outcome = type(reply).__name__ if isinstance(reply, RaftError) else "done"
        self._cluster.record(f"{request}: {outcome}")
