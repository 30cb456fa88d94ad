"""Connectivity checks are repeated until ICE is connected."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Callable

import aioice
import aioice.stun
import pytest

from tests.waiting import eventually
from wraft.transport.webrtc._native import corrections
from wraft.transport.webrtc._native.corrections import IceChecks

pytestmark = pytest.mark.real_clock


class Pair:
    """Two ends of ICE in one process, on a network that can lose everything."""

    def __init__(self) -> None:
        self.one = aioice.Connection(ice_controlling=True)
        self.two = aioice.Connection(ice_controlling=False)
        self.is_cut = False
        self.lost = Counter[bytes]()
        """How often each request was lost."""

    async def gather(self) -> None:
        for end in self.one, self.two:
            await end.gather_candidates()
            for protocol in end._protocols:
                protocol.send_stun = self._wrap(protocol.send_stun)  # type: ignore[method-assign]
        for end, other in (self.one, self.two), (self.two, self.one):
            end.remote_username, end.remote_password = other.local_username, other.local_password
            for candidate in other.local_candidates:
                await end.add_remote_candidate(candidate)
            await end.add_remote_candidate(None)

    def _wrap(self, send: Callable[..., None]) -> Callable[..., None]:
        def send_stun(message: aioice.stun.Message, addr: tuple[str, int]) -> None:
            if self.is_cut:
                self.lost[message.transaction_id] += 1
            else:
                send(message, addr)

        return send_stun

    async def wait_for_repetitions(self) -> None:
        """Wait until every lost request was sent at least twice."""
        await eventually(lambda: min(self.lost.values(), default=0) >= 2)


@pytest.fixture
async def pair(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Pair]:
    monkeypatch.setattr(corrections, "CHECK_INTERVAL", 0.02)
    monkeypatch.setattr(aioice.stun, "RETRY_RTO", 3600.0)  # aioice itself repeats nothing
    made = Pair()
    await made.gather()
    yield made
    await made.one.close()
    await made.two.close()


async def test_ends_connect_soon_after_the_network_returns(pair: Pair) -> None:
    pair.is_cut = True
    checks = IceChecks(pair.one), IceChecks(pair.two)
    connecting = [asyncio.create_task(end.connect()) for end in (pair.one, pair.two)]
    for check in checks:
        check.start()
    await pair.wait_for_repetitions()
    pair.is_cut = False
    async with asyncio.timeout(30):
        await asyncio.gather(*connecting)
    for check in checks:
        check.stop()


@pytest.mark.parametrize("end", ["connected", "stopped"])
async def test_nothing_is_repeated_afterwards(pair: Pair, end: str) -> None:
    checks = IceChecks(pair.one)
    checks.start()
    if end == "connected":
        async with asyncio.timeout(30):
            await asyncio.gather(pair.one.connect(), pair.two.connect())
    else:
        pair.is_cut = True
        connecting = asyncio.create_task(pair.one.connect())
        await pair.wait_for_repetitions()
        checks.stop()
        connecting.cancel()
    pair.is_cut = True
    pair.lost.clear()
    await asyncio.sleep(0.2)
    assert max(pair.lost.values(), default=0) <= 1, "aioice sends each request once"
    checks.stop()
