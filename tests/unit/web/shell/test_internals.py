"""The parts below the member, as an app sees them."""

from typing import Any

import anyio
import pytest

from wraft.transport.common import Durability, PeerState, PeerStats
from wraft.web.internals import Internals, Link


class Transport:
    excluded = frozenset[str]()
    max_payload = 1

    def exclude_peers(self, peers: frozenset[str]) -> None:
        self.excluded = peers

    def stats(self) -> dict[str, PeerStats]:
        return {"b": PeerStats(PeerState.CONNECTED, 5, 0.25), "c": PeerStats(PeerState.WAITING)}

    def drop(self, peer: str) -> bool:
        return peer == "b"


class Relay:
    is_paused = False
    max_payload = 1

    def pause_relay(self, *, is_paused: bool) -> None:
        self.is_paused = is_paused

    def stats(self) -> dict[str, PeerStats]:
        return dict.fromkeys(("@keeper", "b", "d"), PeerStats(PeerState.CONNECTED))

    def drop(self, peer: str) -> bool:
        return peer == "d"


class Node:
    def __init__(self) -> None:
        self.admin = self

    async def transfer_leadership(self) -> str:
        return "b"


class Storage:
    used = 77
    quota: int | None = None


class Window:
    """Internals with fake parts below."""

    def __init__(self) -> None:
        self.transport, self.relay = Transport(), Relay()
        parts: Any = {"node": Node(), "transport": self.transport, "storage": Storage()}
        parts["keepers"] = self.relay
        self.internals = Internals(durability=Durability.DISK, stop=lambda: None, **parts)


@pytest.fixture
async def window() -> Window:
    return Window()


async def test_an_app_gets_plain_values(window: Window) -> None:
    internals = window.internals
    assert internals.links == {
        "b": Link("connected", 0.25, 5, via_keeper=False),
        "c": Link("waiting", None, 0, via_keeper=False),
        "d": Link("connected", None, 0, via_keeper=True),
    }
    assert (internals.storage_used, internals.storage_quota) == (77, None)
    assert internals.durability == "disk"
    assert await internals.step_down() == "b"
    assert [internals.drop_link(peer) for peer in "bcd"] == [True, False, True]


async def test_isolation_ends_after_the_time_of_the_last_call(window: Window) -> None:
    window.internals.isolate(1)
    window.internals.isolate(1000)
    await anyio.sleep(10)
    assert (set(window.transport.excluded), window.relay.is_paused) == ({"b", "c", "d"}, True)
    assert round(window.internals.isolated_for) == 990
    window.internals.isolate(1)
    await anyio.sleep(2)
    assert (window.transport.excluded, window.internals.isolated_for) == (frozenset(), 0)
    assert not window.relay.is_paused
