"""Members meet at a broker whatever it does, and connect when it works again.

It loses, repeats, reorders and invents messages, forgets last wills, and is killed. Members are
killed and come back. When the faults end, all members connect, and the dead are forgotten.
"""

from random import Random

import pytest

from tests.unit.transport.webrtc.mqtt.simulated_broker import KEYS, MemberAtBroker, SimulatedBroker
from tests.unit.transport.webrtc.simulated_member import all_connected, check_messages
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.webrtc._mqtt.room import Publish

pytestmark = pytest.mark.slow

SEEDS = 40
LIMIT = 60.0
"""Virtual seconds: the time after which a member says again that it is there, and an attempt."""


def cause_fault(broker: SimulatedBroker, members: list[MemberAtBroker], rng: Random) -> None:
    """Begin or end one fault."""
    index = rng.randrange(len(members))
    member = members[index]
    match rng.randrange(8):
        case 0:
            broker.loss = rng.choice([0.0, 0.3, 0.9])
        case 1:
            broker.delay = rng.choice([(0.001, 0.001), (0.001, 5.0)])
        case 2:
            broker.inventions = rng.choice([0.0, 0.3])
        case 3:
            broker.forgets_wills = not broker.forgets_wills
        case 4 if broker.is_up:
            broker.kill()
        case 4:
            broker.is_up = True
        case 5:
            broker.publish(Publish(KEYS.presence(member.member), b""))
        case 6:
            member.lose_sockets()
        case 7:
            member.kill()
            members[index] = MemberAtBroker(broker, member.network, member.member)
            members[index].start()


@pytest.mark.parametrize("seed", range(SEEDS))
def test_all_members_are_connected_after_the_faults_and_stay_so(seed: int) -> None:
    network = SimulatedNetwork(seed)
    broker = SimulatedBroker(network.clock, network.rng)
    broker.duplicates = 0.3
    rng = Random(f"faults {seed}")
    members = [MemberAtBroker(broker, network, digit * 16) for digit in "1234"]
    for member in members:
        member.start()
    for _ in range(12):
        network.clock.run_for(rng.choice([0.01, 0.5, 3.0, 20.0]))
        cause_fault(broker, members, rng)
    members.pop().kill()
    broker.is_up, broker.forgets_wills = True, False
    broker.loss = broker.duplicates = broker.inventions = 0.0
    broker.delay = (0.001, 0.001)
    network.clock.wait_for(lambda: all_connected(members), within=LIMIT)
    network.clock.run_for(360)
    assert all_connected(members)
    check_messages(*members)
    assert all("4" * 16 not in member.mesh.stats() for member in members)
