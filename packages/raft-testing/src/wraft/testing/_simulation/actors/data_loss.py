"""Faults that lose or damage data: lost storages, clones, lost majorities and corruption."""

from random import Random

from wraft.core import NodeId, Role
from wraft.core._consensus.log import Restored
from wraft.core._driver import control
from wraft.core._driver.driver import Driver
from wraft.core._driver.view import view_of
from wraft.core._journal.records import restore
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import COMMAND, Index, generation_of
from wraft.core.errors import OperationRefused
from wraft.testing._invariants.membership import check_forced_cluster
from wraft.testing._offline_storage import OfflineStorage, recover
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.ledgers import StainedLedger
from wraft.testing._simulation.member import SimulatedMember
from wraft.testing._simulation.schedule import random_delay
from wraft.testing._simulation.storage import StorageImage


class LostStorages(Actor):
    """Members lose their whole storage, and return under a new id with the same name.

    Sometimes the old storage comes back as well, either before or after the leader has replaced the
    old member.
    """

    def __init__(self, cluster: SimulatedCluster) -> None:
        super().__init__(cluster)
        self._lost: set[NodeId] = set()

    @property
    def replaced(self) -> set[NodeId]:
        """The members that lost their storages and were removed from the cluster."""
        rafts = [member.raft for member in self._cluster.members.values()]
        return self._lost.intersection(*(raft.tombstones for raft in rafts if raft is not None))

    def start(self) -> None:
        self._repeat_at_member("lost-storage", self._profile.lose_storage_every, self._lose)

    def _lose(self, name: NodeId, rng: Random) -> None:
        cluster = self._cluster
        if not cluster.intact_quorum.remains_without(name):
            return
        cluster.record("lost storage", name)
        if name in cluster.leaders:
            cluster.counts["lost storage of a leader"] += 1
        cluster.crash(name)
        cluster.retired.add(name)
        self._lost.add(name)
        down = 0.01 if rng.random() < 0.3 else cluster.profile.down_time
        cluster.add_new_member(random_delay(rng, down), returning=name)
        if rng.random() < 0.3:
            cluster.schedule.after(random_delay(rng, 2.0), self._return, name)

    def _return(self, name: NodeId) -> None:
        cluster = self._cluster
        if cluster.events.active:
            cluster.record("old storage returns", name)
            cluster.retired.discard(name)
            cluster.start(name)


_MAX_IMAGES = 4
"""The number of images kept per member."""


class Clones(Actor):
    """Members restart from an older image of their storage.

    Clones stop when they are detected, and return as new members. A member is not cloned while a
    candidate may still count the original's vote, or if too few other members are intact.
    """

    def __init__(self, cluster: SimulatedCluster) -> None:
        super().__init__(cluster)
        self._images: dict[NodeId, list[StorageImage]] = {}

    def start(self) -> None:
        self._repeat_at_member("image", self._profile.image_every, self.take_image)
        self._events.repeat("clone", self._profile.clone_every, self._restart_from_image)

    def take_image(self, name: NodeId, rng: Random) -> None:
        images = self._images.setdefault(name, [])
        if len(images) == _MAX_IMAGES:
            del images[rng.randrange(_MAX_IMAGES)]
        images.append(self._cluster.members[name].storage.image())
        self._cluster.record("image", name)

    def _restart_from_image(self, rng: Random) -> None:
        if (name := self.clone_random(rng)) is not None:
            down = 0.01 if rng.random() < 0.5 else self._profile.down_time
            self._cluster.restart_later(name, random_delay(rng, down))

    def clone_random(self, rng: Random) -> NodeId | None:
        """Stop a random member, roll its storage back to an image, and return the member's id."""
        names = [name for name in self._images if self._may_clone(name)]
        leaders = [name for name in names if name in self._cluster.leaders]
        if not names:
            return None
        name = rng.choice(leaders if leaders and rng.random() < 0.4 else names)
        self._clone(name, rng.choice(self._images[name]), rng)
        return name

    def _clone(self, name: NodeId, image: StorageImage, rng: Random) -> None:
        cluster = self._cluster
        storage = self._cluster.members[name].storage
        cluster.record("clone", name)
        if name in cluster.leaders:
            cluster.counts["clone of a leader"] += 1
        cluster.crash(name, clean=True)
        cluster.clone_detection.cloned(name, storage.durable.term, at_start=rng.random() < 0.25)
        storage.restore(image)
        cluster.invariants.cloned(storage.durable)
        cluster.network.clone(name)

    def _may_clone(self, name: NodeId) -> bool:
        members = self._cluster.members
        if name in self._cluster.retired:
            return False
        voted_for = members[name].storage.durable.voted_for
        return self._cluster.intact_quorum.remains_without(name) and not any(
            member.raft is not None
            and member.raft.role is Role.CANDIDATE
            and member.node_id == voted_for
            for member in members.values()
            if member.node_id != name
        )


