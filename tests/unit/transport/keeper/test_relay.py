"""Members without another network reach each other through a keeper."""

import asyncio
from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import Endpoint, Room
from tests.waiting import eventually
from wraft.core import Transport, is_keeper
from wraft.testing.conformance import TransportConformance
from wraft.transport.common import CombinedTransport, LossReason, PeerLost
from wraft.transport.keeper import frames
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock


class TestRelay(TransportConformance):
    @pytest.fixture(autouse=True)
    async def _room(self, room: Room) -> None:
        await room.add_keeper()
        self.room = room

    async def open(self, count: int) -> Sequence[Transport]:
        return [
            NativeKeeperTransport(self.room.key, self.room.keepers[0].url) for _ in range(count)
        ]


async def test_two_members_have_one_leader_and_the_other_takes_over(room: Room) -> None:
    # A leader gives up a transfer after one election timeout.
    room.config = replace(room.config, election_timeout=4)
    await room.begin()
    async with room.visit("bob") as bob:
        async with room.visit("eve") as eve:
            await asyncio.gather(bob.node.propose("x"), eve.node.propose("x"))
            await bob.node.admin.transfer_leadership(eve.node.status().node_id)
        assert await bob.node.propose("y") == ["x", "x", "y"]


async def test_a_link_that_loses_a_frame_is_made_again(room: Room) -> None:
    await room.begin()
    room.keepers[0].tamper = lambda frame: (
        [] if isinstance(frame, frames.Relay) and len(frame.data) > 1000 else [frame]
    )
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        ann.transport.send(bob.id, bytes(1000))
        ann.transport.send(bob.id, b"after the gap")
        await eventually(lambda: sum(isinstance(event, PeerLost) for event in room.events) == 2)
        await ann.meet(bob)
        ann.transport.send(bob.id, b"again")
        await eventually(lambda: bob.received)
        assert bob.received == [(ann.id, b"again")]
        assert bob.transport.keepers[0].error is None


async def test_a_link_moves_to_another_keeper(room: Room) -> None:
    first, second = await room.add_keeper(), await room.add_keeper()
    await room.begin()
    await second.stop()
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        await first.stop()
        await eventually(lambda: not ann.peers and not bob.peers)
        await second.start()
        await ann.meet(bob)


async def test_the_relay_serves_only_while_there_is_no_direct_connection(room: Room) -> None:
    await room.begin()
    direct = TcpTransport(room.key, listen="127.0.0.1:0")
    async with Endpoint("bob", CombinedTransport(direct, room.transport())) as bob:
        other = TcpTransport(room.key, listen="127.0.0.1:0", join=f"127.0.0.1:{direct.port}")
        relay = room.transport()
        async with Endpoint("ann", CombinedTransport(other, relay)) as ann:
            await eventually(lambda: any(map(is_keeper, ann.peers)) and bob.id in other.stats())
            await eventually(lambda: bob.id in ann.peers and bob.id not in relay.stats())
            await direct.stop()
            await eventually(lambda: bob.id in relay.stats() and bob.id in ann.peers)
            await eventually(lambda: ann.transport.send(bob.id, b"relayed") and bob.received)


async def test_an_excluded_member_loses_its_link_and_gets_it_back(room: Room) -> None:
    await room.begin()
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        ann.transport.exclude_peers(frozenset({bob.id}))
        await eventually(lambda: ann.id not in bob.peers)
        assert PeerLost(bob.id, LossReason.UNNEEDED, "the relay is not needed") in room.events
        ann.transport.exclude_peers(frozenset())
        await ann.meet(bob)


async def test_learners_without_a_copy_relay_only_to_the_peers_they_need(room: Room) -> None:
    await room.add_keeper()
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        ann.transport.choose_peers(frozenset({"voter"}), accept_others=False)
        await eventually(lambda: not bob.peers)
        ann.transport.choose_peers(frozenset({"voter"}), accept_others=True)
        await ann.meet(bob)


async def test_the_older_incarnation_of_a_member_is_stopped(room: Room) -> None:
    await room.begin()
    superseded: list[int] = []

    def bob(number: int) -> Endpoint:
        transport = room.transport()
        nonces = (str(number) * 16,)
        transport.set_incarnation(number, nonces, lambda: superseded.append(number))
        return Endpoint("bob", transport)

    async with Endpoint("ann", room.transport()) as ann, bob(2) as newer:
        await ann.meet(newer)
        async with bob(1):
            await eventually(lambda: superseded)
        assert "has reconnected" in str(newer.transport.keepers[0].error)
    assert superseded == [1]
