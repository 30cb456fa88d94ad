"""Several transports together connect a peer as soon as one of them does."""

from collections.abc import Callable
from functools import partial

import pytest

from wraft.transport.common import CombinedTransport, PeerState, PeerStats

CONNECTED, WAITING = PeerStats(PeerState.CONNECTED), PeerStats(PeerState.WAITING)


class FakeTransport:
    """Records what it is told; the test decides who is connected."""

    def __init__(self, name: str, log: list[object], max_payload: int = 10) -> None:
        self.max_payload = max_payload
        self.fails = False
        self.known: dict[str, PeerStats] = {}
        self._name = name
        self._log = log
        self.connect: Callable[[frozenset[str]], None]
        self.superseded: Callable[[], None]

    def set_incarnation(
        self,
        number: int,
        nonces: tuple[str, ...],
        superseded: Callable[[], None],
    ) -> None:
        self.superseded = superseded

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        self._log.append((self._name, needed, accept_others))

    def exclude_peers(self, peers: frozenset[str]) -> None:
        self._log.append((self._name, "excludes", "".join(sorted(peers))))

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        if self.fails:
            raise OSError("no network")
        self.connect = peers_changed

    def send(self, peer: str, payload: bytes) -> bool:
        self._log.append((self._name, peer, payload))
        return True

    def stats(self) -> dict[str, PeerStats]:
        return self.known

    async def stop(self) -> None:
        self._log.append((self._name, "stops"))


@pytest.fixture
def log() -> list[object]:
    return []


@pytest.fixture
def parts(log: list[object]) -> list[FakeTransport]:
    return [FakeTransport("tcp", log), FakeTransport("webrtc", log, max_payload=5)]


async def test_a_message_takes_the_first_transport_that_has_connected_its_peer(
    parts: list[FakeTransport], log: list[object]
) -> None:
    combined = CombinedTransport(*parts)
    peers: list[str] = []
    tcp, webrtc = parts
    await combined.start("me", lambda *_: None, lambda found: peers.append("".join(sorted(found))))
    webrtc.connect(frozenset("ab"))
    tcp.connect(frozenset("a"))
    assert combined.send("a", b"1")
    assert combined.send("b", b"2")
    assert not combined.send("c", b"3")
    webrtc.connect(frozenset("b"))  # as it was told
    tcp.connect(frozenset())
    assert not combined.send("a", b"4")
    assert peers == ["ab", "b"]
    assert log == [
        ("webrtc", "excludes", "a"),
        ("tcp", "a", b"1"),
        ("webrtc", "b", b"2"),
        ("webrtc", "excludes", ""),
    ]


async def test_the_smallest_limit_of_a_payload_holds(parts: list[FakeTransport]) -> None:
    combined = CombinedTransport(*parts)
    assert combined.max_payload == 5
    with pytest.raises(ValueError, match="at most 5"):
        combined.send("a", b"123456")


async def test_if_one_cannot_start_the_others_stop(
    parts: list[FakeTransport], log: list[object]
) -> None:
    parts[1].fails = True
    with pytest.raises(OSError, match="no network"):
        await CombinedTransport(*parts).start("me", lambda *_: None, lambda _: None)
    assert log == [("tcp", "stops"), ("webrtc", "stops")]


def test_a_newer_incarnation_is_reported_once(parts: list[FakeTransport]) -> None:
    calls: list[str] = []
    CombinedTransport(*parts).set_incarnation(1, ("0" * 16,), partial(calls.append, "x"))
    for part in parts:
        part.superseded()
    assert calls == ["x"]


def test_the_statistics_are_those_of_the_connection_in_use(parts: list[FakeTransport]) -> None:
    parts[0].known = {"a": WAITING, "b": CONNECTED}
    parts[1].known = {"a": CONNECTED, "b": WAITING, "c": WAITING}
    assert CombinedTransport(*parts).stats() == {"a": CONNECTED, "b": CONNECTED, "c": WAITING}
