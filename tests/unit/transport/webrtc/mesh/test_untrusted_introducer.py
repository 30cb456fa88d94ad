"""A malicious introducer can keep members apart, and nothing else.

It changes, forges, holds back and repeats signals.
"""

from collections.abc import Callable
from random import Random
from typing import Any

import pytest

from tests.unit.transport.common.virtual_clock import VirtualClock
from tests.unit.transport.webrtc.simulated_introducer import SimulatedIntroducer, SimulatedSocket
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
from wraft.transport.common import PeerConnected
from wraft.transport.webrtc import NotAuthenticated

Signal = tuple[str, str, dict[str, Any]]
"""Sender, receiver and body."""
Attack = Callable[[Signal], list[Signal]]


def relay_unchanged(signal: Signal) -> list[Signal]:
    return [signal]


class MaliciousIntroducer(SimulatedIntroducer):
    """Relays what `attack` makes of each signal, and records all signals."""

    attack: Attack

    def __init__(self, clock: VirtualClock, rng: Random) -> None:
        super().__init__(clock, rng)
        self.recorded: list[Signal] = []

    def relay(self, sender: str, to: str, body: object) -> None:
        assert isinstance(body, dict)
        self.recorded.append((sender, to, body))
        for signal in self.attack((sender, to, body)):
            super().relay(*signal)

    def forge(self, *signals: Signal) -> None:
        """Send these signals and let them arrive."""
        for signal in signals:
            super().relay(*signal)
        self.clock.run_for(1)


class MaliciousNetwork(SimulatedNetwork):
    """A network with a malicious introducer."""

    def __init__(self, attack: Attack = relay_unchanged) -> None:
        super().__init__()
        self.attacker = MaliciousIntroducer(self.clock, self.rng)
        self.attacker.attack = attack
        self.introducers = dict.fromkeys(self.introducers, self.attacker)


def replace_sdp(kind: str) -> Attack:
    """Replace the SDP, which has the certificate's fingerprint, in one kind of signals."""

    def attack(signal: Signal) -> list[Signal]:
        sender, to, body = signal
        if body["kind"] == kind:
            body = {**body, "sdp": "a connection of the introducer"}
        return [(sender, to, body)]

    return attack


def remove_mac(signal: Signal) -> list[Signal]:
    sender, to, body = signal
    return [(sender, to, {name: value for name, value in body.items() if name != "mac"})]


def reflect(signal: Signal) -> list[Signal]:
    sender, to, body = signal
    return [(to, sender, body)]


def misdirect(signal: Signal) -> list[Signal]:
    sender, to, body = signal
    (third,) = {ONE, TWO, THREE} - {sender, to}
    return [(sender, third, body), (third, to, body)]


@pytest.mark.parametrize(
    "attack,reporting",
    [
        (replace_sdp("offer"), {TWO}),
        (replace_sdp("answer"), {ONE}),
        (remove_mac, {TWO}),
        (reflect, {ONE, TWO}),
        (misdirect, {TWO, THREE}),
    ],
    ids=["changed offer", "changed answer", "no mac", "reflected", "misdirected"],
)
def test_changed_signals_connect_nobody_and_are_reported(
    attack: Attack, reporting: set[str]
) -> None:
    network = MaliciousNetwork(attack)
    members = [SimulatedMember(network, name).start() for name in (ONE, TWO, THREE)]
    network.clock.run_until(100)
    assert not any(member.events_of(PeerConnected) for member in members)
    reports = {member.member: member.events_of(NotAuthenticated) for member in members}
    assert all(reports[name] for name in reporting)
    network.attacker.attack = relay_unchanged
    network.clock.wait_for(lambda: all_connected(members), within=60)


def test_forged_signals_affect_no_link() -> None:
    network = MaliciousNetwork()
    one, two = connect(network, ONE, TWO)
    offer = one.session(TWO).offer
    bodies: list[dict[str, Any]] = [
        {"kind": "wanted"},
        {"kind": "gone", "offer": offer, "mac": "0" * 64},
        {"kind": "offer", "offer": "y-1", "sdp": "v=0", "mac": "0" * 64},
        {"kind": "answer", "offer": offer, "sdp": "v=0"},
        {"kind": "candidate", "offer": offer, "candidate": "here"},
    ]
    for body in bodies:
        network.attacker.forge(
            (ONE, TWO, body), (TWO, ONE, body), (THREE, ONE, body), (ONE, ONE, body)
        )
    assert one.losses() == two.losses() == []
    assert one.mesh.stats().keys() == {TWO}
    assert {report.sender for report in one.events_of(NotAuthenticated)} == {ONE, TWO, THREE}
    check_messages(one, two)


