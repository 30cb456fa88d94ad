"""A member that runs twice: the newer incarnation continues and the older one stops."""

import pytest

from tests.unit.transport.webrtc.mqtt.simulated_broker import MemberAtBroker, SimulatedBroker
from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    THREE,
    TWO,
    SimulatedMember,
    all_connected,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.common import LossReason, OlderIncarnationSeen, PeerLost, SupersededBy
from wraft.transport.common.framing import Incarnation, Superseded, encode
from wraft.transport.webrtc import IntroducerRejected

NAMES = [ONE, TWO, THREE]
OTHER_START = ("c" * 16,)
"""The nonces of a storage that has started once since it was copied."""
each_member = pytest.mark.parametrize("name", NAMES)


class Cluster:
    """Three connected members, the fifth incarnation of each."""

    def __init__(self, seed: int = 0, incarnation: int = 5) -> None:
        self.network = SimulatedNetwork(seed)
        self.members = {
            name: SimulatedMember(self.network, name, incarnation=incarnation).start()
            for name in NAMES
        }
        self.network.clock.wait_for(self.is_connected, within=5)

    def is_connected(self) -> bool:
        return all_connected([*self.members.values()])

    def settle(self, seconds: float = 40) -> None:
        self.network.clock.run_for(seconds)

    def add(
        self, name: str, incarnation: int, earlier_nonces: tuple[str, ...] = ()
    ) -> SimulatedMember:
        """Start another incarnation of a member beside the running one."""
        started = SimulatedMember(
            self.network, name, incarnation=incarnation, earlier_nonces=earlier_nonces
        ).start()
        self.settle()
        if not started.superseded:
            self.members[name] = started
        return started


def nonces(member: SimulatedMember) -> tuple[str, ...]:
    assert member.history is not None
    return member.history.nonces


def age(member: SimulatedMember) -> tuple[int, str]:
    """Higher for a newer incarnation."""
    assert member.history is not None
    return member.history.number, member.history.nonces[-1]


# ----------------------------------------------------------------------------- two incarnations run


@each_member
def test_the_older_incarnation_stops_and_the_newer_one_is_told(name: str) -> None:
    cluster = Cluster()
    older = cluster.members[name]
    newer = cluster.add(name, 6)
    assert (older.superseded, newer.superseded) == (1, 0)
    assert older.events_of(SupersededBy) == [SupersededBy(6)]
    assert newer.events.count(OlderIncarnationSeen(5)) == 1
    assert cluster.is_connected()


@each_member
def test_an_older_incarnation_that_starts_later_stops_and_ends_no_link(name: str) -> None:
    cluster = Cluster()
    cluster.settle(5)
    older = cluster.add(name, 4)
    assert older.superseded == 1
    assert older.events_of(SupersededBy) == [SupersededBy(5)]
    assert cluster.is_connected()
    for member in cluster.members.values():
        seen = [OlderIncarnationSeen(4)] if member.member == name else []
        assert (member.events_of(OlderIncarnationSeen), member.losses()) == (seen, [])


@pytest.mark.parametrize("seed", range(3))
@each_member
def test_of_clones_with_equal_numbers_the_one_with_the_highest_nonce_continues(
    name: str, seed: int
) -> None:
    cluster = Cluster(seed)
    clones = [SimulatedMember(cluster.network, name, incarnation=6) for _ in range(3)]
    for place, clone in enumerate(clones):
        cluster.network.clock.after(0.01 * place * seed, clone.mesh.start)
    cluster.settle()
    winner = max(clones, key=age)
    assert [clone for clone in clones if not clone.superseded] == [winner]
    cluster.members[name] = winner
    assert cluster.is_connected()
    connections = len(cluster.network.connections)
    cluster.settle(200)
    assert len(cluster.network.connections) == connections, "the result is stable"


@pytest.mark.parametrize("how", ["crash", "leave"])
@each_member
def test_a_restarted_member_is_connected_soon(name: str, how: str) -> None:
    cluster = Cluster()
    if how == "crash":
        cluster.members[name].kill()
    else:
        cluster.members[name].mesh.stop()
    again = SimulatedMember(cluster.network, name, incarnation=6).start()
    cluster.members[name] = again
    cluster.network.clock.wait_for(cluster.is_connected, within=3)
    reasons = {event.reason for it in cluster.members.values() for event in it.events_of(PeerLost)}
    assert reasons == {LossReason.RESTARTED if how == "crash" else LossReason.BYE}
    cluster.settle()
    assert (again.events_of(OlderIncarnationSeen), again.superseded) == ([], 0)


