"""Checks that a transport leaves no task and no open file behind."""

import asyncio
import gc
from pathlib import Path

from tests.waiting import eventually

OPEN_FILES = Path("/proc/self/fd")


class Leftovers:
    """Compares the tasks and open files of now with those when it was made."""

    def __init__(self) -> None:
        self._tasks = self._running()
        self._files = self._open()
        self.errors: list[str] = []
        """Errors that only the event loop received."""
        asyncio.get_running_loop().set_exception_handler(self._on_error)

    async def check(self) -> None:
        """Fail if anything is left."""
        gc.collect()
        await asyncio.sleep(0)
        assert self.errors == []
        assert self._running() - self._tasks == set()
        await eventually(lambda: self._open() <= self._files)

    def _running(self) -> set[asyncio.Task[object]]:
        """Return all tasks but those of anyio, which run tests and fixtures."""
        return {
            task
            for task in asyncio.all_tasks()
            if not str(task.get_coro().__qualname__).startswith("TestRunner.")  # type: ignore[union-attr]
        }

    def _open(self) -> int:
        return sum(1 for _ in OPEN_FILES.iterdir()) if OPEN_FILES.exists() else 0

    def _on_error(self, _loop: object, context: dict[str, object]) -> None:
        self.errors.append(f"{context.get('message')} {context.get('exception')!r}")
