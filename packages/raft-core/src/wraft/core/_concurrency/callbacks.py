"""Helpers for code that reports its outcome through a callback."""

import asyncio


def resolve[T](future: asyncio.Future[T], result: T) -> None:
    """Set a future's result, unless it already has one or was cancelled."""
    if not future.done():
        future.set_result(result)


async def finish(task: asyncio.Future[None]) -> None:
    """Wait for the task, deferring any anyio or asyncio cancellation until it is done."""
    import anyio  # noqa: PLC0415  a client needs only `resolve`, and must start quickly

    cancelled: asyncio.CancelledError | None = None
    with anyio.CancelScope(shield=True):
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancelled = error
    task.result()
    if cancelled is not None:
        raise cancelled
