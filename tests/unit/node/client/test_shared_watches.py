"""The identical watches of one client share a request."""

import asyncio

from wraft.node._client.shared_watches import SharedWatches
from wraft.node._service.messages import Ask

ASK = Ask(0, b"query", wait=True, method="get", seen=b"old")


class Member:
    def __init__(self) -> None:
        self.requests: list[asyncio.Future[bytes]] = []
        self._watches = SharedWatches(self._send)

    async def _send(self, _: Ask) -> bytes:
        self.requests.append(request := asyncio.Future[bytes]())
        return await request

    async def watch(self, *asks: Ask) -> list[asyncio.Task[bytes]]:
        tasks = [asyncio.create_task(self._watches.ask(ask)) for ask in asks]
        await asyncio.sleep(0.01)
        return tasks

    def answer(self) -> None:
        for number, request in enumerate(self.requests):
            if not request.done():
                request.set_result(b"%d" % number)


async def test_only_identical_watches_that_ask_together_share_a_request() -> None:
    member = Member()
    tasks = await member.watch(ASK, ASK, Ask(0, b"query", wait=True, method="get", seen=b"older"))
    tasks += await member.watch(ASK)
    member.answer()
    assert await asyncio.gather(*tasks) == [b"0", b"0", b"1", b"2"]


async def test_cancelling_watches_does_not_end_those_that_share_their_request() -> None:
    member = Member()
    first, second, third = await member.watch(ASK, ASK, ASK)
    first.cancel()
    second.cancel()
    await asyncio.sleep(0.01)
    member.answer()
    assert await third == b"1"
