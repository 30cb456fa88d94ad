"""The event loop of `wraft run`."""

import asyncio

import pytest

from wraft.node._process.event_loop import EventLoop


@pytest.mark.real_clock
def test_a_delay_below_the_resolution_of_timers_is_not_dropped() -> None:
    async def main() -> None:
        handle = asyncio.get_running_loop().call_later(0.0001, int)
        assert hasattr(handle, "when"), "it would run in the next iteration"

    with asyncio.Runner(loop_factory=EventLoop) as runner:
        runner.run(main())