_MAX_NEW_CLUSTERS = 3
"""The maximum number of forced recoveries in a history."""


class LostMajorities(Actor):
    """A majority is lost, and an operator runs a forced recovery on one survivor.

    Some of the other members never return. Others return with their old journals, although
    operators must not allow it. Until they learn of their removal, these may continue as a cluster
    of the old generation. Members that were never in the cluster join the new generation.
    """

    def start(self) -> None:
        self._events.repeat("recovery", self._profile.recover_every, self._lose_majority)

    def _lose_majority(self, rng: Random) -> None:
        if len(self._cluster.histories) <= _MAX_NEW_CLUSTERS:
            survivor = self._pick_survivor(rng)
            if survivor is not None:
                self._cluster.check(self._continue_with, survivor, rng)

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

    def _continue_with(self, survivor: SimulatedMember, rng: Random) -> None:
        cluster = self._cluster
        for name in cluster.members:
            cluster.crash(name)
        recovered = self.recover(survivor)
        for name, member in cluster.members.items():
            if name in cluster.retired:
                continue
            delay = random_delay(rng, cluster.profile.down_time)
            returns = rng.random() < 0.6
            known = member.storage.durable.configurations()
            if any(survivor.node_id in configuration.tombstones for _, configuration in known):
                returns = False  # It would ignore the new generation forever.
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
        """Run a forced recovery on a stopped member. Returns False if it is refused.

        :raises InvariantViolated: the recovery changed more than it should
        """
        cluster = self._cluster
        name = survivor.node_id
        storage = survivor.storage
        before = restore(storage.load(), name)
        agreed = cluster.invariants.state_machine_safety.last_applied(storage.durable)
        try:
            recover(OfflineStorage(storage.load, storage.store, storage.drop_last), name)
        except OperationRefused:
            cluster.record("recovery refused", name)
            return False
        cluster.record("recovery", name)
        check_forced_cluster(before, storage.durable)
        cluster.invariants.cluster_forced(storage.durable)
        self._start_history(survivor, before, agreed)
        return True

    def _start_history(self, survivor: SimulatedMember, before: Restored, agreed: Index) -> None:
        """Start the new generation's client history with all of the survivor's commands.

        Commands up to entry `agreed` had the same position on all members. Later ones may be
        lost, even if they were acknowledged.
        """
        history = self._cluster.histories[-1]
        names = _replay(before, before.base_index + len(before.entries), survivor)
        common = len(_replay(before, agreed, survivor))
        lost = sum(place > common for place in history.exactly_once.acknowledged.values())
        self._cluster.counts["acknowledged, and lost with a majority"] += lost
        self._cluster.histories.append(history.next_generation(names, common))


def _replay(journal: Restored, last: Index, survivor: SimulatedMember) -> list[int]:
    """Apply the commands of a journal up to the entry `last`, and return their names."""
    ledger = survivor.program()
    machine = StateMachine(ledger, max_clients=survivor.max_clients)
    first = 0
    if journal.snapshot is not None:
        machine.restore(journal.snapshot.data)
        first = journal.snapshot.index
    for entry in journal.entries:
        if first < entry.index <= last and entry.kind == COMMAND:
            machine.apply(entry.data, entry.time / 1e6)
    return ledger.names


class Corruptions(Actor):
    """Corrupts a member's state, as a nondeterministic `apply` would."""

    def start(self) -> None:
        self._repeat_at_member("corrupt", self._profile.corrupt_every, self._corrupt)

    def _corrupt(self, name: NodeId, rng: Random) -> None:
        ledger = self._cluster.members[name].ledger
        assert isinstance(ledger, StainedLedger)
        ledger.stain += rng.randrange(1, 1000)
        self._cluster.record("corrupted", name)
        self._cluster.corrupted.add(name)

    def _in_doubt(self) -> list[Driver]:
        """Return the running members whose replay differs."""
        members = self._cluster.members.values()
        drivers = [member.driver for member in members if member.running and member.driver]
        return [driver for driver in drivers if view_of(driver).comparison.replay_differs]

    def accept_replays(self) -> None:
        """Accept the replay of each member that is in doubt, as an operator would."""
        for driver in self._in_doubt():
            self._cluster.record("replay accepted", driver.raft.node_id)
            control.request_snapshot(driver, accept_replay=True)

    def are_repaired(self) -> bool:
        """Whether all members have the same state, and know it."""
        members = [member for member in self._cluster.members.values() if member.running]
        return all(
            member.ledger == members[0].ledger and not member.driver.parts.findings.corrupt_members
            for member in members
            if member.driver is not None
        )
