"""Keeper faults, and changes to the set of keepers."""

from functools import partial
from itertools import permutations
from random import Random

from msgspec.msgpack import encode

from wraft.core import NodeId
from wraft.core._driver import control
from wraft.core._wire.messages import MembersChange
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.actors.clients import Writers
from wraft.testing._simulation.actors.faults import Partitions, links_between
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.profiles import CHANGE_TIMEOUT
from wraft.testing._simulation.schedule import random_delay

_MAX_KEEPERS = 12
"""The limit per history, including keepers that lost their disks or were removed."""
_STRANDED_WRITES = 30


class Keepers(Actor):
    """Injects keeper faults, and moves the votes to keepers and then to other keepers."""

    def __init__(self, cluster: SimulatedCluster, partitions: Partitions, writers: Writers) -> None:
        super().__init__(cluster)
        self._partitions = partitions
        self._writers = writers

    def start(self) -> None:
        profile = self._profile
        self._repeat_at_member("set-keepers", profile.set_keepers_every, self._set_keepers)
        self._events.repeat("keeper-fault", profile.keeper_fault_every, self._fail)
        self._events.repeat("duel", profile.duel_every, self._duel)
        self._events.repeat("strand-keeper", profile.strand_keeper_every, self._strand)
        self._repeat_at_member("keeper-limit", profile.keeper_limit_every, self._limit)

    def heal(self) -> None:
        """Start all keepers that have their disks, and lift their limits."""
        for name, keeper in self._cluster.keepers.items():
            keeper.slow = keeper.forgetful = False
            self._cluster.start_keeper(name)
        for member in self._cluster.members.values():
            if member.driver is not None:
                member.driver.keeper_limit.limits.clear()

    def _limit(self, name: NodeId, rng: Random) -> None:
        member = self._cluster.members[name]
        if member.driver is None or not member.running:
            return
        limit = max(1, len(encode(member.ledger)) + rng.randint(-5, 30))
        self._cluster.record("keeper limit", name, limit)
        for keeper in member.driver.raft.configuration.keepers:
            member.driver.on_keeper_limit(keeper, limit, limit)

    def _intact(self) -> list[NodeId]:
        return [name for name in self._cluster.keepers if name not in self._cluster.retired]

    def _set_keepers(self, name: NodeId, rng: Random) -> None:
        cluster = self._cluster
        member = self._cluster.members[name]
        if member.driver is None or not member.running:
            return
        count = rng.choice([1, 3])
        wanted = count + 1 if rng.random() < 0.3 else count
        while len(self._intact()) < wanted and len(cluster.keepers) < _MAX_KEEPERS:
            cluster.add_keeper()
        intact = self._intact()
        keepers = tuple(sorted(rng.sample(intact, min(count, len(intact)))))
        cluster.record("set keepers", name, *keepers)
        request = "replace keepers" if member.driver.raft.configuration.keepers else "first keepers"
        done = partial(self._record_end, request)
        control.change_members(
            member.driver, MembersChange(keepers=keepers), 0, CHANGE_TIMEOUT, done
        )

    def _duel(self, rng: Random) -> None:
        cluster = self._cluster
        cluster.record("duel")
        self._partitions.replace(list(permutations(cluster.members, 2)))
        self._partitions.end_later(rng)
        seconds = random_delay(rng, 2 * self._profile.partition_length)
        for keeper in cluster.keepers.values():
            keeper.forgetful = True
            cluster.schedule.after(seconds, setattr, keeper, "forgetful", False)

    def _strand(self, rng: Random) -> None:
        cluster = self._cluster
        if not cluster.leaders:
            return
        leader = rng.choice(cluster.leaders)
        raft = cluster.members[leader].raft
        if raft is None or len(raft.keepers.connected) < 3:
            return
        keeper = rng.choice(sorted(raft.keepers.connected))
        cluster.record("stranded keeper", keeper, leader)
        self._partitions.replace(links_between({leader, keeper}, cluster.names))
        self._partitions.end_later(rng)
        for number in range(_STRANDED_WRITES):
            cluster.schedule.after(number * 0.003, self._writers.call, leader)

    def _fail(self, rng: Random) -> None:
        cluster = self._cluster
        intact = self._intact()
        if not intact:
            return
        name = rng.choice(intact)
        kind = rng.random()
        if kind < 0.15 and cluster.intact_quorum.remains_without(name):
            cluster.record("keeper lost its disk", name)
            cluster.crash_keeper(name)
            cluster.retired.add(name)
        elif kind < 0.7:
            cluster.record("keeper crash", name)
            cluster.crash_keeper(name)
            down = random_delay(rng, 0.01 if rng.random() < 0.3 else 0.5)
            cluster.schedule.after(down, cluster.start_keeper, name)
        else:
            cluster.record("slow keeper", name)
            keeper = cluster.keepers[name]
            keeper.slow = True
            seconds = random_delay(rng, self._profile.slow_storage_length)
            cluster.schedule.after(seconds, setattr, keeper, "slow", False)
