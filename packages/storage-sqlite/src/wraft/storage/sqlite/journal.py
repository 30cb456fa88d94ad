"""The tables of a journal, with a checksum for each row.

Each record is a row of `journal`. A checkpoint has one row of `checkpoint` for each megabyte.
Records and parts are numbered without gaps, so missing rows are found as well as changed ones.
"""

import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from struct import pack
from zlib import crc32

from msgspec import Struct

from wraft.storage.sqlite.error_mapping import DamageFound

TABLES = """
CREATE TABLE member (session BLOB NOT NULL, node_id BLOB NOT NULL, checksum INTEGER NOT NULL);
CREATE TABLE life (running INTEGER NOT NULL);
CREATE TABLE journal (
    sequence INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, record BLOB NOT NULL
);
CREATE TABLE checkpoint (
    part INTEGER PRIMARY KEY, parts INTEGER NOT NULL, covers INTEGER NOT NULL,
    checksum INTEGER NOT NULL, content BLOB NOT NULL
);
INSERT INTO life VALUES (0);
"""

PART = 1024 * 1024
"""Bytes of a checkpoint in one row. SQLite copies a row without letting other threads run."""

ROWS = 100
"""The most records that one statement inserts."""


class Journal(Struct):
    """What a member has stored: the newest checkpoint and all records after it, oldest first."""

    records: Sequence[bytes]
    checkpoint: bytes | None = None
    may_tear: bool = False
    """Always false: SQLite stores a record as a whole or not at all."""


def insert_records(connection: sqlite3.Connection, first: int, records: Sequence[bytes]) -> None:
    """Add records, numbered from `first`.

    One statement inserts many of them, because other threads can run between two statements.
    """
    for start in range(0, len(records), ROWS):
        values: list[int | bytes] = []
        batch = records[start : start + ROWS]
        for sequence, record in enumerate(batch, first + start):
            values += sequence, _record_checksum(sequence, record), record
        rows = ",".join(["(?,?,?)"] * len(batch))
        connection.execute(f"INSERT INTO journal VALUES {rows}", values)  # noqa: S608  `rows` has only question marks


def write_checkpoint(connection: sqlite3.Connection, covers: int, content: bytes) -> None:
    """Replace the whole journal by a checkpoint. `covers` is the number of the newest record."""
    connection.execute("DELETE FROM journal")
    connection.execute("DELETE FROM checkpoint")
    view = memoryview(content)
    parts = max(1, -(-len(content) // PART))
    for part in range(parts):
        piece = view[part * PART : (part + 1) * PART]
        checksum = _part_checksum(part, parts, covers, piece)
        connection.execute(
            "INSERT INTO checkpoint VALUES (?, ?, ?, ?, ?)", (part, parts, covers, checksum, piece)
        )


def read_journal(connection: sqlite3.Connection) -> tuple[Journal, int]:
    """Read and check the whole journal. Return it with the number of the newest record.

    :raises DamageFound: data is missing or changed
    :raises sqlite3.Error: SQLite cannot read the file
    """
    # Always `fetchall`: an error would keep an unfinished cursor alive, and with it the file open.
    for (problem,) in connection.execute("PRAGMA quick_check(1)").fetchall():
        if problem != "ok":
            raise DamageFound(f"SQLite reports: {' '.join(str(problem).split())}")
    covers, checkpoint = _read_checkpoint(connection)
    rows = connection.execute(
        "SELECT sequence, checksum, record FROM journal ORDER BY sequence"
    ).fetchall()
    records = list(_checked(rows, covers + 1))
    return Journal(records, checkpoint), covers + len(records)


def _checked(rows: Iterable[tuple[object, object, object]], first: int) -> Iterator[bytes]:
    for expected, (sequence, checksum, record) in enumerate(rows, first):
        if sequence != expected:
            raise DamageFound(f"record {expected} is missing before record {sequence}")
        if not isinstance(record, bytes) or checksum != _record_checksum(expected, record):
            raise DamageFound(f"record {expected} has a wrong checksum")
        yield record


def _read_checkpoint(connection: sqlite3.Connection) -> tuple[int, bytes | None]:
    pieces: list[bytes] = []
    covers = parts = 0
    rows = connection.execute(
        "SELECT part, parts, covers, checksum, content FROM checkpoint ORDER BY part"
    ).fetchall()
    for expected, (part, *numbers, checksum, content) in enumerate(rows):
        if part != expected:
            raise DamageFound(f"part {expected} of the checkpoint is missing")
        if not isinstance(content, bytes) or not all(isinstance(one, int) for one in numbers):
            raise DamageFound(f"part {expected} of the checkpoint has wrong types")
        parts, covers = numbers
        if checksum != _part_checksum(part, parts, covers, content):
            raise DamageFound(f"part {expected} of the checkpoint has a wrong checksum")
        pieces.append(content)
    if len(pieces) != parts:
        raise DamageFound(f"the checkpoint has {len(pieces)} of its {parts} parts")
    return covers, b"".join(pieces) if pieces else None


def _record_checksum(sequence: int, record: bytes) -> int:
    return crc32(record, sequence & 0xFFFFFFFF)


def _part_checksum(part: int, parts: int, covers: int, content: bytes | memoryview) -> int:
    head = pack(">QQQ", *(number & 0xFFFFFFFFFFFFFFFF for number in (part, parts, covers)))
    return crc32(content, crc32(head))
