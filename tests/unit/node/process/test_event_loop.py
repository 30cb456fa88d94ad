"""The event loop of `wraft run`, and clients on uvloop."""

import asyncio

import pytest
import uvloop

from wraft.node._client.pending_queries import PendingQueries, TimeLimit
from wraft.node._process.event_loop import EventLoop
from wraft.node._service.messages import Ask


@pytest.mark.real_clock
def test_a_delay_below_the_resolution_of_timers_is_not_dropped() -> None:
    async def main() -> None:
        handle = asyncio.get_running_loop().call_later(0.0001, int)
        assert hasattr(handle, "when"), "it would run in the next iteration"

    with asyncio.Runner(loop_factory=EventLoop) as runner:
        runner.run(main())


@pytest.mark.real_clock
def test_reads_that_are_about_to_expire_time_out_on_uvloop() -> None:
    async def main() -> list[bytes | BaseException]:
        queries = PendingQueries(lambda _: None)
        reads = [queries.ask(Ask(0, b"", wait=False), TimeLimit(0)) for _ in range(2)]
        return await asyncio.gather(*reads, return_exceptions=True)

    assert [type(error) for error in uvloop.run(main())] == [TimeoutError, TimeoutError]
