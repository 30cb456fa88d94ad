"""Clients that add commands to the durable queues of their members.

All commands of a queue must be applied once and in their order, whatever happens to the member.
"""

from collections.abc import Callable
from functools import partial
from itertools import pairwise
from random import Random
from typing import Any

from wraft.core.errors import SessionExpired
from wraft.core.types import NodeId
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.cluster import SimulatedCluster


class QueueWriters:
    """Add commands at random times, as the profile says.

    :param new_name: returns the name of the next write
    """

    def __init__(self, cluster: SimulatedCluster, new_name: Callable[[], int]) -> None:
        self._cluster = cluster
        self._new_name = new_name
        self._added: dict[NodeId, list[int]] = {name: [] for name in cluster.members}
        self._unknown: set[int] = set()
        """Commands whose callers were told that nobody knows their outcome."""

    def start(self) -> None:
        """Add commands from now on, until the random events of the cluster stop."""
        for name, member in self._cluster.members.items():
            member.on_queue_result = partial(self._on_result, name)
        profile = self._cluster.profile
        self._cluster.events.repeat("enqueue", profile.enqueue_every, self._enqueue)

    def _enqueue(self, rng: Random) -> None:
        cluster = self._cluster
        member_name = rng.choice(list(self._added))
        for _ in range(rng.randint(1, 4)):
            if cluster.members[member_name].running:
                name = self._new_name()
                self._added[member_name].append(name)
                cluster.history_of(member_name).linearizability.called(name, member_name, 1)
                cluster.record("enqueue", name, "at", member_name)
                cluster.members[member_name].enqueue(name)

    def _on_result(self, member_name: NodeId, name: int, result: Any) -> None:
        cluster = self._cluster
        if isinstance(result, int):
            cluster.record("queued command applied", name)
            cluster.check(cluster.history_of(member_name).acknowledged, name, result)
        elif isinstance(result, SessionExpired):
            cluster.record("queued command expired", name)
            self._unknown.add(name)

    @property
    def waiting(self) -> bool:
        """Whether a running member has a queued command that was neither applied nor refused."""
        return any(
            item.error is None
            for member in self._cluster.members.values()
            if member.running and member.queue is not None
            for item in member.queue.commands.values()
        )

    def check(self) -> None:
        """Check the queues after the last result.

        :raises InvariantViolated: a command is lost, or was applied before an earlier one
        """
        order = self._cluster.histories[-1].exactly_once.order
        positions = {name: position for position, name in enumerate(order)}
        for member_name, names in self._added.items():
            lost = set(names) - positions.keys() - self._unknown
            if lost and not self._cluster.members[member_name].queue_storage.lossy:
                raise InvariantViolated("queue order", f"{member_name} lost {sorted(lost)}")
            applied = [positions[name] for name in names if name in positions]
            if any(later < earlier for earlier, later in pairwise(applied)):
                raise InvariantViolated("queue order", f"{member_name} has {names} at {applied}")
