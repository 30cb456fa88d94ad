"""Checks of the event loop that run inside Pyodide. `test_event_loop.py` has a test for each."""

from __future__ import annotations

import asyncio
import gc
from collections.abc import AsyncIterator
from typing import Any

import anyio
from js import Promise, setTimeout
from pyodide.code import run_js
from pyodide.ffi import JsException, create_proxy, to_js

from wraft.transport.common.browser import make_caller
from wraft.transport.webrtc._browser.event_handlers import frames


def loop() -> Any:
    """The running loop."""
    return asyncio.get_running_loop()


async def check_the_loop_is_installed() -> None:
    assert type(loop()).__name__ == "FastWebLoop"
    assert loop().is_running()


async def check_expired_deadlines() -> None:
    for _ in range(500):
        with anyio.move_on_after(1e-5) as scope:
            await anyio.sleep(60)
        assert scope.cancelled_caught
    for _ in range(100):
        with anyio.move_on_after(-1) as scope:
            await anyio.sleep(60)
        assert scope.cancelled_caught


async def check_timers_run_in_order_and_never_early() -> None:
    start = loop().time()
    seen: list[float] = []
    early: list[float] = []
    done = asyncio.Event()
    delays = [0.03, 0.01, 0.0005, 0.02, 0.0015, 0.001]

    def fire(delay: float) -> None:
        seen.append(delay)
        if loop().time() < start + delay:
            early.append(delay)
        if len(seen) == len(delays):
            done.set()

    # All count from one start. Otherwise a pause between two calls would change their order.
    for delay in delays:
        loop().call_at(start + delay, fire, delay)
    await done.wait()
    assert (seen, early) == (sorted(delays), [])


async def check_cancelled_timers_leave_nothing() -> None:
    for _ in range(5000):
        loop().call_later(3600, print).cancel()
    assert len(loop()._timers) < 200
    with anyio.fail_after(3600):
        await asyncio.sleep(0)


async def check_promises_are_awaited() -> None:
    assert await Promise.resolve(5) == 5
    later = run_js("() => new Promise(resolve => setTimeout(() => resolve('late'), 5))")
    assert await later() == "late"
    for _ in range(100):
        await Promise.resolve(None)


async def check_a_rejected_promise_raises() -> None:
    text = ""
    try:
        await run_js("Promise.reject(new Error('no'))")
    except JsException as error:
        text = str(error)
    assert "no" in text


async def check_javascript_awaits_coroutines_and_futures() -> None:
    async def work() -> int:
        await asyncio.sleep(0.001)
        return 7

    call = run_js("async f => { const result = await f(); return result + 1; }")
    assert await call(work) == 8
    future = loop().create_future()
    loop().call_later(0.001, future.set_result, 9)
    assert await run_js("async f => await f")(future) == 9


async def check_fetch() -> None:
    from pyodide.http import pyfetch

    response = await pyfetch("/site.json")
    assert (await response.json())["target_size"] == 3


async def check_endless_work_does_not_block_the_page() -> None:
    fired = asyncio.Event()
    turns = 0
    proxy = create_proxy(fired.set)
    setTimeout(proxy, 1)
    while not fired.is_set():
        await asyncio.sleep(0)
        turns += 1
        assert turns < 5_000_000
    proxy.destroy()


async def check_callbacks_from_javascript_start_tasks() -> None:
    done = asyncio.Event()

    async def work() -> None:
        await asyncio.sleep(0.001)
        done.set()

    tasks = []
    proxy = create_proxy(lambda: tasks.append(asyncio.ensure_future(work())))
    setTimeout(proxy, 0)
    await done.wait()
    assert len(tasks) == 1
    proxy.destroy()


async def check_task_groups_streams_and_shields() -> None:
    send, receive = anyio.create_memory_object_stream[int](0)
    got: list[int] = []

    async def produce() -> None:
        async with send:
            for number in range(200):
                await send.send(number)

    async with anyio.create_task_group() as group:
        group.start_soon(produce)
        async with receive:
            got = [number async for number in receive]
    assert got == list(range(200))

    finished = False
    with anyio.move_on_after(0.001):
        with anyio.CancelScope(shield=True):
            await anyio.sleep(0.01)
            finished = True
        await anyio.sleep(60)
    assert finished


async def check_cancelling_reaches_every_task() -> None:
    ended = 0

    async def wait() -> None:
        nonlocal ended
        try:
            await anyio.sleep_forever()
        finally:
            ended += 1

    async with anyio.create_task_group() as group:
        for _ in range(50):
            group.start_soon(wait)
        await anyio.sleep(0.001)
        group.cancel_scope.cancel()
    assert ended == 50


async def check_timeouts_of_asyncio() -> None:
    try:
        async with asyncio.timeout(0.001):
            await asyncio.Event().wait()
    except TimeoutError:
        pass
    else:
        raise AssertionError("it did not time out")
    assert await asyncio.wait_for(asyncio.sleep(0, "in time"), 60) == "in time"


async def check_an_abandoned_generator_is_closed() -> None:
    closed = asyncio.Event()

    async def numbers() -> AsyncIterator[int]:
        try:
            yield 1
            yield 2
        finally:
            closed.set()

    async for _ in numbers():
        break
    gc.collect()
    await closed.wait()


async def check_an_error_in_a_callback_reaches_the_handler() -> None:
    contexts: list[Any] = []
    loop().set_exception_handler(lambda _loop, context: contexts.append(context))
    try:
        loop().call_soon(lambda: 1 / 0)
        await asyncio.sleep(0.001)
    finally:
        loop().set_exception_handler(None)
    assert [type(context["exception"]) for context in contexts] == [ZeroDivisionError]


async def check_bytes_pass_both_ways() -> None:
    echo = run_js("async bytes => { await null; return bytes; }")
    assert (await echo(to_js(b"\x00\xff"))).to_bytes() == b"\x00\xff"


async def check_an_event_waits_until_python_can_run() -> None:
    # As if Python were in the middle of a synchronous request, and Firefox handled an event.
    calls = run_js("""globalThis.calls = []; calls""")
    handler = run_js("""event => {
      calls.push(event);
      if (calls.length === 1) throw Object.assign(new Error(), { name: "NoGilError" });
    }""")
    make_caller("event.data")(handler)(run_js("({ data: 5 })"))
    while len(calls) < 2:  # noqa: ASYNC110  the call comes from JavaScript
        await asyncio.sleep(0.001)
    assert list(calls) == [5, 5]


async def check_frames_wait_in_their_order_until_python_can_run() -> None:
    received: list[bytes] = []
    proxy = create_proxy(lambda size: received.append(frames().memory[:size].tobytes()))
    fails_once = run_js("""(handler, calls = 0) => size => {
      if (calls++ === 0) throw Object.assign(new Error(), { name: "NoGilError" });
      handler(size);
    }""")
    receive = frames().receiver(fails_once(proxy))
    for number in 1, 2:
        receive(run_js(f"({{ data: Uint8Array.of({number}).buffer }})"))
    while len(received) < 2:  # noqa: ASYNC110  the call comes from JavaScript
        await asyncio.sleep(0.001)
    proxy.destroy()
    assert received == [b"\x01", b"\x02"]
