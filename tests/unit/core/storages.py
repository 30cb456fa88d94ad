"""Storages with special behaviour, for the tests of journals and nodes."""

import asyncio
from collections.abc import Callable

import anyio.lowlevel

from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryStorage

Done = Callable[[Exception | None], None]


class LossyStorage(MemoryStorage):
    """Loses its newest records when a test says so, but keeps the newest synced one."""

    def __init__(self) -> None:
        super().__init__()
        self.unclean_shutdown = False
        self.last_synced: bytes | None = None

    async def load(self) -> Journal:
        journal = await super().load()
        journal.unclean_shutdown, journal.last_synced = self.unclean_shutdown, self.last_synced
        return journal

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        if sync:
            self.last_synced = record
            self.unclean_shutdown = False
        super().append(record, done, sync=sync)

    def lose(self, *, kept: int) -> None:
        """Keep only the first records."""
        del self.records[kept:]
        self.unclean_shutdown = True


class SlowStorage(MemoryStorage):
    """Stores in a later turn of the event loop, and counts how often it was closed."""

    def __init__(self) -> None:
        super().__init__()
        self.closed = 0

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        def store() -> None:
            super(SlowStorage, self).append(record, done, sync=sync)

        asyncio.get_running_loop().call_soon(store)

    async def close(self) -> None:
        await anyio.lowlevel.checkpoint()
        self.closed += 1
        await super().close()
