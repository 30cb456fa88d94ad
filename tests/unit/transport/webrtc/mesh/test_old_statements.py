"""What was true once changes nothing: no member stops, and none takes itself for a clone.

An introducer or a broker records all that passes it, and says it again much later.
"""

import json
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest

from tests.unit.transport.webrtc.mqtt.simulated_broker import MemberAtBroker, SimulatedBroker
from tests.unit.transport.webrtc.simulated_introducer import SimulatedSocket
from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    THREE,
    TWO,
    SimulatedMember,
    all_connected,
    check_messages,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.core._journal.startup import MAX_NONCES
from wraft.transport.webrtc import IntroducerState

NAMES = ONE, TWO, THREE
each_way = pytest.mark.parametrize("way", ["introducer", "broker"])


class Cluster:
    """Three members with journals, and a way that records what they say."""

    def __init__(self, way: str) -> None:
        self.network = SimulatedNetwork()
        self.broker = SimulatedBroker(self.network.clock, self.network.rng)
        self._make = (
            partial(MemberAtBroker, self.broker) if way == "broker" else partial(SimulatedMember)
        )
        self._said: list[tuple[str, dict[str, Any]]] = []
        receive = self.network.introducer.receive

        def record(socket: SimulatedSocket, text: str) -> None:
            receive(socket, text)
            self._said.append((socket.member, json.loads(text)))

        self.network.introducer.receive = record  # type: ignore[method-assign]
        self.journals: dict[str, tuple[int, tuple[str, ...]]] = dict.fromkeys(NAMES, (0, ()))
        """The number of each member's latest start, and the nonces that it has recorded."""
        self.members: dict[str, SimulatedMember] = {}
        self.restart_all()

    def open(self, name: str) -> SimulatedMember:
        """Count a start of a member, which meets nobody before `start`."""
        if name in self.members:
            self.members[name].kill()
        number, nonces = self.journals[name]
        member = self.members[name] = self._make(
            self.network, name, incarnation=number + 1, earlier_nonces=nonces[1 - MAX_NONCES :]
        )
        assert member.history is not None
        self.journals[name] = member.history.number, member.history.nonces
        return member

    def restart_all(self) -> None:
        for member in [self.open(name) for name in NAMES]:
            member.start()
        self.wait_until_connected()

    def wait_until_connected(self) -> None:
        self.network.clock.wait_for(lambda: all_connected([*self.members.values()]), within=400)

    def repeat_everything(self) -> None:
        """Say all again, the oldest first, and let the members act on it."""
        for message in list(self.broker.published):
            self.broker.publish(message)
        for sender, frame in list(self._said):
            for receiver, text in _frames_made_of(sender, frame):
                if socket := self.members[receiver].sockets.get(self.network.introducer):
                    socket.deliver(text)
        self.network.clock.run_for(30)

    def check_unharmed(self) -> None:
        members = self.members.values()
        assert [(member.cloned, member.superseded) for member in members] == [(0, 0)] * 3
        self.wait_until_connected()
        check_messages(*members)


def _frames_made_of(sender: str, frame: dict[str, Any]) -> Iterator[tuple[str, object]]:
    """What an introducer can tell whom, after a member has sent it this frame."""
    if frame["type"] == "signal":
        yield frame["to"], {"type": "signal", "sender": sender, "body": frame["body"]}
    if frame["type"] == "join":
        for value in frame.values():
            yield sender, {"type": "elsewhere", "start": value}
            refusal = {"type": "refused", "code": "superseded", "message": "!", "fatal": False}
            yield sender, {**refusal, "by": value}


@each_way
@pytest.mark.parametrize("immediately", [False, True], ids=["while connected", "before they meet"])
def test_starts_that_the_journals_have_forgotten_make_no_clones(
    way: str, immediately: bool
) -> None:
    cluster = Cluster(way)
    for _ in range(MAX_NONCES):
        for name in NAMES:
            cluster.open(name)
    for member in cluster.members.values():
        member.start()
    cluster.network.clock.run_for(0.006 if immediately else 30)
    cluster.repeat_everything()
    cluster.check_unharmed()


@each_way
@pytest.mark.parametrize("starts", [1, 4], ids=["later starts", "earlier starts"])
def test_starts_from_before_a_restore_of_all_members_harm_none(way: str, starts: int) -> None:
    cluster = Cluster(way)
    backup = dict(cluster.journals)
    for _ in range(2):
        cluster.restart_all()
    cluster.journals = backup
    for _ in range(starts):
        cluster.restart_all()
    cluster.repeat_everything()
    cluster.check_unharmed()


@each_way
@pytest.mark.parametrize("name", [ONE, THREE])
@pytest.mark.parametrize("times", [MAX_NONCES - 1, 100])
def test_a_member_that_was_opened_often_without_a_network_is_no_clone(
    way: str, name: str, times: int
) -> None:
    cluster = Cluster(way)
    for _ in range(times):
        cluster.open(name)
    cluster.open(name).start()
    cluster.wait_until_connected()
    cluster.network.clock.run_for(1)
    cluster.check_unharmed()


@pytest.mark.parametrize("code", ["replaced", "superseded", "bad_protocol", "bad_frame", "other"])
def test_no_refusal_keeps_a_member_from_the_introducer_permanently(code: str) -> None:
    cluster = Cluster("introducer")
    one = cluster.members[ONE]
    one.socket.deliver({"type": "refused", "code": code, "message": "!", "fatal": True})
    clock, mesh = cluster.network.clock, one.mesh
    clock.wait_for(lambda: mesh.best_introducer.state is not IntroducerState.JOINED, within=1)
    clock.wait_for(lambda: mesh.best_introducer.state is IntroducerState.JOINED, within=61)
    assert one.losses() == []
    cluster.check_unharmed()
