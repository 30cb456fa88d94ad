"""What a cluster costs its members, against their number: links, messages and processor time.

Real members run on virtual time, with storage and network in memory. Ten times a second one of them
writes. A message arrives after a millisecond. Only the time in which members work counts, so other
programs on the machine hardly matter. It excludes the transport.
"""

import argparse
import heapq
import itertools
import time
from collections.abc import Callable
from functools import partial
from random import Random
from statistics import mean
from typing import Final, NamedTuple

from benchmarks.shop import Shop, order
from wraft.core import Config, NodeId
from wraft.core._consensus.effects import PeersChanged
from wraft.core._consensus.raft import Raft
from wraft.core._driver import assembly, inbound
from wraft.core._driver.assembly import Ports
from wraft.core._driver.driver import Driver
from wraft.core._driver.health import StateHealth
from wraft.core._driver.peers.peers import NeededPeers
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.trust import Trust
from wraft.core._journal.records import bootstrap_record, first_record, restore
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.interfaces import Journal
from wraft.core.memory import Done

CONFIG: Final = Config(thrifty_delay=0.025)
"""The one of browser windows."""
SIZES: Final = (3, 10, 30, 100)
_DELAY: Final = 0.001
_WRITES_EVERY: Final = 0.1


class Cost(NamedTuple):
    """What one member has, or needs in a second."""

    links: float
    messages: float
    """Sent and received."""
    processor: float
    """In seconds."""


class Network:
    """Members on virtual time. Two are connected if one needs the other and both accept it."""

    def __init__(self, size: int) -> None:
        self.now = 0.0
        self.members: dict[NodeId, Member] = {}
        self._events: list[tuple[float, int, Callable[[], None]]] = []
        self._order = itertools.count()
        for number in range(size):
            self.at(0.01 * number, partial(self._add, f"{number:016x}"))

    def at(self, when: float, action: Callable[[], None]) -> None:
        """Call `action` at this time."""
        heapq.heappush(self._events, (when, next(self._order), action))

    def run(self, seconds: float) -> None:
        """Let virtual time pass."""
        end = self.now + seconds
        while self._events and self._events[0][0] <= end:
            self.now, _, action = heapq.heappop(self._events)
            action()
        self.now = end

    def connect(self) -> None:
        """Tell all members who is connected to them, if that has changed."""
        for member in self.members.values():
            others = (other for other in self.members.values() if other is not member)
            peers = frozenset(other.node_id for other in others if _are_linked(member, other))
            if peers != member.peers:
                member.peers = peers
                member.work(partial(member.driver.put, PeersChanged(peers)))

    def _add(self, node_id: NodeId) -> None:
        member = self.members[node_id] = Member(self, node_id, bootstraps=not self.members)
        member.work(member.driver.tick)
        self.connect()


