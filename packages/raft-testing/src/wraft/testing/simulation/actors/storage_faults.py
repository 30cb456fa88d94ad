"""Faults of storages: slow, stalled and full ones, and flipped bits."""

from random import Random

from wraft.core.types import NodeId
from wraft.testing.simulation.actors.writers import Writers
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.random_events import random_delay


class StorageFaults:
    """Cause the faults at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster, writers: Writers) -> None:
        self._cluster = cluster
        self._writers = writers

    def start(self) -> None:
        """Cause faults from now on, until the random events of the cluster stop."""
        events, profile = self._cluster.events, self._cluster.profile
        events.repeat("slow-storage", profile.slow_storage_every, self._slow_down)
        events.repeat("stalled-storage", profile.stalled_storage_every, self._stall)
        events.repeat("full-storage", profile.full_storage_every, self._fill)
        events.repeat("bit-flip", profile.bit_flip_every, self._flip_bit)

    def heal(self) -> None:
        """End all faults of storages."""
        for member in self._cluster.members.values():
            storage = member.storage
            storage.slow = storage.stalled = storage.full = False
            storage.repair()

    def _slow_down(self, rng: Random) -> None:
        self._set_for_a_while("slow storage", "slow", rng)

    def _stall(self, rng: Random) -> None:
        """Let writes hang for longer than an election time-out."""
        self._set_for_a_while("stalled storage", "stalled", rng)

    def _set_for_a_while(self, fault: str, flag: str, rng: Random) -> None:
        cluster, name = self._cluster, self._cluster.pick(rng)
        if name is not None:
            cluster.record(fault, name)
            storage = cluster.members[name].storage
            setattr(storage, flag, True)
            seconds = random_delay(rng, cluster.profile.slow_storage_length)
            cluster.schedule.after(seconds, setattr, storage, flag, False)

    def _fill(self, rng: Random) -> None:
        """Let a storage refuse writes; later there is space again, and the member restarts."""
        name = self._cluster.pick(rng)
        if name is not None:
            self._cluster.record("full storage", name)
            self._cluster.members[name].storage.full = True
            seconds = random_delay(rng, 1.0)
            self._cluster.schedule.after(seconds, self._writers.restart_and_write, name)

    def _flip_bit(self, rng: Random) -> None:
        """Restart a member with a flipped bit, which it must refuse; later the bit is repaired."""
        name = self._cluster.pick(rng)
        if name is not None:
            self._cluster.record("bit flip", name)
            self._cluster.crash(name)
            self._cluster.members[name].storage.flip_bit(rng)
            self._cluster.start(name)
            seconds = random_delay(rng, self._cluster.profile.down_time)
            self._cluster.schedule.after(seconds, self._repair, name)

    def _repair(self, name: NodeId) -> None:
        if self._cluster.events.active:
            self._cluster.members[name].storage.repair()
            self._cluster.start(name)
