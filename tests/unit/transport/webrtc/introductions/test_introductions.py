"""Linked members introduce others, with the introducer down for good."""

import pytest

from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    THREE,
    TWO,
    SimulatedMember,
    all_connected,
    check_messages,
    connect,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork

FOUR = "4" * 16


@pytest.mark.parametrize("newcomer", [ONE, TWO, FOUR])
def test_a_newcomer_that_reaches_one_member_meets_all(newcomer: str) -> None:
    network = SimulatedNetwork(introducers=2)
    first, second = network.introducers.values()
    first.ice_servers = [{"urls": "stun:stun.example"}]
    second.is_up = False
    others = connect(network, *({ONE, TWO, THREE, FOUR} - {newcomer}))
    first.kill()
    network.clock.run_for(1)
    second.is_up = True
    network.clock.wait_for(lambda: len(second.room) == 3, within=10)
    for member in others[1:]:
        second.remove(member.sockets[second], "lost")  # only the first one is still there
        member.sockets[second].is_open = False
    new = SimulatedMember(network, newcomer).start()
    network.clock.wait_for(lambda: all_connected([*others, new]), within=5)
    check_messages(*others, new)
    assert [server.urls for server in new.mesh.introducers.ice_servers] == ["stun:stun.example"]


def test_members_help_when_the_introducer_vanishes_without_notice() -> None:
    network = SimulatedNetwork()
    members = connect(network, ONE, TWO, THREE)
    network.introducer.signal_loss = 1.0  # the connections to it seem to work
    for peer in TWO, THREE:
        members[0].mesh.drop(peer)
        network.clock.wait_for(lambda: all_connected(members), within=10)
    check_messages(*members)
