"""Losses of a majority, and recoveries of the cluster from one survivor.

Some of the other members never return. Others return with their old journals, although operators
must not allow it. Until they learn of their removal, these may go on as a cluster of the old
generation. Members that were never in the cluster join the new generation.
"""

from random import Random

from wraft.core.configuration.configuration import decode_configuration
from wraft.core.errors import RecoveryRefused
from wraft.core.journal.records import restore
from wraft.core.log.restored import Restored
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import Index, NodeId, generation_of
from wraft.core.wire.entries import COMMAND, CONFIGURATION
from wraft.testing.invariants.durable import Durable
from wraft.testing.invariants.recovery import check_recovery
from wraft.testing.offline_storage import OfflineStorage, recover
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.members.ledger import Append, Ledger
from wraft.testing.simulation.members.member import SimulatedMember
from wraft.testing.simulation.random_events import random_delay

_MOST = 3
"""Recoveries in a history."""


class Recoveries:
    """Cause losses and recoveries at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self._cluster = cluster

    def start(self) -> None:
        """Cause them from now on, until the random events of the cluster stop."""
        mean = self._cluster.profile.recover_every
        self._cluster.events.repeat("recovery", mean, self._lose_majority)

    def _lose_majority(self, rng: Random) -> None:
        if len(self._cluster.histories) <= _MOST:
            survivor = self._pick_survivor(rng)
            if survivor is not None:
                self._cluster.check(self._go_on_with, survivor, rng)

    def _pick_survivor(self, rng: Random) -> SimulatedMember | None:
        """Pick a member of the newest generation, running or not, however far behind."""
        cluster = self._cluster
        newest = len(cluster.histories) - 1
        candidates = [
            member
            for name, member in cluster.members.items()
            if name not in cluster.retired
            and member.storage.durable.last_index
            and generation_of(member.storage.durable.term) == newest
            and member.storage.flipped is None
            and (member.raft is None or member.raft.configuration.all_voters != {name})
        ]
        return rng.choice(candidates) if candidates else None

    def _go_on_with(self, survivor: SimulatedMember, rng: Random) -> None:
        cluster = self._cluster
        for name in cluster.members:
            cluster.crash(name)
        recovered = self.recover(survivor)
        for name, member in cluster.members.items():
            if name in cluster.retired:
                continue
            delay = random_delay(rng, cluster.profile.down_time)
            returns = rng.random() < 0.6
            if _has_removed(member.storage.durable, survivor.node_id):
                returns = False  # It would ignore the new generation for ever.
            if not recovered or member is survivor or not member.storage.durable.last_index:
                cluster.schedule.after(delay, cluster.start, name)
            elif returns:
                cluster.record("old member returns", name)
                cluster.schedule.after(3 * delay, cluster.start, name)
            else:
                cluster.record("old member lost", name)
                cluster.retired.add(name)
        if recovered:
            for _ in range(rng.randint(1, 2)):
                cluster.add_new_member(random_delay(rng, 1.0))

    def recover(self, survivor: SimulatedMember) -> bool:
        """Recover the cluster from a stopped member. Returns False if there is nothing to recover.

        :raises InvariantViolated: the recovery changed more than it must
        """
        cluster, name, storage = self._cluster, survivor.node_id, survivor.storage
        before = restore(storage.load(), name)
        agreed = cluster.invariants.state_machine_safety.last_applied(storage.durable)
        try:
            recover(OfflineStorage(storage.load, storage.store, storage.drop_last), name)
        except RecoveryRefused:
            cluster.record("recovery refused", name)
            return False
        cluster.record("recovery", name)
        check_recovery(before, storage.durable)
        cluster.invariants.recovered(storage.durable)
        self._start_history(survivor, before, agreed)
        return True

    def _start_history(self, survivor: SimulatedMember, before: Restored, agreed: Index) -> None:
        """The new generation starts with all commands of the survivor.

        Those up to the entry ``agreed`` had the same position on all members. Later acknowledged
        commands may be lost.
        """
        history = self._cluster.histories[-1]
        names = _replay(before, before.base_index + len(before.entries), survivor.max_clients)
        common = len(_replay(before, agreed, survivor.max_clients))
        lost = sum(place > common for place in history.exactly_once.acknowledged.values())
        self._cluster.counts["acknowledged, and lost with a majority"] += lost
        self._cluster.histories.append(history.after_recovery(names, common))


def _has_removed(durable: Durable, name: NodeId) -> bool:
    """Whether a configuration in this journal has a tombstone of ``name``."""
    known = [decode_configuration(e.data) for e in durable.entries if e.kind == CONFIGURATION]
    if durable.snapshot is not None:
        known.append(durable.snapshot.configuration)
    return any(name in configuration.tombstones for configuration in known)


def _replay(journal: Restored, last: Index, max_clients: int) -> list[int]:
    """Apply the commands of a journal up to the entry ``last``, and return their names."""
    ledger = Ledger()
    machine: StateMachine[Append, int] = StateMachine(ledger, max_clients=max_clients)
    first = 0
    if journal.snapshot is not None:
        machine.restore(journal.snapshot.data)
        first = journal.snapshot.index
    for entry in journal.entries:
        if first < entry.index <= last and entry.kind == COMMAND:
            machine.apply(entry.data)
    return ledger.names
