"""Several clusters in one network, and operators who choose one of them, perhaps all at once.

The simulator of ``wraft.testing`` judges one cluster. This one runs the same driver on virtual
time, with members that crash, links that break, and members that join again after their cluster was
replaced.
"""

from collections import Counter
from contextlib import suppress
from math import inf
from random import Random
from typing import Any

from msgspec.structs import replace

from tests.unit.core.rig import command
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration, encode_configuration
from wraft.core.consensus.effects import PeersChanged
from wraft.core.consensus.membership.other_clusters import own_header
from wraft.core.consensus.raft import Raft
from wraft.core.driver.driver import Driver
from wraft.core.driver.durable_queue import DurableQueue
from wraft.core.driver.proposals import Proposals
from wraft.core.errors import RaftError
from wraft.core.interfaces import Journal
from wraft.core.journal.records import first_record, restore
from wraft.core.state_machine.keyvalue import KeyValue, Put
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import LEADER, NodeId
from wraft.core.wire.entries import COMMAND, CONFIGURATION, Entry
from wraft.core.wire.records import Step, encode_record
from wraft.testing.simulation.schedule import Schedule

CONFIG = Config(
    election_timeout=0.3, election_timeout_max=0.6, retry_interval=0.4, learner_timeout=1.0
)
PUT = StateMachine(KeyValue()).encode_command(Put("key", "value"))
FAULTS_END = 6.0
"""Until then members crash and links break."""


