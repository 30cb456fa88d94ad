"""Hubs and spokes: the members and the viewers in the room of a link to view."""

import json

import pytest

from tests.unit.transport.webrtc.simulated_member import SimulatedMember
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.common import LossReason
from wraft.transport.webrtc import SERVING_VIEWERS, VIEWING, IntroducerState, SignalIgnored

HUB, OTHER_HUB = "member-00000001", "member-00000002"


def start_hub(network: SimulatedNetwork, name: str = HUB) -> SimulatedMember:
    hub = SimulatedMember(network, name, settings=SERVING_VIEWERS)
    hub.mesh.choose_peers(None, accept_others=True)  # as each transport does when it starts
    return hub.start()


def start_spoke(network: SimulatedNetwork, number: int, hub: str = HUB) -> SimulatedMember:
    spoke = SimulatedMember(network, f"guest-{number:08x}", settings=VIEWING)
    spoke.mesh.choose_peers(frozenset({hub}), accept_others=False)
    return spoke.start()


def connect() -> tuple[SimulatedNetwork, SimulatedMember, SimulatedMember]:
    network = SimulatedNetwork()
    hub, spoke = start_hub(network), start_spoke(network, 0)
    network.clock.wait_for(lambda: bool(hub.peers and spoke.peers), within=2)
    return network, hub, spoke


def test_a_spoke_is_connected_to_its_hub_only_and_nobody_else_is_connected() -> None:
    network, hub, spoke = connect()
    other_hub, lonely = start_hub(network, OTHER_HUB), start_spoke(network, 1, "member-ffffffff")
    network.clock.run_for(30)
    assert hub.peers == {spoke.member}
    assert spoke.peers == {HUB}
    assert other_hub.peers == lonely.peers == set()
    assert len(network.connections) == 2


def test_a_link_continues_when_the_spoke_leaves_the_room() -> None:
    network, hub, spoke = connect()
    spoke.mesh.introducers.leave()
    network.clock.run_for(60)
    assert hub.peers == {spoke.member}
    assert hub.losses() == []


def test_a_hub_ends_a_link_with_a_flood_of_frames() -> None:
    network, hub, spoke = connect()
    for _ in range(1000):
        spoke.mesh.send(HUB, b"?")
    network.clock.run_for(0.1)
    assert hub.losses() == [(spoke.member, LossReason.PROTOCOL_ERROR)]
    assert len(hub.received[spoke.member]) <= 100


def test_a_hub_leaves_a_flood_of_signals_and_keeps_its_links() -> None:
    network, hub, spoke = connect()
    flood = json.dumps({"type": "signal", "sender": "guest-ffffffff", "body": {}})
    for _ in range(4000):
        if hub.mesh.introducers.state is IntroducerState.JOINED:
            hub.socket.owner.on_received(flood)
    assert len(hub.events_of(SignalIgnored)) <= 3000
    late = start_spoke(network, 1)
    network.clock.wait_for(lambda: hub.peers == {spoke.member, late.member}, within=30)
    assert hub.losses() == []


def test_a_hub_sends_large_messages_and_takes_none() -> None:
    network, hub, spoke = connect()
    large = bytes(70_000)
    assert hub.mesh.send(spoke.member, large)
    network.clock.run_for(0.1)
    assert spoke.received[HUB] == [large]
    assert spoke.mesh.send(HUB, large)
    network.clock.run_for(0.1)
    assert hub.losses() == [(spoke.member, LossReason.PROTOCOL_ERROR)]
    assert hub.received[spoke.member] == []


@pytest.mark.slow
def test_a_hub_makes_only_so_many_connections_in_a_second() -> None:
    network = SimulatedNetwork()
    start_hub(network)
    for number in range(300):
        spoke = start_spoke(network, number)
        network.clock.run_for(0.02)
        spoke.mesh.stop()
    connected = sum(one.owner.member == HUB for one in network.connections.values())
    assert 200 <= connected < 295