@pytest.mark.parametrize("restarted", [ONE, TWO])
def test_repeated_signals_end_no_link(restarted: str) -> None:
    network = MaliciousNetwork()
    members = {member.member: member for member in connect(network, ONE, TWO)}
    for victim in ONE, TWO, ONE, restarted:
        members[victim].kill()
        members[victim] = SimulatedMember(network, victim).start()
        network.attacker.forge(*network.attacker.recorded)  # costs one attempt at most
        network.clock.wait_for(lambda: all_connected([*members.values()]), within=30)
    one, two = members[ONE], members[TWO]
    network.attacker.attack = lambda signal: [signal, signal]
    connection, losses = one.session(TWO).connection, (one.losses(), two.losses())
    rng = Random(restarted)
    for _ in range(20):
        recorded = network.attacker.recorded
        network.attacker.forge(*rng.sample(recorded, min(200, len(recorded))))
    network.clock.run_for(100)
    assert (one.losses(), two.losses()) == losses
    assert one.session(TWO).connection is connection
    check_messages(one, two)


@pytest.mark.parametrize("victim,peer", [(ONE, TWO), (TWO, ONE)])
def test_no_single_frame_ends_a_connection(victim: str, peer: str) -> None:
    welcome = {"type": "welcome", "protocol": 1, "member": victim, "limits": {}, "ice_servers": []}
    frames: list[object] = [
        *({"type": "joined", "member": name} for name in (peer, victim)),
        *(
            {"type": "left", "member": name, "reason": reason}
            for name in (peer, victim)
            for reason in ("left", "lost", "replaced")
        ),
        *({**welcome, "members": names} for names in ([], [peer], [victim])),
        *(
            {"type": "refused", "code": code, "message": "!", "fatal": True}
            for code in ("replaced", "bad_token", "room_full", "other")
        ),
        {"type": "signal", "sender": peer, "body": {"kind": "gone"}},
        {"type": "unknown"},
        None,
    ]
    for frame in frames:
        network = SimulatedNetwork()
        members = {member.member: member for member in connect(network, ONE, TWO)}
        members[victim].socket.deliver(frame)
        network.clock.run_for(100)
        assert members[ONE].losses() == members[TWO].losses() == [], frame
        check_messages(*members.values())


def test_an_answer_from_before_a_connection_does_not_end_it() -> None:
    network = MaliciousNetwork(lambda _: [])
    one, two = (SimulatedMember(network, name).start() for name in (ONE, TWO))
    network.clock.run_for(4)

    def withheld(*kinds: str) -> list[Signal]:
        return [signal for signal in network.attacker.recorded if signal[2]["kind"] in kinds]

    for kind in "wanted", "check":
        network.attacker.forge(withheld(kind)[-1])
    gone = withheld("gone")[-1]
    network.attacker.attack = relay_unchanged
    network.attacker.forge(*withheld("offer", "candidate"))
    network.clock.wait_for(lambda: all_connected([one, two]), within=30)
    network.attacker.forge(gone)
    network.clock.run_for(30)
    assert one.losses() == two.losses() == []


def test_nothing_that_an_introducer_has_named_outlasts_it() -> None:
    network = SimulatedNetwork(introducers=2)
    hostile, _ = network.introducers.values()
    welcome = {
        "type": "welcome",
        "members": [f"{kind}{number:015x}" for number in range(256) for kind in "0f"],
        "ice_servers": [{"urls": "stun:hostile.example"}],
    }

    def receive(socket: SimulatedSocket, text: str) -> None:
        if '"join"' in text:
            hostile.room[text] = socket
            socket.deliver(welcome, 0)

    hostile.receive = receive  # type: ignore[method-assign]  # only this introducer lies
    members = [SimulatedMember(network, name).start() for name in (ONE, TWO)]
    network.clock.run_for(1)
    hostile.kill()
    network.clock.wait_for(lambda: all_connected(members), within=30)
    assert not any(member.used_ice_servers for member in members)


def test_an_attempt_to_connect_gets_only_a_few_short_urls() -> None:
    network = SimulatedNetwork()
    urls = [f"stun:{'a' * 2000}", *(f"stun:{number}.example" for number in range(63))]
    network.introducer.ice_servers = [{"urls": urls, "username": str(n)} for n in range(7)]
    one, _ = connect(network, ONE, TWO)
    assert [server.urls for server in one.used_ice_servers] == [urls[1:17]]


def test_the_introducer_gets_neither_the_cluster_key_nor_data() -> None:
    network = SimulatedNetwork()
    key = "0123456789abcdef" * 2
    frames: list[str] = []
    receive = network.introducer.receive

    def record(socket: SimulatedSocket, text: str) -> None:
        frames.append(text)
        receive(socket, text)

    network.introducer.receive = record  # type: ignore[method-assign]
    members = [SimulatedMember(network, name, key=key).start() for name in (ONE, TWO)]
    network.clock.wait_for(lambda: all_connected(members), within=5)
    assert len(frames) > 4
    assert not any(key in text for text in frames)
    before = list(frames)
    check_messages(*members)
    assert frames == before
