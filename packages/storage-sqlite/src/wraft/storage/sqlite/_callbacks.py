"""Reports the outcome of a write."""

import asyncio
from collections.abc import Callable, Iterable


def resolve[T](future: asyncio.Future[T], result: T) -> None:
    """Set a future's result, unless it already has one or was cancelled."""
    if not future.done():
        future.set_result(result)


def call_each[T](callbacks: Iterable[Callable[[T], object]], argument: T) -> None:
    """Call each callback. Exceptions go to the event loop, so that they cannot stop the storage."""
    for callback in callbacks:
        try:
            callback(argument)
        except Exception as error:  # noqa: BLE001  the others must still be called
            asyncio.get_running_loop().call_exception_handler(
                {"message": "the done callback of a write failed", "exception": error}
            )