class World:
    """One history. ``counts`` says what has happened."""

    def __init__(self, seed: int) -> None:
        self.rng = Random(seed)
        self.schedule = Schedule()
        self.counts: Counter[str] = Counter()
        self.journals: dict[NodeId, list[bytes]] = {}
        self.drivers: dict[NodeId, Driver] = {}
        self.broken: set[frozenset[NodeId]] = set()
        self.arrivals: dict[tuple[NodeId, NodeId], float] = {}
        self.last = 0
        self.with_data: set[str] = set()
        """The clusters that have committed a command."""
        names = [f"c{number}" for number in range(self.rng.choice((2, 2, 3)))]
        for cluster in names:
            self.add_cluster(cluster, self.rng.choice((1, 2, 3, 3)))
        if self.rng.random() < 0.7:
            self.choose_at(1.0 + self.rng.random())
        for name in sorted(self.journals):
            if self.rng.random() < 0.3:
                self.schedule.at(self.rng.random() * 3, self.write, name)
        for _ in range(self.rng.choice((0, 2, 5))):
            self.schedule.at(self.rng.uniform(0.5, FAULTS_END - 1), self.break_link)
            self.schedule.at(self.rng.uniform(0.5, FAULTS_END - 1), self.crash)

    # --- members -------------------------------------------------------------------------------

    def add_cluster(self, cluster: str, size: int) -> None:
        members = [self.new_name() for _ in range(size)]
        configuration = replace(Configuration.of(members), cluster=cluster)
        entries = [Entry(1, 1, CONFIGURATION, encode_configuration(configuration))]
        if self.rng.random() < 0.7:
            entries.append(Entry(2, 1, COMMAND, command("client", 1, "key")))
            self.with_data.add(cluster)
        for name in members:
            self.journals[name].append(encode_record(Step(2, 1, None, 0, tuple(entries))))
            self.schedule.after(self.rng.random() * 0.1, self.start, name)

    def new_name(self) -> NodeId:
        self.last += 1
        name = f"m{self.last}"
        self.journals[name] = [first_record(name)]
        return name

    def start(self, name: NodeId) -> None:
        restored = restore(Journal(self.journals[name]), name)
        machine = StateMachine(KeyValue())
        start = f"{name}.{self.rng.getrandbits(32)}"
        self.drivers[name] = Driver(
            CONFIG,
            Raft(CONFIG, restored, rng=self.rng, now=self.schedule.now),
            machine,
            Proposals.for_member(CONFIG, start, first=1),
            DurableQueue({}, machine, CONFIG, client=f"{start}.queue", first=1),
            restored=restored,
            storage=_Storage(self.journals[name]),
            send=lambda peer, payload: self.send(name, peer, payload),
            clock=lambda: self.schedule.now,
            pumped=lambda: self.schedule.after(0, self.look, name),
        )
        self.drivers[name].tick()
        self.connect()

    def look(self, name: NodeId) -> None:
        """Let the member's timer run. If its cluster was replaced, it joins as a new member."""
        driver = self.drivers.get(name)
        if driver is None:
            return
        assert driver.problem is None or driver.raft.replaced_by, driver.problem
        if driver.raft.replaced_by:
            self.counts["replaced"] += 1
            del self.drivers[name], self.journals[name]
            self.connect()
            self.schedule.after(self.rng.random() * 0.2, self.start, self.new_name())
        elif driver.deadline < inf:
            self.schedule.at(driver.deadline, self.tick, name, driver.deadline)

    def tick(self, name: NodeId, deadline: float) -> None:
        driver = self.drivers.get(name)
        if driver is not None and driver.deadline == deadline:
            driver.tick()

    def crash(self) -> None:
        name = self.rng.choice(sorted(self.drivers) or [""])
        if name:
            self.counts["crash"] += 1
            del self.drivers[name]
            self.connect()
            self.schedule.after(self.rng.random(), self.start, name)

    # --- network -------------------------------------------------------------------------------

    def connect(self) -> None:
        """Tell all members who is connected."""
        for name, driver in sorted(self.drivers.items()):
            peers = frozenset(
                peer for peer in self.drivers if peer != name and not self.is_broken(name, peer)
            )
            if peers != driver.raft.connected:
                driver.put(PeersChanged(peers))

    def is_broken(self, one: NodeId, other: NodeId) -> bool:
        return frozenset((one, other)) in self.broken

    def break_link(self) -> None:
        """Disconnect one member from some others for a while."""
        names = sorted(self.drivers)
        one = self.rng.choice(names or [""])
        links = {
            frozenset((one, peer)) for peer in names if peer != one and self.rng.random() < 0.6
        }
        self.counts["partition"] += 1
        self.broken |= links
        self.connect()
        self.schedule.after(self.rng.random() * 1.5, self.repair, links)

    def repair(self, links: set[frozenset[NodeId]]) -> None:
        self.broken -= links
        self.connect()

    def send(self, sender: NodeId, receiver: NodeId, payload: bytes) -> bool:
        if receiver not in self.drivers or self.is_broken(sender, receiver):
            return False
        link = sender, receiver
        arrival = self.schedule.now + self.rng.expovariate(100)
        self.arrivals[link] = max(arrival, self.arrivals.get(link, 0.0))
        self.schedule.at(self.arrivals[link], self.arrive, *link, payload)
        return True

    def arrive(self, sender: NodeId, receiver: NodeId, payload: bytes) -> None:
        if receiver in self.drivers and not self.is_broken(sender, receiver):
            self.drivers[receiver].deliver(sender, payload)

    # --- clients and operators --------------------------------------------------------------------

    def write(self, name: NodeId) -> None:
        """Propose a command. Its cluster has data once that is committed."""
        driver = self.drivers.get(name)
        if driver is None:
            return

        def done(answer: Any) -> None:
            if not isinstance(answer, Exception):
                self.with_data.add(own_header(driver.raft).cluster_id)

        with suppress(RaftError):
            driver.submit(PUT, 3.0, done)

    def choose_at(self, time: float) -> None:
        """Operators at several members choose, within a few milliseconds."""
        for name in sorted(self.journals):
            if self.rng.random() < 0.7:
                self.schedule.at(time + self.rng.expovariate(100), self.choose, name)

    def choose(self, name: NodeId) -> None:
        """Let this member's cluster go on in place of one of the others that it sees."""
        driver = self.drivers.get(name)
        if driver is None or not driver.peer_headers.other_clusters:
            return
        others = sorted({item.cluster for item in driver.peer_headers.other_clusters.values()})
        try:
            driver.replace_cluster(self.rng.choice(others), 5.0, self.count_answer)
        except RaftError:
            return
        self.counts["chosen"] += 1

    def count_answer(self, answer: Any) -> None:
        self.counts["failed" if isinstance(answer, Exception) else "done"] += 1

    # --- the history ---------------------------------------------------------------------------

    def run(self, until: float) -> None:
        while self.schedule.next_time < until:
            self.schedule.run_next()
        self.schedule.now = until

    def leaders(self) -> list[Driver]:
        """Return the leaders, of all clusters, that a majority hears."""
        return [each for _, each in sorted(self.drivers.items()) if each.raft.role is LEADER]

    def clusters(self) -> set[str]:
        return {own_header(each.raft).cluster_id for each in self.drivers.values()}


class _Storage:
    """Every record is durable at once."""

    def __init__(self, records: list[bytes]) -> None:
        self._records = records

    def append(self, record: bytes, done: Any, *, sync: bool) -> None:
        self._records.append(record)
        done(None)

    def checkpoint(self, record: bytes, done: Any) -> None:
        raise AssertionError("a short history needs no checkpoint")


def simulate_choice(seed: int) -> Counter[str]:
    """Run a history, and return what has happened.

    :raises AssertionError: no cluster goes on, or choosing again does not leave exactly one
    """
    world = World(seed)
    world.run(FAULTS_END)
    world.broken.clear()
    world.connect()
    world.run(FAULTS_END + 4)
    assert world.leaders(), f"seed {seed}: all clusters are lost"
    if not world.counts["chosen"]:
        lost = world.with_data - world.clusters()
        assert not lost, f"seed {seed}: {lost} with data are lost without an operator"
        world.counts["not chosen"] += 1
    if len(world.clusters()) > 1:
        world.counts["chosen again"] += 1
    for _ in range(4):
        if len(world.clusters()) > 1:
            world.choose(world.leaders()[0].raft.node_id)
            world.run(world.schedule.now + 4)
    assert len(world.clusters()) == 1, f"seed {seed}: {world.clusters()} remain"
    assert len(world.leaders()) == 1, f"seed {seed}: {len(world.leaders())} leaders"
    return world.counts
