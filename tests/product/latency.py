"""Measures how long people wait, in virtual time: `python -m tests.product.latency [stability]`.

It prints each figure, and fails if one misses its target. Computing and storing take no time here.
"""

import asyncio
import gc
import multiprocessing
import sys
import tempfile
from collections.abc import Awaitable, Callable
from functools import partial
from itertools import count
from pathlib import Path

from tests.product.__main__ import LOOP, MEMORY  # first, because it replaces the clocks
from tests.product.oracle import saved_facts
from tests.product.plans import Plan
from tests.product.virtual.browser import VirtualDevice
from tests.product.virtual.world import VirtualWorld
from wraft.core import Node
from wraft.core._types import RANDOM_BITS

Scenario = Callable[[VirtualWorld], Awaitable[None]]
Line = tuple[float, float]
LOOPBACK, NEAR, FAR, JITTERY = (0.001, 0.001), (0.04, 0.04), (0.7, 0.7), (0.02, 0.9)

_TEXTS = (f"item{number}" for number in count())


async def open_list(world: VirtualWorld, kind: str, *lines: Line) -> list[VirtualDevice]:
    """Return a device for each line. The first one leads."""
    await world.server.start()
    devices = [world.new_device() for _ in lines]
    for device, line in zip(devices, lines, strict=True):
        device.line = line
        if device is not devices[0]:
            await write(devices[0])  # A nearer newcomer would take over from a quiet leader.
        await device.open(devices[0].fragment or f"#new-{kind}")
        await asyncio.sleep(1)
        await write(devices[0])
        await asyncio.sleep(15)
    return devices


async def write(writer: VirtualDevice, *readers: VirtualDevice) -> float:
    """Add an item. Return the seconds until the readers, or else the writer, show it as saved."""
    text, started = next(_TEXTS), LOOP.time()
    await writer.enter((await writer.look()).all("<form")[0].all("<input")[0], text)
    for reader in readers or [writer]:
        while text not in saved_facts(await reader.look()):  # noqa: ASYNC110
            await asyncio.sleep(max(0.0005, (LOOP.time() - started) / 20))
    return LOOP.time() - started


async def keep_writing(device: VirtualDevice, times: int) -> float:
    """Return the duration of the slowest write."""
    return max([await asyncio.sleep(1.3, await write(device)) for _ in range(times)])


def elections() -> int:
    return (
        max(value.status().term for value in gc.get_objects() if type(value) is Node) >> RANDOM_BITS
    )


async def partners_see_a_change(world: VirtualWorld) -> None:
    devices = await open_list(world, "devices", LOOPBACK, LOOPBACK, LOOPBACK)
    for number, writer in enumerate(devices):
        partners = await write(writer, *(device for device in devices if device is not writer))
        await asyncio.sleep(1)
        own = await keep_writing(writer, 1)
        print(f"Device {number} writes: partners see it in {partners:.3f} s, saved in {own:.3f} s")
        assert partners < 0.01
        assert own < 0.02


async def a_near_writer_takes_over(world: VirtualWorld) -> None:
    [single] = await open_list(world, "kept", NEAR)
    alone = await write(single)
    _, near = await open_list(world, "kept", FAR, NEAR)
    first, _ = await asyncio.gather(write(near), asyncio.sleep(10))
    later = await keep_writing(near, 5)
    print(f"Alone {alone:.3f} s; with a far leader {first:.3f} s, and 10 s later {later:.3f} s")
    assert later <= 3 * alone < first


async def leadership_settles(
    lines: list[Line], writers: list[int], expected: int, world: VirtualWorld, *, hide: bool = False
) -> None:
    devices = await open_list(world, "kept", *lines)
    devices[-1].pages[-1].document.hidden = hide
    before = elections()
    slowest = max(await asyncio.gather(*(keep_writing(devices[writer], 20) for writer in writers)))
    changes = elections() - before
    print(f"{lines}, {writers=}, {hide=}: {changes} new leaders, slowest write {slowest:.1f} s")
    assert changes == expected


TARGETS: list[Scenario] = [partners_see_a_change, a_near_writer_takes_over]
STABILITY: list[Scenario] = [
    partial(leadership_settles, [FAR, NEAR, NEAR], [0, 1, 2], 1),
    partial(leadership_settles, [FAR, NEAR], [0], 0),
    partial(leadership_settles, [NEAR, FAR], [1], 0),
    partial(leadership_settles, [FAR, FAR], [0, 1], 0),
    partial(leadership_settles, [JITTERY, JITTERY], [0, 1], 0),
    partial(leadership_settles, [FAR, NEAR], [1], 0, hide=True),
]


def run(scenario: Scenario) -> None:
    with tempfile.TemporaryDirectory(dir=MEMORY) as folder:
        world = VirtualWorld(Plan("todo", "kept", "disk", 0, ()), Path(folder, "keeper"))
        LOOP.run_until_complete(asyncio.wait_for(scenario(world), 600))
    assert not world.errors, world.errors


if __name__ == "__main__":
    gc.freeze()
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        pool.map(run, STABILITY if "stability" in sys.argv else TARGETS, chunksize=1)
