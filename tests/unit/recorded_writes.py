"""Writes random records to a storage, and knows what the next one must load."""

from __future__ import annotations

from random import Random

from msgspec import Struct

from wraft.core import Storage
from wraft.core.interfaces import Journal


class Write(Struct):
    record: bytes
    sync: bool = False
    checkpoint: bool = False


class RecordedWrites:
    """The writes to a loaded storage, and how many of them were acknowledged."""

    def __init__(self, storage: Storage, loaded: Journal, random: Random) -> None:
        self.storage = storage
        self.loaded = loaded
        self.writes: list[Write] = []
        self.acknowledged = 0
        self.refused = False
        self.is_closing = False
        """If true, `done` callbacks write nothing more."""
        self._random = random
        self._depth = 0

    def write(self, write: Write | None = None) -> None:
        """Write something. Some `done` callbacks write more, as a member does."""
        write = write or self.random_write()
        position = len(self.writes)
        self.writes.append(write)

        def done(error: Exception | None) -> None:
            if error is not None:
                self.refused = True
            else:
                assert (self.acknowledged, self.refused) == (position, False), "wrong order"
                self.acknowledged += 1
            if not self.is_closing and self._depth < 3 and self._random.random() < 0.4:
                self._depth += 1
                for _ in range(self._random.randint(1, 3)):
                    self.write()
                self._depth -= 1

        if write.checkpoint:
            self.storage.checkpoint(write.record, done)
        else:
            self.storage.append(write.record, done, sync=write.sync)

    def random_write(self) -> Write:
        record = b"%x" % self._random.getrandbits(64)
        checkpoint = self._random.random() < 0.1
        return Write(record, not checkpoint and self._random.random() < 0.35, checkpoint)

    def stored(self, found: Journal) -> int:
        """Return how many writes are in the journal that the next storage has loaded."""
        journals = [self._journal_after(count) for count in range(len(self.writes) + 1)]
        journal = found.checkpoint, list(found.records)
        assert journal in journals, "this journal never existed"
        return len(journals) - 1 - journals[::-1].index(journal)

    def _journal_after(self, count: int) -> tuple[bytes | None, list[bytes]]:
        checkpoint, records = self.loaded.checkpoint, list(self.loaded.records)
        for write in self.writes[:count]:
            if write.checkpoint:
                checkpoint, records = write.record, []
            else:
                records.append(write.record)
        return checkpoint, records
