"""A dishonest member can keep signals back, like a dishonest introducer, and nothing else."""

import json
from typing import Any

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
from wraft.transport.common.framing import INTRODUCTION
from wraft.transport.webrtc import NotAuthenticated
from wraft.transport.webrtc.mesh.introductions import Relay

STRANGERS = [f"{number:016x}" for number in range(200)]


def send(sender: SimulatedMember, receiver: SimulatedMember, *frames: dict[str, Any]) -> None:
    """Send introductions of `sender`, and let them arrive."""
    connection = sender.peering(receiver.member).connection
    for frame in frames:
        connection.transmit(bytes([INTRODUCTION]) + json.dumps(frame).encode())
    sender.network.clock.run_for(1)


def record(sender: SimulatedMember, receiver: SimulatedMember) -> list[bytes]:
    """Return a list that gets all introductions of a link from now on."""
    peering = receiver.peering(sender.member)
    receive, received = peering.receive, list[bytes]()

    def receive_and_record(frame: bytes) -> None:
        if frame[0] == INTRODUCTION:
            received.append(frame)
        receive(frame)

    peering.receive = receive_and_record
    return received


@pytest.fixture
def members() -> list[SimulatedMember]:
    """Three linked members without an introducer."""
    network = SimulatedNetwork()
    members = connect(network, ONE, TWO, THREE)
    network.introducer.kill()
    network.clock.run_for(5)
    return members


def test_a_member_that_it_invents_costs_one_signal(
    members: list[SimulatedMember], monkeypatch: pytest.MonkeyPatch
) -> None:
    one, _, three = members
    monkeypatch.setattr(Relay, "on_find", lambda relay, link, members: None)
    one.mesh.drop(TWO)
    one.network.clock.run_for(0.3)
    sent = record(one, three)
    send(three, one, *({"type": "found", "members": STRANGERS} for _ in range(10)))
    assert sum(b'"signal"' in frame for frame in sent) == len(STRANGERS)
    assert one.mesh.stats().keys() == {THREE}


def test_a_forged_signal_is_ignored_and_reported(members: list[SimulatedMember]) -> None:
    one, _, three = members
    forged = {"kind": "offer", "offer": "y-1", "sdp": "v=0", "mac": "0" * 64}
    send(three, one, *({"type": "relayed", "sender": who, "body": forged} for who in (TWO, ONE)))
    assert {report.sender for report in one.events_of(NotAuthenticated)} == {ONE, TWO}
    assert one.losses() == []
    check_messages(*members)


@pytest.mark.parametrize(
    "text",
    [
        b"",
        b"\xff",
        b'{"type":"other"}',
        b'{"type":"signal","to":"x","body":{}}',
        b'{"type":"relayed","sender":"2222222222222222","body":' + b"[" * 50_000,
    ],
)
def test_an_invalid_frame_is_ignored(members: list[SimulatedMember], text: bytes) -> None:
    one, _, three = members
    three.peering(ONE).connection.transmit(bytes([INTRODUCTION]) + text)
    one.network.clock.run_for(1)
    check_messages(*members)


def test_who_floods_others_loses_its_own_signals_only(members: list[SimulatedMember]) -> None:
    one, two, three = members
    received = record(one, two)
    send(three, one, *({"type": "signal", "to": TWO, "body": {}} for _ in range(5000)))
    assert 900 <= len(received) <= 1100
    one.mesh.drop(THREE)
    one.network.clock.wait_for(lambda: all_connected(members), within=10)


def test_a_member_that_passes_nothing_on_is_replaced() -> None:
    network = SimulatedNetwork()
    one, two, three, four = members = connect(network, ONE, TWO, THREE, "4" * 16)
    network.introducer.kill()
    network.clock.run_for(5)
    three.mesh.introductions._relay.on_signal = lambda link, signal: None  # type: ignore[method-assign]
    for _ in range(5):
        one.mesh.drop(TWO)
        network.clock.wait_for(lambda: all_connected(members), within=10)
    check_messages(one, two, four)
