from typing import Any, cast

import anyio
import anyio.lowlevel

from tests.unit.core.cluster import eventually
from wraft.core.node_timer import Timer


class FakeDriver:
    """Has a deadline, and counts ticks."""

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        self.now = 0.0
        self.ticks = 0

    def clock(self) -> float:
        return self.now

    def tick(self) -> None:
        self.ticks += 1


def started(driver: FakeDriver) -> Timer:
    timer = Timer()
    timer.set(cast("Any", driver))
    return timer


async def test_it_ticks_at_the_deadline() -> None:
    driver = FakeDriver(0.001)
    timer = started(driver)
    assert timer.time == 0.001
    driver.now = 0.001
    await eventually(lambda: driver.ticks == 1)
    assert timer.time > 0.001


async def test_it_does_not_tick_before_a_deadline_that_has_moved() -> None:
    driver = FakeDriver(0.0)
    started(driver)
    driver.deadline = 0.001
    await anyio.lowlevel.checkpoint()
    await anyio.lowlevel.checkpoint()
    assert driver.ticks == 0
    driver.now = 0.001
    await eventually(lambda: driver.ticks == 1)


async def test_it_does_not_tick_after_cancel() -> None:
    driver = FakeDriver(0.0)
    started(driver).cancel()
    Timer().cancel()
    await anyio.sleep(0.001)
    assert driver.ticks == 0
