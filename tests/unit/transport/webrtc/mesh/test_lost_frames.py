"""Links after a network that lost frames in one or both directions without closing connections."""

import itertools

import pytest

from tests.unit.transport.webrtc.simulated_member import (
    ONE,
    TWO,
    SimulatedMember,
    all_connected,
    check_messages,
    connect,
)
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.common import ConnectionFailed, ConnectionSettings, LossReason, PeerConnected
from wraft.transport.common.framing import READY
from wraft.transport.webrtc._mesh.negotiation import MAX_DELAY

TWO_ROUNDS = 2 * ConnectionSettings().ping_interval + 0.1
directions = pytest.mark.parametrize(
    "cut", [{(ONE, TWO)}, {(TWO, ONE)}, {(ONE, TWO), (TWO, ONE)}], ids=["to two", "to one", "both"]
)


def lose(network: SimulatedNetwork, cut: set[tuple[str, str]], seconds: float) -> None:
    """Lose all frames in these directions for some time."""
    network.loses = lambda sender, receiver, frame: (sender, receiver) in cut
    network.clock.run_for(seconds)
    network.loses = lambda sender, receiver, frame: False


@pytest.mark.parametrize("number", range(1, 5))
@pytest.mark.parametrize("way", [(ONE, TWO), (TWO, ONE)], ids=["to two", "to one"])
def test_a_new_link_survives_the_loss_of_any_early_frame(way: tuple[str, str], number: int) -> None:
    network = SimulatedNetwork()
    count = itertools.count(1)
    network.loses = lambda sender, receiver, _: (sender, receiver) == way and next(count) == number
    members = [SimulatedMember(network, name).start() for name in (ONE, TWO)]
    network.clock.wait_for(lambda: all_connected(members), within=TWO_ROUNDS)
    network.clock.run_until(60)
    for member in members:
        assert (member.losses(), member.events_of(ConnectionFailed)) == ([], [])
    check_messages(*members)


@pytest.mark.parametrize("seed", range(3))
@directions
@pytest.mark.parametrize("seconds", [5.0, 6.5, 7.5, 9.0, 12.0, 18.0])
def test_members_are_connected_within_two_rounds_after_a_cut(
    seconds: float, cut: set[tuple[str, str]], seed: int
) -> None:
    network = SimulatedNetwork(seed)
    members = connect(network, ONE, TWO)
    network.clock.run_until(20 + network.rng.random())
    lose(network, cut, seconds)
    network.clock.wait_for(lambda: all_connected(members), within=TWO_ROUNDS)
    events = [len(member.events) for member in members]
    check_messages(*members)
    network.clock.run_for(60)
    assert [len(member.events) for member in members] == events, "they stay connected"


@directions
def test_after_a_long_cut_members_wait_for_the_longest_delay_at_most(
    cut: set[tuple[str, str]],
) -> None:
    network = SimulatedNetwork()
    members = connect(network, ONE, TWO)
    lose(network, cut, 300)
    longest = MAX_DELAY + TWO_ROUNDS
    network.clock.wait_for(lambda: all_connected(members), within=longest)


@pytest.mark.parametrize("speaker,other", [(ONE, TWO), (TWO, ONE)])
def test_a_link_that_only_one_end_has_connected_ends(speaker: str, other: str) -> None:
    network = SimulatedNetwork()
    members = {name: SimulatedMember(network, name).start() for name in (ONE, TWO)}
    is_cut = False

    def lose_from_ready_on(sender: str, _: str, frame: bytes) -> bool:
        nonlocal is_cut
        is_cut = is_cut or (sender == speaker and frame[0] == READY)
        return is_cut and sender == speaker

    network.loses = lose_from_ready_on
    network.clock.wait_for(lambda: members[speaker].peers == {other}, within=1)
    timeout = ConnectionSettings().dead_after + TWO_ROUNDS
    network.clock.wait_for(lambda: members[speaker].losses() != [], within=timeout)
    assert members[speaker].losses() == [(other, LossReason.BYE)]
    assert members[other].events_of(PeerConnected) == []
    (failed,) = members[other].events_of(ConnectionFailed)
    assert failed.reason is LossReason.SILENT
    network.loses = lambda sender, receiver, frame: False
    network.clock.wait_for(lambda: all_connected([*members.values()]), within=TWO_ROUNDS)