def test_an_older_incarnation_that_was_suspended_stops_when_it_resumes() -> None:
    cluster = Cluster()
    older = cluster.members[TWO]
    older.freeze()
    cluster.add(TWO, 6)
    assert older.superseded == 0
    older.thaw()
    cluster.settle()
    assert older.superseded == 1
    assert cluster.is_connected()


def test_an_older_incarnation_that_was_disconnected_stops_when_it_returns() -> None:
    cluster = Cluster()
    older = cluster.members[TWO]
    cluster.network.introducer.remove(older.socket, "lost")
    for other in ONE, THREE:
        cluster.members[other].mesh.drop(TWO)
    cluster.members[TWO] = SimulatedMember(cluster.network, TWO, incarnation=6).start()
    cluster.settle(3)
    older.socket.break_off()
    cluster.settle()
    assert (older.superseded, cluster.members[TWO].superseded) == (1, 0)
    assert cluster.is_connected()


def test_of_two_whole_copies_of_a_cluster_one_stops_when_they_share_an_introducer() -> None:
    cluster = Cluster()
    originals = [*cluster.members.values()]
    for member in originals:
        member.freeze()
        cluster.network.introducer.remove(member.socket, "lost")
    cluster.members = {it: SimulatedMember(cluster.network, it, incarnation=6) for it in NAMES}
    for member in cluster.members.values():
        member.start()
    cluster.network.clock.wait_for(cluster.is_connected, within=1)
    for member in originals:
        member.thaw()
        member.socket.break_off()
    cluster.settle(120)
    assert [member.superseded for member in originals] == [1, 1, 1]
    assert cluster.is_connected()


def test_without_peers_both_run_until_one_comes() -> None:
    network = SimulatedNetwork()
    older, newer = (SimulatedMember(network, ONE, incarnation=number).start() for number in (5, 6))
    network.clock.run_for(60)
    for member in older, newer:
        assert {event.code for event in member.events_of(IntroducerRejected)} == {"replaced"}
        assert member.superseded == member.cloned == 0
    peer = SimulatedMember(network, TWO, incarnation=1).start()
    network.clock.run_for(60)
    assert (older.superseded, newer.superseded, newer.cloned > 0) == (1, 0, True)
    assert all_connected([newer, peer])


@each_member
def test_an_older_incarnation_that_cannot_connect_leaves_no_member_without_a_link(
    name: str,
) -> None:
    cluster = Cluster()
    older = SimulatedMember(cluster.network, name, incarnation=4)
    older.makes_no_connections = True
    older.start()
    for _ in range(1200):
        cluster.settle(0.1)
        assert all(len(member.peers) == 2 for member in cluster.members.values())


@pytest.mark.parametrize("numbers", [(5, 6), (6, 5)])
@pytest.mark.parametrize("name,other", [(ONE, TWO), (TWO, ONE)])
def test_the_older_incarnation_also_stops_at_a_broker(
    name: str, other: str, numbers: tuple[int, int]
) -> None:
    network = SimulatedNetwork()
    broker = SimulatedBroker(network.clock, network.rng)
    peer = MemberAtBroker(broker, network, other, incarnation=1).start()
    clones = [MemberAtBroker(broker, network, name, incarnation=number) for number in numbers]
    for clone in clones:
        clone.start()
        network.clock.run_for(30)
    older, newer = sorted(clones, key=age)
    assert (older.superseded, newer.superseded, newer.cloned) == (1, 0, 1)
    assert all_connected([newer, peer])


def test_a_member_without_incarnations_is_replaced_by_the_newest_connection() -> None:
    cluster = Cluster(incarnation=0)
    older = cluster.members[TWO]
    newer = cluster.add(TWO, 0)
    assert older.superseded == newer.superseded == 0
    assert older.events_of(IntroducerRejected)
    older.kill()
    cluster.settle()
    assert cluster.is_connected()


