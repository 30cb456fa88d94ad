"""Counts a kept list's round trips and idle bytes: `python -m tests.product.traffic`."""

import asyncio
import gc
import multiprocessing
from functools import partial
from unittest.mock import patch

from tests.product.latency import FAR, NEAR, Line, Scenario, elections, open_list, run, write
from tests.product.oracle import claims_server
from tests.product.virtual.browser import VirtualDevice
from tests.product.virtual.network import Endpoint, _DataChannel
from tests.product.virtual.world import VirtualWorld
from wraft.keeper import KeeperServer

_ROUND_TRIP = 0.6
_HEADERS = 130
"""Bytes that the network adds to a message, including its share of acknowledgements."""


async def write_when_open(device: VirtualDevice) -> None:
    while not (await device.look()).find("<form"):  # noqa: ASYNC110
        await asyncio.sleep(0.05)
    await write(device)


async def first_save(world: VirtualWorld) -> None:
    [creator] = await open_list(world, "kept", NEAR)
    link, clock = creator.fragment or "", asyncio.get_running_loop().time
    await creator.close()
    for name, device in ("current", creator), ("new", world.new_device()), ("behind", creator):
        await asyncio.sleep(5)
        device.line = _ROUND_TRIP, _ROUND_TRIP
        await device.open(link)
        opened = clock() + _ROUND_TRIP / 2
        await write_when_open(device)
        trips = round((clock() - opened) / _ROUND_TRIP)
        print(f"A device that is {name} saves {trips} round trips after its WebSocket opens")
        assert trips <= (6 if name == "new" else 5)  # A new one first adds itself as a member.
        await device.close()


async def idle_traffic(world: VirtualWorld) -> None:
    devices = await open_list(world, "kept", *[NEAR] * 4)
    with patch.object(Endpoint, "send", autospec=True, side_effect=Endpoint.send) as send:
        await asyncio.sleep(60)
    sizes = [
        (side.process.machine, len(data) + _HEADERS)
        for (end, data), _ in send.call_args_list
        for side in (end, end.remote)
    ]
    leader, *others = (
        sum(size for at, size in sizes if at is device) * 60 / 1e6 for device in devices
    )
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


async def a_lone_window_goes_quiet(world: VirtualWorld) -> None:
    [device] = await open_list(world, "kept", NEAR)
    await asyncio.sleep(20)
    before, on_frame = elections(), KeeperServer.on_frame
    with patch.object(KeeperServer, "on_frame", autospec=True, side_effect=on_frame) as frames:
        for _ in range(120):
            await asyncio.sleep(1)
            assert claims_server(await device.look())
    print(f"A lone, idle window sends its keeper {frames.call_count / 2:g} frames a minute")
    assert frames.call_count <= 6
    assert await write(device) < 2 * NEAR[0]
    assert elections() == before


async def a_quiet_window_loses_its_keeper(world: VirtualWorld, *, writes: bool) -> None:
    [device] = await open_list(world, "kept", NEAR)
    await asyncio.sleep(6)  # A quiet period has just begun.
    await device.set_connectivity("dead")
    pending = [asyncio.create_task(write(device))] if writes else []
    seconds = 0
    while "The server is not connected" not in (await device.look()).text:
        await asyncio.sleep(1)
        seconds += 1
        assert not (writes and claims_server(await device.look()))
    print(f"A quiet window reports a dead connection after {seconds} s, {writes=}")
    assert seconds <= (11 if writes else 31)
    await device.set_connectivity("online")
    await asyncio.gather(*pending)


async def a_quiet_window_gets_company(fate: str, line: Line, world: VirtualWorld) -> None:
    [quiet] = await open_list(world, "kept", line)
    newcomer, clock = world.new_device(), asyncio.get_running_loop().time
    newcomer.line = 0.2, 0.2
    for name in "new", "returning":
        before = elections()
        await quiet.set_connectivity("dead" if fate == "dead" else "online")
        await quiet.set_frozen(frozen=fate == "frozen")
        await asyncio.sleep(3)  # For this long, a newcomer would wait for any idle leader.
        started = clock()
        await newcomer.open(quiet.fragment or "")
        await write_when_open(newcomer)
        seconds, changes = clock() - started, elections() - before
        print(f"A quiet window is {fate}, {line}: a {name} one saves in {seconds:.2f} s")
        if fate == "alive" and line == NEAR:
            assert changes == 0
            assert seconds < 2
        else:
            assert changes == 1
            assert seconds < 1.8  # as if nobody else were there
        await quiet.set_connectivity("online")
        await quiet.set_frozen(frozen=False)
        await write(quiet, quiet, newcomer)
        await newcomer.close()
        await asyncio.sleep(25)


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
    a_lone_window_goes_quiet,
    *(partial(a_quiet_window_loses_its_keeper, writes=writes) for writes in (False, True)),
    *(partial(a_quiet_window_gets_company, fate, NEAR) for fate in ("alive", "dead", "frozen")),
    partial(a_quiet_window_gets_company, "alive", FAR),
    relayed_devices_back_off,
]

if __name__ == "__main__":
    gc.freeze()
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        pool.map(run, SCENARIOS, chunksize=1)
