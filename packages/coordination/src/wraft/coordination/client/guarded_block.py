"""Cancels a block of `async with` when what it relies on is lost, as `asyncio.timeout` does."""

from __future__ import annotations

import asyncio


class GuardedBlock:
    """The block of one task."""

    def __init__(self) -> None:
        self._task: asyncio.Task[object] | None = None
        self._cancelling = 0
        self._is_cancelled = False

    def enter(self) -> None:
        """The current task enters the block."""
        self._task = asyncio.current_task()
        self._cancelling = 0 if self._task is None else self._task.cancelling()
        self._is_cancelled = False

    def cancel(self) -> None:
        """Cancel the block, if a task is in it."""
        if self._task is not None and not self._is_cancelled:
            self._is_cancelled = True
            self._task.cancel()

    def leave(self, error: BaseException | None) -> bool:
        """The task leaves the block. Return whether `error` is only the cancellation from here."""
        task, self._task = self._task, None
        if task is None or not self._is_cancelled:
            return False
        return task.uncancel() <= self._cancelling and isinstance(error, asyncio.CancelledError)
