"""Calls the callbacks of callers, whose mistakes must not stop the storage."""

import asyncio
from collections.abc import Callable, Iterable
from typing import TypeVar

T = TypeVar("T")


def call_each(callbacks: Iterable[Callable[[T], object]], argument: T) -> None:
    """Call each callback. Report an exception to the event loop, and continue with the next."""
    for callback in callbacks:
        try:
            callback(argument)
        except Exception as error:  # noqa: BLE001  the others must still be called
            asyncio.get_running_loop().call_exception_handler(
                {"message": "the done callback of a write failed", "exception": error}
            )
