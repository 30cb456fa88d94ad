"""Whole members in a simulated network."""

import json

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
from wraft.transport.common import (
    ConnectionFailed,
    ConnectionSettings,
    LossReason,
)
from wraft.transport.webrtc import (
    IceServer,
    IntroducerState,
    PeerLeft,
    SignalIgnored,
)

# -------------------------------------------------------------------------------- members connect


def test_a_failed_attempt_is_reported_with_a_likely_cause() -> None:
    network = SimulatedNetwork()
    network.connection_failures = 1.0
    relay = IceServer(["stun:relay.example", "turn:relay.example"], "u", "c")
    members = [
        SimulatedMember(network, ONE),
        SimulatedMember(network, TWO, ice_servers=[relay]),
        SimulatedMember(network, THREE, ice_servers=[relay]),
    ]
    members[2].hint = "The relay rejects the credentials."
    for member in members:
        member.start()
    network.clock.run_until(20)
    hints = [{event.hint for event in member.events_of(ConnectionFailed)} for member in members]
    assert "No TURN server" in str(hints[0])
    assert hints[1:] == [{None}, {"The relay rejects the credentials."}]


def test_an_attempt_that_the_peer_ends_has_no_hint() -> None:
    network = SimulatedNetwork()
    one, two = SimulatedMember(network, ONE).start(), SimulatedMember(network, TWO).start()
    network.connection_failures = 1.0
    network.clock.wait_for(lambda: TWO in one.mesh._table._attempts, within=5)
    two.mesh.stop()
    network.clock.run_for(5)
    (failed,) = one.events_of(ConnectionFailed)
    assert (failed.reason, failed.hint) == (LossReason.LEFT, None)


def test_a_backend_that_makes_no_connection_is_asked_again() -> None:
    network = SimulatedNetwork()
    one, two = SimulatedMember(network, ONE), SimulatedMember(network, TWO).start()
    one.makes_no_connections = True
    one.start()
    failure = ConnectionFailed(TWO, LossReason.CLOSED, "no connection today")
    network.clock.wait_for(lambda: one.events.count(failure) == 2, within=10)
    one.makes_no_connections = False
    network.clock.wait_for(lambda: all_connected([one, two]), within=30)


def test_new_connections_use_the_latest_ice_servers() -> None:
    network = SimulatedNetwork()
    its = {"urls": ["turn:its.example"], "username": "u", "credential": "c"}
    network.introducer.ice_servers = [its]
    own, named = IceServer("stun:own.example"), IceServer(["turn:its.example"], "u", "c")
    one = SimulatedMember(network, ONE, ice_servers=[own]).start()
    two = SimulatedMember(network, TWO).start()
    network.clock.wait_for(lambda: all_connected([one, two]), within=5)
    assert (one.used_ice_servers, two.used_ice_servers) == ((own, named), (named,))
    newer = {"urls": "turn:its.example", "username": "later", "credential": "c"}
    one.socket.owner.on_received(json.dumps({"type": "ice_servers", "ice_servers": [newer]}))
    three = SimulatedMember(network, THREE).start()
    network.clock.wait_for(lambda: all_connected([one, two, three]), within=5)
    assert one.used_ice_servers == (own, IceServer("turn:its.example", "later", "c"))


# --------------------------------------------------------------------------------- members are lost


def test_a_dropped_link_is_made_again() -> None:
    network = SimulatedNetwork()
    one, two = connect(network, ONE, TWO)
    assert list(one.mesh.connected) == [TWO]
    assert [one.mesh.drop(peer) for peer in (THREE, TWO, TWO)] == [False, True, False]
    assert one.mesh.connected == {}
    network.clock.wait_for(lambda: two.losses() != [], within=1)
    assert (one.losses(), two.losses()) == ([(TWO, LossReason.CLOSED)], [(ONE, LossReason.BYE)])
    network.clock.wait_for(lambda: all_connected([one, two]), within=5)
    check_messages(one, two)


def test_a_stopped_member_is_lost_immediately_and_calls_nothing_any_more() -> None:
    network = SimulatedNetwork()
    one, two, three = connect(network, ONE, TWO, THREE)
    events = len(two.events)
    two.mesh.stop()
    two.mesh.stop()
    network.clock.wait_for(lambda: all_connected([one, three]), within=0.1)
    assert one.losses() == [(TWO, LossReason.BYE)]
    assert ONE not in two.mesh.connected
    network.clock.run_until(60)
    assert PeerLeft(TWO, "left") in one.events
    assert len(two.events) == events
    assert two.peers == {ONE, THREE}
    assert one.mesh.stats().keys() == {THREE}


def test_a_suspended_member_resumes_without_losing_a_link() -> None:
    network = SimulatedNetwork()
    settings = ConnectionSettings(dead_after=3600)
    one = SimulatedMember(network, ONE).start()
    two = SimulatedMember(network, TWO, settings=settings).start()
    network.clock.wait_for(lambda: all_connected([one, two]), within=5)
    one.freeze()
    network.clock.run_for(100)
    one.thaw()
    network.clock.run_for(60)
    assert one.losses() == two.losses() == []
    check_messages(one, two)


@pytest.mark.parametrize("number", range(1, 16))
def test_any_callback_may_stop_the_mesh_and_is_the_last_one(number: int) -> None:
    network = SimulatedNetwork()
    one, two = SimulatedMember(network, ONE), SimulatedMember(network, TWO).start()
    three = SimulatedMember(network, THREE).start()
    one.stops_at_callback = number
    one.start()
    network.clock.run_until(5)
    for other in two, three:
        if ONE in other.mesh._table.current:
            other.session(ONE).connection.transmit(b"\xff")
    network.clock.run_until(60)
    assert one.callbacks == number
    assert all_connected([two, three])
    assert TWO not in one.mesh.connected


# ----------------------------------------------------------------------------------- the introducer


def test_links_continue_while_the_introducer_is_down() -> None:
    network = SimulatedNetwork()
    one, two = connect(network, ONE, TWO)
    offer = one.session(TWO).offer
    network.introducer.kill()
    network.clock.run_until(300)
    assert one.mesh.best_introducer.state is IntroducerState.LOST
    check_messages(one, two)
    network.introducer.is_up = True
    three = SimulatedMember(network, THREE).start()
    network.clock.wait_for(lambda: all_connected([one, two, three]), within=30)
    network.clock.wait_for(lambda: len(network.introducer.room) == 3, within=30)
    two.lose_sockets()
    network.clock.wait_for(lambda: PeerLeft(TWO, "lost") in one.events, within=1)
    network.clock.run_for(60)
    assert one.session(TWO).offer == two.session(ONE).offer == offer
    assert one.losses() == two.losses() == []


@pytest.mark.parametrize(
    "text, sender",
    [("{", "introducer"), (json.dumps({"type": "signal", "sender": TWO, "body": {}}), TWO)],
)
def test_an_invalid_frame_or_signal_is_reported(text: str, sender: str) -> None:
    network = SimulatedNetwork()
    one = SimulatedMember(network, ONE).start()
    network.clock.run_until(1)
    one.socket.owner.on_received(text)
    assert [event.sender for event in one.events_of(SignalIgnored)] == [sender]