class Member:
    """One member, and what it has cost."""

    def __init__(self, network: Network, node_id: NodeId, *, bootstraps: bool) -> None:
        config, rng = CONFIG, Random(node_id)
        records = [first_record(node_id, bootstraps=bootstraps)]
        if bootstraps:
            records.append(bootstrap_record(node_id, "cluster"))
        restored = restore(Journal(records), node_id)
        proposals = Proposals(config, node_id, first=1)
        machine = StateMachine(Shop(), is_lazy=True)
        self.node_id = node_id
        self.needed = NeededPeers(None, accept_others=True)
        self.peers: frozenset[NodeId] = frozenset()
        self.messages = 0
        self.seconds = 0.0
        self._machine = machine
        self._network = network
        self._wakes_at = float("inf")
        release = machine.programs.releases.pinned
        raft = Raft(config, restored, rng=rng, now=network.now, release=release)
        trust = Trust(raft, machine, StateHealth())
        queue = DurableQueue({}, machine, trust, config, client=f"{node_id}.queue", first=1)
        member = assembly.Member(
            restored=restored,
            raft=raft,
            machine=machine,
            trust=trust,
            proposals=proposals,
            queue=queue,
        )
        ports = Ports(
            storage=self,
            send=self._send,
            clock=lambda: network.now,
            pumped=self._set_timer,
            on_needed_peers=self._choose,
        )
        self.driver = Driver(member, ports)

    def work(self, action: Callable[[], object]) -> None:
        """Let this member do something, and count its time."""
        start = time.process_time()
        action()
        self.seconds += time.process_time() - start

    def write(self, number: int) -> None:
        """Propose an order."""
        command = self._machine.codec.encode_command(order(number, refuse_every=20))
        self.work(lambda: self.driver.submit(command, 10.0, lambda _: None))

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:  # noqa: ARG002  see `Storage`
        """Store nothing: this member never restarts."""
        done(None)

    def checkpoint(self, record: bytes, done: Done) -> None:  # noqa: ARG002  as above
        """Store nothing."""
        done(None)

    def _choose(self, needed: NeededPeers) -> None:
        self.needed = needed
        self._network.at(self._network.now + _DELAY, self._network.connect)

    def _send(self, peer: NodeId, payload: bytes) -> bool:
        if peer not in self.peers:
            return False
        self.messages += 1
        receiver = self._network.members[peer]
        self._network.at(self._network.now + _DELAY, partial(receiver.receive, self, payload))
        return True

    def receive(self, sender: Member, payload: bytes) -> None:
        """Take a message, if the link still exists."""
        if sender.node_id in self.peers:
            self.messages += 1
            self.work(partial(inbound.deliver, self.driver, sender.node_id, payload))

    def _set_timer(self) -> None:
        if self.driver.deadline < self._wakes_at:
            self._wakes_at = self.driver.deadline
            self._network.at(self._wakes_at, partial(self._wake, self._wakes_at))

    def _wake(self, when: float) -> None:
        if when == self._wakes_at:
            self._wakes_at = float("inf")
            self.work(self.driver.tick)
            self._set_timer()


def _are_linked(one: Member, other: Member) -> bool:
    def needs(member: Member, peer: Member) -> bool:
        return member.needed.needed is None or peer.node_id in member.needed.needed

    wants = needs(one, other), needs(other, one)
    accepts = one.needed.accept_others, other.needed.accept_others
    return any(wants) and all(want or accept for want, accept in zip(wants, accepts, strict=True))


def measure(size: int, seconds: float) -> tuple[Cost, Cost]:
    """Return the cost of the leader, and the mean of the learners, or of the other voters."""
    network = Network(size)
    network.run(5.0 + 0.05 * size)
    members = list(network.members.values())
    for member in members:
        member.messages, member.seconds = 0, 0.0
    rng = Random(size)
    for number in range(round(seconds / _WRITES_EVERY)):
        writer = rng.choice(members)
        network.at(network.now + number * _WRITES_EVERY, partial(writer.write, number))
    network.run(seconds)
    leader = network.members[members[0].driver.raft.leader or ""]
    configuration = leader.driver.raft.configuration
    others = configuration.learners or configuration.all_voters - {leader.node_id}
    if len(configuration.members) != size:
        raise RuntimeError(f"only {len(configuration.members)} of {size} members have joined")
    return _cost([leader], seconds), _cost([network.members[other] for other in others], seconds)


def _cost(members: list[Member], seconds: float) -> Cost:
    return Cost(
        mean(len(member.peers) for member in members),
        mean(member.messages for member in members) / seconds,
        mean(member.seconds for member in members) / seconds,
    )


def main() -> None:
    """Print the table of `docs/explanation/performance.md`."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sizes", type=int, nargs="+", default=SIZES)
    parser.add_argument("--seconds", type=float, default=20.0, help="of virtual time (%(default)s)")
    options = parser.parse_args()
    print("| members | connections | messages/s | CPU |\n|--:|--:|--:|--:|")
    for size in options.sizes:
        costs = measure(size, options.seconds)
        cells = (
            " / ".join(f"{cost.links:.0f}" for cost in costs),
            " / ".join(f"{cost.messages:,.0f}" for cost in costs),
            " / ".join(f"{cost.processor:.2%}" for cost in costs),
        )
        print(f"| {size} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
