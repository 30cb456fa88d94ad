"""Faults of members, connections and the introducer, with aiortc."""

from contextlib import AsyncExitStack

import aioice.ice
import pytest

from tests.headless.transport.conftest import MakeMember, connect
from tests.headless.transport.member_process import MemberProcess
from tests.headless.transport.members import Member, check_messages, connected
from tests.unit.transport.common.leftovers import Leftovers
from tests.waiting import eventually
from wraft import introducer
from wraft.introducer import Server
from wraft.transport.common import ConnectionFailed, ConnectionSettings
from wraft.transport.webrtc import (
    IntroducerRejected,
)
from wraft.transport.webrtc._signalling import client
from wraft.transport.webrtc._signalling.signals import Offer

FAST_DETECTION = ConnectionSettings(ping_interval=0.1, dead_after=0.5)
NO_DETECTION = ConnectionSettings(dead_after=3600)


def was_replaced(member: Member) -> bool:
    return any(isinstance(it, IntroducerRejected) and it.code == "replaced" for it in member.events)


async def test_a_killed_process_is_lost_and_can_return(
    make_member: MakeMember, server: Server, key: str
) -> None:
    one, two = await connect(make_member, 2)  # Fast detection would take a pause for a death.
    killed = MemberProcess(server.url, key, "3" * 16)
    try:
        for member, other in (one, two), (two, one):
            await member.wait_for_peers({other.node_id, killed.node_id})
        killed.kill()
        await connected(one, two)
        assert one.lost == two.lost == [(killed.node_id, "silent")]
    finally:
        killed.kill()
        killed.end()
    again = make_member(3)
    await again.start()
    await connected(one, two, again)
    await check_messages(one, two, again)


async def test_a_restarted_member_replaces_its_old_link(
    make_member: MakeMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client, "LOST_DELAY", 1e9)  # The replaced member stays away.
    old, peer = await connect(make_member, 2, NO_DETECTION)
    new = make_member(1)
    await new.start()
    await eventually(lambda: peer.lost, "the old link is dropped")
    await connected(new, peer)
    assert peer.lost == [(new.node_id, "restarted")]
    await check_messages(new, peer)
    assert was_replaced(old)


@pytest.mark.parametrize("fault", ["sockets aborted", "ICE consent expired"])
async def test_a_broken_connection_is_made_again(make_member: MakeMember, fault: str) -> None:
    one, two = await connect(make_member, 2, FAST_DETECTION)
    offer = one.session(two).offer
    ice = one.connection(two)._association.transport.transport._connection
    if fault == "sockets aborted":
        for protocol in ice._protocols:
            protocol.transport.abort()
    else:
        await ice.close()  # as aioice does when the peer has not answered for 30 seconds
    await eventually(lambda: one.lost and two.lost, "both lose the link")
    await connected(one, two)
    await check_messages(one, two)
    assert one.session(two).offer != offer


async def test_links_continue_without_the_introducer_and_members_rejoin_when_it_returns(
    leftovers: Leftovers, key: str
) -> None:
    async with AsyncExitStack() as stack:
        async with introducer.serve() as first:
            port = first.port
            members = [Member(str(number) * 16, first.url, key) for number in (1, 2, 3)]
            one, two, three = members
            for member in one, two:
                stack.push_async_callback(member.transport.stop)
                await member.start()
            await connected(one, two)
        for member in one, two:
            await member.wait_for_introducer("lost")
            assert "trying again" in (member.transport.error or "")
        await check_messages(one, two)
        stack.push_async_callback(three.transport.stop)
        await three.start()
        await three.wait_for_introducer("lost")
        await stack.enter_async_context(introducer.serve(port=port))
        await connected(one, two, three)
        for member in members:
            await member.wait_for_introducer("joined")
            assert member.lost == []
        for member in members:  # before the introducer, which would wait for them
            await member.transport.stop()


async def failure(member: Member, detail: str) -> None:
    """Wait until an attempt of a member has failed for this reason."""
    await eventually(
        lambda: any(
            isinstance(event, ConnectionFailed) and detail in event.detail
            for event in member.events
        ),
        f"a failure with the detail {detail!r}",
    )


async def test_an_invalid_sdp_is_a_failed_attempt(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2)
    one.connection(two).close()  # or the receiver would keep its connection
    one.signal(two, Offer("made-1", "v=0"))
    await failure(two, "must describe one data channel")
    await eventually(lambda: bool(one.lost and two.lost), "both have lost the old connection")
    await connected(one, two)
    await check_messages(one, two)


async def test_a_member_that_cannot_open_a_socket_reports_it(
    make_member: MakeMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(aioice.ice, "get_host_addresses", lambda **_: ["203.0.113.77"])  # not ours
    one, two = make_member(1), make_member(2)
    await one.start()
    await two.start()
    await failure(one, "cannot open a UDP socket")
