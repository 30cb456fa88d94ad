"""Whether a cluster with this key exists."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

import pytest

from wraft.core.wire.codec import encode_header, encode_message
from wraft.core.wire.messages import AppendEntries, Greeting, Header, RequestVote
from wraft.node.member.network import Network
from wraft.node.process import existing_cluster
from wraft.node.process.existing_cluster import find_cluster
from wraft.testing.conformance.waiting import until
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.webrtc import IntroducerState, IntroducerStatus

KEY = "0123456789abcdef0123456789abcdef"
FOREVER = 1e6
IN_CLUSTER = encode_header(Header("c1"))


class FakeTransport:
    """A transport with the given peers. Soon after the start, "b" sends the `payload`."""

    max_payload = 1024

    def __init__(
        self,
        peers: dict[str, PeerState] | None = None,
        *,
        state: IntroducerState = IntroducerState.JOINED,
        payload: bytes | None = None,
    ) -> None:
        self.introducer_state = state
        self.introducers: tuple[IntroducerStatus, ...] = ()
        self.problem = None
        self.stopped = False
        self._peers = peers or {}
        self._payload = payload

    async def start(
        self, _node_id: str, deliver: Callable[[str, bytes], None], _peers_changed: object
    ) -> None:
        if self._payload is not None:
            asyncio.get_running_loop().call_later(0.01, deliver, "b", self._payload)

    def send(self, _peer: str, _payload: bytes) -> bool:
        raise AssertionError("the check must not send anything")

    async def stop(self) -> None:
        self.stopped = True

    def stats(self) -> dict[str, PeerStats]:
        return {peer: PeerStats(state) for peer, state in self._peers.items()}


async def found(
    monkeypatch: pytest.MonkeyPatch,
    transport: FakeTransport,
    *,
    connect: float = FOREVER,
    listen: float = FOREVER,
) -> str | None:
    """Return what `find_cluster` finds with these timeouts in seconds."""
    monkeypatch.setattr(Network, "make_transport", lambda *_, **__: transport)
    monkeypatch.setattr(existing_cluster, "CONNECT_TIMEOUT", connect)
    monkeypatch.setattr(existing_cluster, "LISTEN_SECONDS", (listen, listen))
    try:
        return await find_cluster(KEY, Network(introducer="ws://localhost/v1"))
    finally:
        assert transport.stopped


@pytest.mark.parametrize(
    "payload",
    [
        encode_message(Greeting(3, 5), IN_CLUSTER),  # there may be no leader
        encode_message(AppendEntries(2, 0, 0, 0, ()), IN_CLUSTER),
        b"\xffa newer version",
    ],
)
async def test_a_member_of_a_cluster_is_found_by_its_message(
    monkeypatch: pytest.MonkeyPatch, payload: bytes
) -> None:
    transport = FakeTransport({"b": PeerState.CONNECTED}, payload=payload)
    assert await found(monkeypatch, transport) == "b"


async def test_a_server_that_was_reached_is_enough_while_the_introducer_is_down(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    peers, greeting = {"b": PeerState.CONNECTED}, encode_message(Greeting(3, 5), IN_CLUSTER)
    transport = FakeTransport(peers, state=IntroducerState.LOST, payload=greeting)
    assert await found(monkeypatch, transport) == "b"


async def test_an_empty_room_has_no_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    assert await found(monkeypatch, FakeTransport()) is None


async def test_peers_that_are_silent_or_have_no_cluster_are_none(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    peers = {"b": PeerState.CONNECTED, "c": PeerState.WAITING}
    greeting = encode_message(Greeting(0, 0), encode_header(Header(read_lease=500)))
    expects_others = encode_message(RequestVote(1, 0, 0, True, bootstrap_expect=3))
    for payload in (None, greeting, expects_others):
        transport = FakeTransport(peers, payload=payload)
        assert await found(monkeypatch, transport, connect=0.02, listen=0.02) is None


@pytest.mark.parametrize(
    "state", [IntroducerState.CONNECTING, IntroducerState.LOST, IntroducerState.REFUSED]
)
async def test_without_the_introducer_nobody_knows_and_the_member_waits(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture, state: IntroducerState
) -> None:
    transport = FakeTransport(state=state)
    transport.introducers = (IntroducerStatus("ws://localhost/v1", state, "It is down."),)
    search = asyncio.create_task(found(monkeypatch, transport))
    await until(lambda: bool(caplog.messages), "a warning", 60)
    assert "waits for the introducer ws://localhost/v1" in caplog.text
    assert not search.done()
    transport.introducer_state = IntroducerState.JOINED
    assert await search is None
    assert len(caplog.messages) == 1
