"""Servers use TCP among themselves, and WebRTC to members that have nothing else."""

import secrets
from collections.abc import AsyncIterator, Sequence

import pytest

from tests.headless.transport.conftest import MakeMember
from tests.headless.transport.members import Member, connected
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft import introducer
from wraft.core.interfaces import Transport
from wraft.introducer import Server
from wraft.testing.conformance import TransportConformance
from wraft.transport.common import CombinedTransport
from wraft.transport.tcp import TcpTransport
from wraft.transport.webrtc.native import NativeTransport


class Both(Member):
    """A member with TCP and WebRTC, in this order."""

    def __init__(self, node_id: str, url: str, key: str, join: str = "") -> None:
        super().__init__(node_id, url, key)
        self.webrtc = self.transport
        self.tcp = TcpTransport(key, listen="127.0.0.1:0", join=join)
        self.both = CombinedTransport(self.tcp, self.webrtc)

    async def start(self) -> None:
        await self.both.start(self.node_id, self._deliver, self._on_peers)

    def connected_over(self, transport: TcpTransport | NativeTransport) -> set[str]:
        return {peer for peer, stats in transport.stats().items() if stats.state == "connected"}


@pytest.fixture
async def servers(server: Server, key: str) -> AsyncIterator[list[Both]]:
    one = Both("1" * 16, server.url, key)
    await one.start()
    two = Both("2" * 16, server.url, key, join=f"127.0.0.1:{one.tcp.port}")
    await two.start()
    yield [one, two]
    for member in one, two:
        await member.both.stop()


async def test_each_peer_has_one_connection(servers: list[Both], make_member: MakeMember) -> None:
    one, two = servers
    window = make_member(3)
    await window.start()
    await connected(one, two, window)
    await eventually(
        lambda: all(
            member.connected_over(member.tcp) == {other.node_id}
            and member.connected_over(member.webrtc) == {window.node_id}
            for member, other in ((one, two), (two, one))
        ),
        "servers have only TCP between them",
    )
    assert one.both.send(two.node_id, b"hello")
    assert one.both.send(window.node_id, b"hello")
    await eventually(lambda: two.received and window.received, "both messages")


async def test_webrtc_takes_over_where_tcp_fails(servers: list[Both]) -> None:
    one, two = servers
    await connected(one, two)
    for member in servers:  # They need only a member that does not exist.
        member.tcp.choose_peers(frozenset({"9" * 16}), accept_others=False)
    await eventually(
        lambda: one.connected_over(one.webrtc) and two.connected_over(two.webrtc), "they connect"
    )
    await connected(one, two)
    assert one.both.send(two.node_id, b"hello")
    await eventually(lambda: two.received, "the message")


class TestCombinedTransport(TransportConformance):
    @pytest.fixture(autouse=True)
    async def _introducer(self) -> AsyncIterator[None]:
        async with introducer.serve() as server:
            self.url = server.url
            yield

    async def open(self, count: int) -> Sequence[Transport]:
        key = secrets.token_hex(16)
        (port,) = free_ports(1)
        return [
            CombinedTransport(
                TcpTransport(
                    key,
                    listen=f"127.0.0.1:{0 if number else port}",
                    join=f"127.0.0.1:{port}",
                ),
                NativeTransport(self.url, key),
            )
            for number in range(count)
        ]
