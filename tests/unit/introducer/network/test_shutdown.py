"""The first request to stop lets a server drain, and the second one ends it."""

import asyncio

from wraft.introducer.process import Shutdown


class Server:
    def __init__(self) -> None:
        self.drained: list[float] = []
        self.has_drained = asyncio.Event()

    async def drain(self, seconds: float) -> None:
        self.drained.append(seconds)
        await self.has_drained.wait()


async def test_it_waits_until_the_server_has_drained() -> None:
    server, shutdown = Server(), Shutdown()
    waiting = asyncio.create_task(shutdown.wait(server, 30.0))
    await asyncio.sleep(0.01)
    assert server.drained == []
    shutdown.request()
    await asyncio.sleep(0.01)
    assert server.drained == [30.0]
    assert not waiting.done()
    server.has_drained.set()
    await waiting


async def test_a_second_request_ends_it() -> None:
    server, shutdown = Server(), Shutdown()
    shutdown.request()
    shutdown.request()
    await shutdown.wait(server, 30.0)


async def test_without_a_time_the_server_does_not_drain() -> None:
    server, shutdown = Server(), Shutdown()
    shutdown.request()
    await shutdown.wait(server, 0.0)
    assert server.drained == []
