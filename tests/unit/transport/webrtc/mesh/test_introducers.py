"""Members with several introducers."""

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
from wraft.transport.webrtc import IntroducerChanged, IntroducerState, PeerJoined, PeerLeft


def test_members_meet_at_the_introducer_that_both_reach() -> None:
    network = SimulatedNetwork(introducers=3)
    first, _, last = network.introducers.values()
    first.is_up = False
    one = SimulatedMember(network, ONE).start()
    network.clock.run_for(1)
    first.is_up, last.is_up = True, False
    two = SimulatedMember(network, TWO).start()
    network.clock.wait_for(lambda: all_connected([one, two]), within=5)
    check_messages(one, two)


def test_a_peer_joins_and_leaves_once() -> None:
    network = SimulatedNetwork(introducers=3)
    one, two = connect(network, ONE, TWO)
    network.clock.run_for(1)
    two.mesh.stop()
    network.clock.run_for(1)
    assert one.events_of(PeerJoined) == [PeerJoined(TWO)]
    assert one.events_of(PeerLeft) == [PeerLeft(TWO, "left")]


def test_when_an_introducer_fails_the_next_one_carries_the_signals() -> None:
    network = SimulatedNetwork(introducers=2)
    one, two = connect(network, ONE, TWO)
    network.introducer.kill()
    network.clock.run_for(1)
    assert one.mesh.best_introducer.state is IntroducerState.JOINED
    assert one.losses() == two.losses() == []
    three = SimulatedMember(network, THREE).start()
    one.mesh.drop(TWO)
    network.clock.wait_for(lambda: all_connected([one, two, three]), within=5)


def test_connections_survive_without_an_introducer_and_a_broken_one_waits_for_it() -> None:
    network = SimulatedNetwork()
    one, two, three = members = connect(network, ONE, TWO, THREE)
    network.introducer.kill()
    network.clock.run_for(120)
    check_messages(*members)
    one.mesh.drop(TWO)
    network.clock.run_for(120)
    assert one.peers == two.peers == {three.member}
    network.introducer.is_up = True
    network.clock.wait_for(lambda: all_connected(members), within=15)
    check_messages(*members)


def test_an_attempt_begins_anew_if_its_introducer_fails() -> None:
    network = SimulatedNetwork(introducers=2)
    network.introducer.signal_loss = 1.0
    one, two = SimulatedMember(network, ONE).start(), SimulatedMember(network, TWO).start()
    network.clock.run_for(1)
    assert not one.peers
    network.introducer.kill()
    network.clock.wait_for(lambda: all_connected([one, two]), within=1)


def test_each_change_is_reported_and_the_best_state_counts() -> None:
    network = SimulatedNetwork(introducers=2)
    first, second = network.introducers.values()
    one = SimulatedMember(network, ONE).start()
    network.clock.run_for(1)
    first.kill()
    network.clock.run_for(1)
    second.kill()
    network.clock.run_for(1)
    second.is_up = True
    network.clock.run_for(10)
    changes = one.events_of(IntroducerChanged)
    for number, states in enumerate([["joined", "connecting", "lost"], ["joined", "connecting"]]):
        address = f"ws://introducer{number}.example"
        assert [change.state for change in changes if change.address == address][
            : len(states)
        ] == states
    assert one.mesh.best_introducer.state is IntroducerState.JOINED
    assert [introducer.status.state for introducer in one.mesh.introducers] == ["lost", "joined"]
    assert one.mesh.best_introducer.error is None
