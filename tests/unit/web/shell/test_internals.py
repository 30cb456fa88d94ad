"""The parts below the member, as an app sees them."""

from collections.abc import Mapping
from typing import Any

import anyio
import pytest

from wraft.core.memory import MemoryNetwork
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.common.cluster_key import Durability
from wraft.transport.webrtc import NetworkPath
from wraft.web.internals import FreezableTransport, Internals, Link


class Transport:
    def stats(self) -> dict[str, PeerStats]:
        return {"b": PeerStats(PeerState.CONNECTED, 5, 0.25), "c": PeerStats(PeerState.WAITING)}

    def drop(self, peer: str) -> bool:
        return peer == "b"

    async def paths(self) -> Mapping[str, str]:
        return {"b": NetworkPath.RELAYED}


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
        self.freezable = FreezableTransport(MemoryNetwork().transport(), anyio.current_time)
        self.stopped = False
        parts: Any = {"transport": Transport(), "storage": Storage()}
        node: Any = Node()
        self.internals = Internals(
            node, freezable=self.freezable, durability=Durability.DISK, stop=self._stop, **parts
        )

    def _stop(self) -> None:
        assert not self.freezable.frozen, "a frozen member would wait forever"
        self.stopped = True


@pytest.fixture
async def window() -> Window:
    return Window()


async def test_an_app_gets_plain_values(window: Window) -> None:
    internals = window.internals
    assert internals.links == {"b": Link("connected", 0.25, 5), "c": Link("waiting", None, 0)}
    assert await internals.paths() == {"b": "relayed"}
    assert (internals.storage_used, internals.storage_quota) == (77, None)
    assert internals.durability == "disk"
    assert await internals.step_down() == "b"
    assert (internals.drop_link("b"), internals.drop_link("c")) == (True, False)


async def test_a_frozen_member_resumes_after_the_time_of_the_last_call(window: Window) -> None:
    window.internals.freeze(0.001)
    window.internals.freeze(1000)
    await anyio.sleep(0.01)
    assert window.freezable.frozen
    assert window.internals.frozen_for > 900
    window.internals.freeze(0.001)
    await anyio.sleep(0.01)
    assert (window.freezable.frozen, window.internals.frozen_for) == (False, 0)


async def test_a_frozen_member_resumes_to_stop(window: Window) -> None:
    window.internals.freeze(1000)
    window.internals.stop()
    assert (window.stopped, window.internals.frozen_for) == (True, 0)
