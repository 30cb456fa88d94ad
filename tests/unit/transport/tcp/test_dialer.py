"""When the attempts to reach addresses begin."""

import asyncio
from functools import partial
from math import inf
from random import Random

import pytest

from tests.waiting import eventually
from wraft.transport.tcp import ConnectSettings
from wraft.transport.tcp import dialer as module
from wraft.transport.tcp.addresses import Address
from wraft.transport.tcp.dialer import Dialer, Turn

pytestmark = pytest.mark.real_clock


class Dialed:
    """A dialer whose attempts fail, and the addresses that it has tried."""

    def __init__(self) -> None:
        self.addresses: list[Address] = []
        self.dialer = Dialer(
            connect=lambda: pytest.fail("nobody is there"),
            is_reached=lambda _member: False,
            on_failed=lambda address, _reason: self.addresses.append(address),
            on_finished=lambda: None,
            rng=Random(1),
            settings=ConnectSettings(first_delay=1000.0, max_delay=1000.0),
        )

    def has_tried(self, number: int) -> bool:
        return len(self.addresses) == number


def closed(number: int) -> list[Address]:
    """Return addresses at which nobody is."""
    return [Address(f"127.1.{one // 250}.{one % 250 + 1}", 1) for one in range(number)]


async def test_many_hints_wait_for_their_turn_and_delay_no_other_address() -> None:
    dialed = Dialed()
    *hints, known = closed(101)
    wanted = dict.fromkeys(hints, Turn.HINT) | {known: Turn.FIRST}
    now = asyncio.get_running_loop().time()
    for round_ in range(1, 13):
        next_at = dialed.dialer.dial(now, wanted)
        assert dialed.dialer.dial(now, wanted) == next_at
        tried = 8 * round_ + 1
        await eventually(partial(dialed.has_tried, tried), "8 more")
        assert known in dialed.addresses
        now = next_at
    assert dialed.dialer.dial(now, wanted) > now + 1
    await eventually(lambda: set(dialed.addresses) == set(wanted), "all were tried")


async def test_old_hints_are_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "_MAX_TARGETS", 10)
    dialed = Dialed()
    first, *others = closed(20)
    assert dialed.dialer.dial(0.0, {first: Turn.HINT}) == inf
    await eventually(lambda: dialed.dialer.has_tried(first), "it was tried")
    dialed.dialer.dial(0.0, dict.fromkeys(others, Turn.HINT))
    assert not dialed.dialer.has_tried(first)
    await dialed.dialer.stop()
