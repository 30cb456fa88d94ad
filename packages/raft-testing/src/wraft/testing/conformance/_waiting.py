"""Helpers that wait for a condition instead of sleeping for a fixed time."""

from collections.abc import Callable

import anyio
from anyio.lowlevel import checkpoint

_INTERVAL = 0.002
"""The polling interval in seconds."""

_TURNS = 50
"""More event loop iterations than any chain of callbacks needs."""

_SETTLE_DELAY = 0.2


async def until(condition: Callable[[], bool], failure: str, timeout: float) -> None:  # noqa: ASYNC109 - it adds a message
    """Wait until a condition is true.

    :raises AssertionError: with the message `failure`, after `timeout` seconds
    """
    with anyio.move_on_after(timeout):
        while not condition():  # noqa: ASYNC110 - the object under test sets no event
            await anyio.sleep(_INTERVAL)
    assert condition(), f"{failure} (waited {timeout:g} seconds)"


async def turns() -> None:
    """Let the event loop run all callbacks that are ready, and those that follow from them."""
    for _ in range(_TURNS):
        await checkpoint()


async def settle() -> None:
    """Give a callback that must not be called the time to arrive, even from a thread or a timer."""
    await anyio.sleep(_SETTLE_DELAY)
    await turns()
