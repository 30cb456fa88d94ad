"""Counts a kept list's round trips and idle bytes: `python -m tests.product.traffic`."""

import asyncio
import gc
import multiprocessing
from functools import partial
from unittest.mock import patch

from tests.product.latency import NEAR, Scenario, open_list, run, write
from tests.product.virtual.network import Endpoint, _DataChannel
from tests.product.virtual.world import VirtualWorld

_ROUND_TRIP = 0.6
_HEADERS = 130
"""Bytes that the network adds to a message, including its share of acknowledgements."""


async def first_save(world: VirtualWorld) -> None:
    [creator] = await open_list(world, "kept", NEAR)
    link, clock = creator.fragment or "", asyncio.get_running_loop().time
    await creator.close()
    for name, device in ("current", creator), ("new", world.new_device()), ("behind", creator):
        await asyncio.sleep(5)
        device.line = _ROUND_TRIP, _ROUND_TRIP
        await device.open(link)
        opened = clock() + _ROUND_TRIP / 2
        while not (await device.look()).find("<form"):  # noqa: ASYNC110
            await asyncio.sleep(0.05)
        await write(device)
        trips = round((clock() - opened) / _ROUND_TRIP)
        print(f"A device that is {name} saves {trips} round trips after its WebSocket opens")
        assert trips <= (6 if name == "new" else 5)  # A new one first adds itself as a member.
        await device.close()


async def idle_traffic(world: VirtualWorld) -> None:
    devices = await open_list(world, "kept", *[NEAR] * 4)
    with patch.object(Endpoint, "send", autospec=True, side_effect=Endpoint.send) as send:
        await asyncio.sleep(60)
    sizes = [
        (one.process.machine, len(data) + _HEADERS)
        for (end, data), _ in send.call_args_list
        for one in (end, end.remote)
    ]
    leader, *others = (sum(size for at, size in sizes if at is one) * 60 / 1e6 for one in devices)
    print(f"Idle MB an hour, without ICE: {leader:.2f} at the leader, {max(others):.2f} elsewhere")
    assert leader < 4
    assert max(others) < 2


async def an_idle_leader_dies(delay: float, world: VirtualWorld) -> None:
    leader, writer = await open_list(world, "kept", NEAR, NEAR)
    await asyncio.sleep(delay)
    await leader.set_connectivity("dead")
    seconds = await write(writer)
    print(f"A write after the idle leader's network has died takes {seconds:.1f} s")
    assert seconds < 4.5  # the longest idle election timeout, and the election


async def relayed_devices_back_off(world: VirtualWorld) -> None:
    with patch.object(_DataChannel, "take_answer") as attempts:
        await open_list(world, "kept", NEAR, NEAR)
        await asyncio.sleep(250)
        attempts.reset_mock()
        await asyncio.sleep(300)
    print(f"Two relayed devices try WebRTC {attempts.call_count * 12} times an hour")
    assert 1 <= attempts.call_count <= 3


SCENARIOS: list[Scenario] = [
    first_save,
    idle_traffic,
    *(partial(an_idle_leader_dies, delay) for delay in (0.0, 0.5, 1.0, 1.5)),
    relayed_devices_back_off,
]

if __name__ == "__main__":
    gc.freeze()
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        pool.map(run, SCENARIOS, chunksize=1)
