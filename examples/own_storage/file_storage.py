"""A Storage in one file, and a member that uses it.

Each record is prefixed with its kind ("c" for the checkpoint, otherwise "r") and its length.
"""

import asyncio
import os
import secrets
import tempfile
from collections.abc import Callable
from pathlib import Path
from zlib import crc32

from msgspec import Struct

from wraft.core import Context, Journal, Node, command
from wraft.core.errors import JournalDamaged
from wraft.core.memory import MemoryNetwork


class FileStorage:
    """An append-only journal. `wraft.core.Storage` says what each method must guarantee."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file = path.open("a+b", buffering=0)
        self._last = 0
        self._error: OSError | None = None

    async def load(self) -> Journal:
        self._file.seek(0)
        checkpoint, records = None, []
        while head := self._file.read(9):
            self._last = self._file.tell() - len(head)
            # A wrong length would make the rest of the file look like one torn record.
            if len(head) == 9 and head != _with_checksum(head[:5]):
                raise JournalDamaged(f"{self._path} is damaged at byte {self._last}")
            record = self._file.read(int.from_bytes(head[1:5], "big"))
            if head[:1] == b"c":
                checkpoint = record
            else:
                records.append(record)
        return Journal(records, checkpoint, may_tear=True)

    def drop_last(self) -> None:
        """Remove the last record, which a crash left incomplete."""
        self._file.truncate(self._last)

    def append(
        self, record: bytes, done: Callable[[Exception | None], None], *, sync: bool = False
    ) -> None:
        """Append a record. Every record is flushed to disk, so `sync` is ignored."""
        if self._error is None:
            data = _frame(b"r", record)
            start = self._file.seek(0, os.SEEK_END)
            try:
                if self._file.write(data) < len(data):
                    raise OSError("the disk is full")
                os.fsync(self._file.fileno())
            except OSError as error:
                self._error = error
                self._file.truncate(start)
        done(self._error)

    def checkpoint(self, record: bytes, done: Callable[[Exception | None], None]) -> None:
        if self._error is None:
            try:
                self._replace(_frame(b"c", record))
            except OSError as error:
                self._error = error
        done(self._error)

    def _replace(self, data: bytes) -> None:
        new = self._path.with_suffix(".new")
        with new.open("wb") as file:
            file.write(data)
            file.flush()
            os.fsync(file.fileno())
        new.replace(self._path)  # atomic: a crash leaves the old file or the new one
        folder = os.open(self._path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)
        self._file.close()
        self._file = self._path.open("a+b", buffering=0)

    async def close(self) -> None:
        self._error = OSError("the journal is closed")
        self._file.close()


def _frame(kind: bytes, record: bytes) -> bytes:
    return _with_checksum(kind + len(record).to_bytes(4, "big")) + record


def _with_checksum(head: bytes) -> bytes:
    return head + crc32(head).to_bytes(4, "big")


class Settings(Struct):
    """A small State to try it with."""

    items: dict[str, str] = {}

    @command
    def put(self, _context: Context, key: str, value: str) -> str | None:
        """Set a key, and return its previous value."""
        previous = self.items.get(key)
        self.items[key] = value
        return previous


async def main() -> None:
    """Start the same member three times, to show that its data survives a restart."""
    with tempfile.TemporaryDirectory() as folder:
        node_id = secrets.token_hex(8)  # It lasts as long as the journal.
        for colour in ("red", "blue", "green"):
            node = Node(
                Settings(),
                node_id=node_id,
                storage=FileStorage(Path(folder, "journal")),
                transport=MemoryNetwork().transport(),
                bootstrap=True,
            )
            async with node:
                print(await node.propose(Settings.put("colour", colour)))  # the previous value
                node.admin.take_snapshot()


if __name__ == "__main__":
    asyncio.run(main())
