"""A member whose network changed, or which was suspended, connects to the introducer anew."""

from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    TWO,
    SimulatedMember,
    all_connected,
    check_messages,
    connect,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.webrtc import IntroducerState


def break_silently(member: SimulatedMember) -> None:
    """Break the WebSocket without a report to either end."""
    member.socket.is_open = False


def test_the_next_attempt_begins_immediately() -> None:
    network = SimulatedNetwork()
    one = SimulatedMember(network, ONE).start()
    network.introducer.is_up = False
    network.clock.run_until(300)
    network.introducer.is_up = True
    assert one.mesh.introducers[0].deadline is not None
    assert one.mesh.introducers[0].deadline - network.clock.now > 0.1
    one.mesh.on_network_changed()
    network.clock.wait_for(
        lambda: one.mesh.best_introducer.state is IntroducerState.JOINED, within=0.1
    )


def test_the_websocket_is_replaced_and_links_continue() -> None:
    network = SimulatedNetwork()
    one, two = connect(network, ONE, TWO)
    break_silently(one)
    one.mesh.on_network_changed()
    network.clock.run_for(1)
    assert network.introducer.room[ONE] is one.socket
    assert one.losses() == two.losses() == []
    check_messages(one, two)


def test_a_websocket_that_broke_without_any_event_is_replaced() -> None:
    network = SimulatedNetwork()
    one, two = connect(network, ONE, TWO)
    break_silently(one)
    one.mesh.drop(TWO)
    network.clock.wait_for(lambda: one.socket.is_open and all_connected([one, two]), within=20)


def test_a_member_that_was_suspended_replaces_its_websocket() -> None:
    network = SimulatedNetwork()
    one, two = connect(network, ONE, TWO)
    one.freeze()
    break_silently(one)
    network.clock.run_for(60)
    one.thaw()
    network.clock.wait_for(lambda: all_connected([one, two]), within=30)
    assert network.introducer.room[ONE] is one.socket
    assert network.introducer.room[ONE].is_open


def test_a_member_that_was_only_idle_keeps_its_websocket() -> None:
    network = SimulatedNetwork()
    one = SimulatedMember(network, ONE).start()
    socket = one.socket
    network.clock.run_until(600)
    two = SimulatedMember(network, TWO).start()
    network.clock.wait_for(lambda: all_connected([one, two]), within=5)
    assert one.socket is socket


def test_a_refused_or_stopped_member_does_not_connect_immediately() -> None:
    network = SimulatedNetwork()
    refused, stopped = connect(network, ONE, TWO)
    refused.socket.deliver({"type": "refused", "code": "room_full", "message": "!", "fatal": True})
    network.clock.run_for(1)
    assert refused.mesh.best_introducer.state is IntroducerState.REFUSED
    stopped.mesh.stop()
    refused.mesh.on_network_changed()
    stopped.mesh.on_network_changed()
    network.clock.run_for(20)
    assert refused.mesh.best_introducer.state is IntroducerState.REFUSED
    assert network.introducer.room == {}
