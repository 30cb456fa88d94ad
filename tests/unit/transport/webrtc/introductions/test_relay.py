"""What a member does for its peers."""

import json
from collections import Counter

import pytest

from tests.unit.transport.webrtc.simulated_member import ONE, THREE, TWO, connect
from tests.unit.transport.webrtc.simulated_network import SimulatedConnection, SimulatedNetwork
from wraft.transport.common.framing import INTRODUCTION


@pytest.fixture
def sent(monkeypatch: pytest.MonkeyPatch) -> Counter[str]:
    """The number of introductions of each type, on all links that are made from now on."""
    count = Counter[str]()
    transmit = SimulatedConnection.transmit

    def transmit_and_count(connection: SimulatedConnection, frame: bytes) -> bool:
        if frame[0] == INTRODUCTION:
            count[json.loads(frame[1:])["type"]] += 1
        return transmit(connection, frame)

    monkeypatch.setattr(SimulatedConnection, "transmit", transmit_and_count)
    return count


def test_nothing_is_sent_while_no_link_begins_or_ends(sent: Counter[str]) -> None:
    network = SimulatedNetwork()
    connect(network, ONE, TWO, THREE)
    network.clock.run_for(100)
    sent.clear()
    network.introducer.kill()
    network.clock.run_for(1000)
    assert not sent
