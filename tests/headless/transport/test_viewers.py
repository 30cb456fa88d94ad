"""A process with an introducer serves the holders of a link to view, over real WebRTC."""

import asyncio
from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import pytest
from aiortc.rtcsctptransport import SCTP_TSN_MODULO, WEBRTC_BINARY, DataChunk

from tests.headless.transport.members import Member as Endpoint
from tests.headless.transport.members import connected
from tests.waiting import eventually
from wraft.core import Viewer
from wraft.core.state_machine.keyvalue import KeyValue, Put
from wraft.core.wire.codec import encode_header, encode_message
from wraft.core.wire.entries import NOOP, Entry
from wraft.core.wire.messages import AppendEntries, Header, RequestVote
from wraft.introducer.websocket_server import Server
from wraft.node import Member
from wraft.transport.keeper import view_key_of
from wraft.transport.keeper.feed import INVITED, follow_members, room_key
from wraft.transport.keeper.native import NativePlatform
from wraft.transport.webrtc import SERVING_VIEWERS, VIEWING
from wraft.transport.webrtc.native.transport import NativeTransport

pytestmark = pytest.mark.slow


@pytest.fixture
async def member(server: Server, key: str) -> AsyncIterator[Member[Any, Any]]:
    async with Member(KeyValue(), key, introducer=server.url) as member:
        member.node.admin.bootstrap()
        await member.node.admin.set_metadata({INVITED: b""}, timeout=60)
        yield member


async def test_a_viewer_sees_the_changes_of_a_process(
    server: Server, key: str, member: Member[Any, Any]
) -> None:
    viewer, platform = Viewer(KeyValue()), NativePlatform()
    connect = partial(NativeTransport, server.url, settings=VIEWING)
    view_key = await view_key_of(key, platform)
    task = asyncio.create_task(follow_members(view_key, viewer, lambda _: None, connect, platform))
    try:
        for value in "one", "two":
            await member.node.propose(Put("key", value), timeout=60)
            await eventually(lambda: viewer.state == member.node.state, "the viewer has the state")
    finally:
        task.cancel()
        await asyncio.wait([task])


@pytest.mark.parametrize("aim", ["to be elected", "to lead"])
async def test_a_message_of_raft_from_a_viewer_ends_its_link_and_changes_nothing(
    server: Server, key: str, member: Member[Any, Any], aim: str
) -> None:
    before = member.node.status()
    term, index = before.term + 1, before.last_log_index
    vote = RequestVote(term, index + 9, term, pre=False, transfer=True)
    append = AppendEntries(term, index, before.term, index, (Entry(index + 1, term, NOOP, b""),))
    header = encode_header(Header(before.cluster))
    changed = Endpoint("0" * 16, server.url, room_key(await view_key_of(key, NativePlatform())))
    await changed.start()
    try:
        await eventually(lambda: changed.peers, "it is connected")
        [peer] = changed.peers
        changed.transport.send(peer, encode_message(append if aim == "to lead" else vote, header))
        await eventually(lambda: changed.lost, "its link ends")
    finally:
        await changed.transport.stop()
    after = member.node.status()
    assert (after.term, after.last_log_index, after.problem) == (before.term, index, None)
    assert (after.leader, after.connected, after.learners) == (member.node_id, (), ())


@pytest.mark.parametrize("gap", [0, 1000], ids=["in order", "after a gap"])
async def test_a_process_collects_no_message_that_a_viewer_never_completes(
    server: Server, key: str, gap: int
) -> None:
    hub = Endpoint("member-00000000", server.url, key, SERVING_VIEWERS)
    changed = Endpoint("guest-00000000", server.url, key)
    try:
        for endpoint in hub, changed:
            await endpoint.start()
        await connected(hub, changed)
        association, chunk = changed.connection(hub)._association, DataChunk()
        chunk.protocol, chunk.user_data = WEBRTC_BINARY, bytes(1000)
        first = association._local_tsn + gap
        for number in range(2000):
            if hub.lost:
                break
            chunk.tsn = (first + number) % SCTP_TSN_MODULO
            await association._send_chunk(chunk)
            await asyncio.sleep(0.001)  # A full socket would lose them.
        assert hub.lost[:1] == [(changed.node_id, "protocol_error")]
    finally:
        for endpoint in hub, changed:
            await endpoint.transport.stop()
