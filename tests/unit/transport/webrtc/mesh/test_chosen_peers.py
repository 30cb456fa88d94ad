"""Members that connect only to the peers that they need."""

from collections.abc import Collection
from random import Random

import pytest

from tests.unit.transport.webrtc.simulated_member import SimulatedMember, all_connected
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.common import LossReason

pytestmark = pytest.mark.slow

NAMES = [digit * 16 for digit in "123456789"]
VOTERS = NAMES[3:6]
"""Some learners have smaller ids, and so make the offers; others have larger ones."""
LEARNERS = [name for name in NAMES if name not in VOTERS]


def choose(member: SimulatedMember, voters: Collection[str]) -> None:
    """Need all peers as a voter, and the voters as a learner."""
    votes = member.member in voters
    needed = None if votes else frozenset(voters)
    member.mesh.choose_peers(needed, accept_others=votes)


def start(network: SimulatedNetwork, name: str, voters: Collection[str]) -> SimulatedMember:
    member = SimulatedMember(network, name)
    choose(member, voters)
    return member.start()


def expected(name: str, voters: Collection[str]) -> set[str]:
    return set(NAMES if name in voters else voters) - {name}


def are_chosen(members: Collection[SimulatedMember], voters: Collection[str]) -> bool:
    return all(member.peers == expected(member.member, voters) for member in members)


def test_learners_are_connected_to_the_voters_only() -> None:
    network = SimulatedNetwork()
    members = [start(network, name, VOTERS) for name in NAMES]
    network.clock.wait_for(lambda: are_chosen(members, VOTERS), within=2)
    network.clock.run_for(30)
    assert are_chosen(members, VOTERS)
    new = [NAMES[0], NAMES[4], NAMES[8]]
    for member in members:
        choose(member, new)
    network.clock.wait_for(lambda: are_chosen(members, new), within=2)
    assert (VOTERS[0], LossReason.UNNEEDED) in members[1].losses()
    network.clock.run_for(30)
    assert are_chosen(members, new)


@pytest.mark.parametrize("name", [LEARNERS[0], LEARNERS[-1]])
def test_the_voters_connect_to_a_new_member_immediately(name: str) -> None:
    network = SimulatedNetwork()
    for other in NAMES:
        if other != name:
            start(network, other, VOTERS)
    network.clock.run_for(10)
    new = SimulatedMember(network, name)
    new.mesh.choose_peers(frozenset(), accept_others=True)
    new.start()
    network.clock.wait_for(lambda: new.peers == set(VOTERS), within=0.2)
    network.clock.run_for(30)
    assert new.peers == set(VOTERS)


def test_a_member_that_reaches_no_needed_peer_connects_to_all() -> None:
    network = SimulatedNetwork()
    members = [SimulatedMember(network, name) for name in NAMES[:3]]
    for member in members:
        member.mesh.choose_peers(frozenset(["a" * 16]), accept_others=False)
        member.start()
    network.clock.run_for(2)
    assert not any(member.peers for member in members)
    network.clock.wait_for(lambda: all_connected(members), within=3)
    network.clock.run_for(30)
    assert all_connected(members)


@pytest.mark.parametrize("seed", range(40))
def test_after_any_faults_the_chosen_peers_are_connected(seed: int) -> None:
    network, rng = SimulatedNetwork(seed), Random(f"choices {seed}")
    voters = VOTERS
    members = [start(network, name, voters) for name in NAMES]
    for _ in range(10):
        network.clock.run_for(rng.choice([0.01, 0.5, 3.0, 20.0]))
        network.introducer.signal_loss = rng.choice([0.0, 0.3])
        network.connection_failures = rng.choice([0.0, 0.5])
        voters = rng.sample(NAMES, 3)
        for member in rng.sample(members, rng.randrange(len(members))):
            choose(member, voters)
        index = rng.randrange(len(members))
        if rng.random() < 0.5:
            members[index].kill()
            members[index] = start(network, NAMES[index], voters)
        else:
            members[index].lose_sockets()
    network.introducer.signal_loss = network.connection_failures = 0.0
    for member in members:
        choose(member, voters)
    network.clock.wait_for(lambda: are_chosen(members, voters), within=40)
    network.clock.run_for(30)
    assert are_chosen(members, voters)
