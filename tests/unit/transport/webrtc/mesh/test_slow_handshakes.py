"""A slow handshake completes. Restarting it would add to the load that makes it slow."""

import pytest

from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    THREE,
    TWO,
    SimulatedMember,
    all_connected,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.common import ConnectionFailed
from wraft.transport.webrtc._mesh.negotiation import CONNECT_TIMEOUT

TIMEOUT = CONNECT_TIMEOUT


def start(network: SimulatedNetwork) -> list[SimulatedMember]:
    return [SimulatedMember(network, name).start() for name in (ONE, TWO, THREE)]


@pytest.mark.parametrize(
    "signal_delay,description_delay", [(5.0, 0.002), (0.001, 5.0)], ids=["signals", "descriptions"]
)
def test_a_slow_handshake_is_not_restarted(signal_delay: float, description_delay: float) -> None:
    network = SimulatedNetwork()
    network.introducer.signal_delay = (signal_delay, signal_delay)
    network.description_delay = description_delay
    members = start(network)
    network.clock.wait_for(lambda: all_connected(members), within=TIMEOUT)
    assert not any(member.events_of(ConnectionFailed) for member in members)


def test_a_lost_offer_is_replaced_before_it_times_out() -> None:
    network = SimulatedNetwork()
    network.introducer.signal_loss = 1.0
    members = start(network)
    network.clock.run_for(1.0)
    network.introducer.signal_loss = 0.0
    network.clock.wait_for(lambda: all_connected(members), within=TIMEOUT / 2)