@pytest.mark.parametrize("seed", range(10))
def test_the_newest_incarnations_are_connected_after_any_faults(seed: int) -> None:
    network = SimulatedNetwork(seed)
    network.introducer.signal_loss = network.introducer.signal_duplicates = 0.2
    network.introducer.signal_delay = (0.0, 0.5)
    names = NAMES + network.rng.choices(NAMES, k=3)
    members = [
        SimulatedMember(network, name, incarnation=network.rng.randrange(4, 8)) for name in names
    ]
    for member in members:
        network.clock.after(network.rng.uniform(0, 4), member.mesh.start)
    network.clock.run_for(60)
    network.introducer.signal_loss = network.introducer.signal_duplicates = 0.0
    network.clock.run_for(60)
    newest = [max((it for it in members if it.member == name), key=age) for name in NAMES]
    assert all_connected(newest)
    assert {member for member in members if not member.superseded} == {*newest}


def test_messages_of_a_superseded_incarnation_are_ignored() -> None:
    cluster = Cluster()
    older, one = cluster.members[TWO], cluster.members[ONE]
    connection = older.session(ONE).connection
    older.freeze()
    newer = SimulatedMember(cluster.network, TWO, incarnation=6).start()
    cluster.network.clock.wait_for(lambda: newer.peers == {ONE, THREE}, within=3)
    for frame in b"\x01hello", b"", b"\x08{}", encode(Superseded(Incarnation(9, "9" * 16))):
        connection.transmit(frame)
    cluster.settle()
    assert one.received[TWO] == []
    assert one.superseded == newer.superseded == 0


# ---------------------------------------------------------------------------- cloned storages


@each_member
def test_a_member_with_its_own_storage_is_no_clone(name: str) -> None:
    cluster = Cluster()
    for number in range(6, 10):
        cluster.members[name].kill()
        cluster.add(name, number, nonces(cluster.members[name]))
    cluster.members[name].kill()
    unseen = ("7" * 16, "8" * 16, "9" * 16)  # incarnations that met nobody
    cluster.add(name, 13, (*nonces(cluster.members[name]), *unseen))
    assert [member.cloned for member in cluster.members.values()] == [0, 0, 0]
    assert cluster.is_connected()


@each_member
def test_a_member_that_started_while_an_older_incarnation_ran_is_a_clone(name: str) -> None:
    cluster = Cluster()
    clone = cluster.add(name, 6, nonces(cluster.members[name]))
    assert {it.member for it in cluster.members.values() if it.cloned} == {name}
    assert clone.cloned == 1


@each_member
def test_a_member_whose_storage_lacks_an_earlier_incarnation_is_a_clone(name: str) -> None:
    cluster = Cluster()
    recorded = nonces(cluster.members[name])
    cluster.members[name].kill()
    first = cluster.add(name, 7, (*recorded, "c" * 16))
    assert first.cloned == 0, "nobody knows another incarnation yet"
    first.kill()
    assert cluster.add(name, 8, (*recorded, "d" * 16, "e" * 16)).cloned > 0


@pytest.mark.parametrize("name,other", [(ONE, TWO), (TWO, ONE)])
def test_a_clone_is_reported_before_the_first_message(name: str, other: str) -> None:
    network = SimulatedNetwork()
    original, peer = (SimulatedMember(network, it, incarnation=5).start() for it in (name, other))
    network.clock.wait_for(lambda: all_connected([original, peer]), within=5)
    original.kill()
    clone = SimulatedMember(network, name, incarnation=6, earlier_nonces=OTHER_START).start()

    def send_repeatedly() -> None:
        if link := peer.mesh.connected.get(name):
            link.send(b"a message")
        network.clock.after(0.001, send_repeatedly)

    send_repeatedly()
    network.clock.wait_for(lambda: clone.received[other] != [], within=5)
    assert clone.cloned == 1


def test_a_clone_is_reported_once_for_each_incarnation() -> None:
    cluster = Cluster()
    cluster.members[TWO].kill()
    clone = cluster.add(TWO, 6, OTHER_START)
    for other in ONE, THREE:
        cluster.members[other].mesh.drop(TWO)
    cluster.settle()
    assert cluster.is_connected()
    assert clone.cloned == 1
