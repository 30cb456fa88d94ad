"""The format of a journal file: its tables, its checksums, and the member that it belongs to.

Each record is a row in `journal`, and a checkpoint has one row per megabyte in `checkpoint`.
Records and parts are numbered consecutively, so missing rows are detected as well as changed ones.
The `session` column of `member` holds the cluster name.
"""

import os
import secrets
import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from struct import pack
from zlib import crc32

from wraft.core import Journal, StorageError
from wraft.core.errors import (
    JournalDamaged,
    StorageFull,
    StorageInUse,
    UnsupportedVersion,
    WrongJournal,
)
from wraft.storage.sqlite.integrity import DamageFound, sync_directory

PART_COLUMNS = """(
    part INTEGER PRIMARY KEY, parts INTEGER NOT NULL, covers INTEGER NOT NULL,
    checksum INTEGER NOT NULL, content BLOB NOT NULL
)"""
TABLES = f"""
CREATE TABLE member (session BLOB NOT NULL, node_id BLOB NOT NULL, checksum INTEGER NOT NULL);
CREATE TABLE life (running INTEGER NOT NULL);
CREATE TABLE journal (
    sequence INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, record BLOB NOT NULL
);
CREATE TABLE checkpoint {PART_COLUMNS};
INSERT INTO life VALUES (0);
"""  # noqa: S608  no input

PART = 1024 * 1024
"""Bytes of a checkpoint per row. SQLite copies a row without letting other threads run."""

ROWS = 100
"""The maximum number of records per INSERT statement."""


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
    """Replace the whole journal with a checkpoint. `covers` is the number of the newest record."""
    connection.execute("DELETE FROM journal")
    connection.execute("DELETE FROM checkpoint")
    view = memoryview(content)
    parts = max(1, -(-len(content) // PART))
    for part in range(parts):
        piece = view[part * PART : (part + 1) * PART]
        insert_part(connection, "checkpoint", (part, parts, covers), piece)


def insert_part(
    connection: sqlite3.Connection,
    table: str,
    numbers: tuple[int, int, int],
    content: bytes | memoryview,
) -> None:
    """Add a part of a checkpoint. `numbers` are the first three columns."""
    row = *numbers, _part_checksum(*numbers, content), content
    connection.execute(f"INSERT INTO {table} VALUES (?, ?, ?, ?, ?)", row)  # noqa: S608  our own names


def read_journal(connection: sqlite3.Connection) -> tuple[Journal, int]:
    """Read and check the whole journal. Return it with the number of the newest record.

    :raises DamageFound: data is missing or changed
    :raises sqlite3.Error: SQLite cannot read the file
    """
    # Always `fetchall`: an error would keep an unfinished cursor alive, and with it the file open.
    for (error,) in connection.execute("PRAGMA quick_check(1)").fetchall():
        if error != "ok":
            raise DamageFound(f"SQLite reports: {' '.join(str(error).split())}")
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
        if not isinstance(content, bytes) or not all(isinstance(number, int) for number in numbers):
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


# --- whose file it is ----------------------------------------------------------------------------

APPLICATION = 0x57526166
"""SQLite's `application_id` of our files, "WRaf"."""
FORMAT = 1
"""The version of the tables, stored as SQLite's `user_version`."""

_MAGIC = b"SQLite format 3\0"


def check_header(path: Path) -> None:
    """Check the first 100 bytes of a file, before SQLite opens it and may change it.

    :raises WrongJournal: it is not a journal of this package
    :raises UnsupportedVersion: another version of this package wrote it
    """
    with path.open("rb") as file:
        head = file.read(100)
    application = int.from_bytes(head[68:72], "big")
    version = int.from_bytes(head[60:64], "big")
    if head[:16] != _MAGIC or len(head) < 100 or application != APPLICATION:
        raise WrongJournal(
            f"{path} is not a journal. Nothing was changed. Use another file. If this file was a "
            "journal, it is damaged: move it away and start again as a new member."
        )
    if version != FORMAT:
        raise UnsupportedVersion(
            f"The journal {path} has format {version}, but this program reads format {FORMAT}. "
            "Nothing was changed. Use the version of wraft-storage-sqlite that wrote it."
        )


def write_member(connection: sqlite3.Connection, cluster_name: str, node_id: str) -> None:
    """Store the cluster and the member in a new file."""
    names = cluster_name.encode(), node_id.encode()
    connection.execute("INSERT INTO member VALUES (?, ?, ?)", (*names, _checksum(*names)))


def read_member(
    connection: sqlite3.Connection, path: Path, cluster_name: str, node_id: str | None
) -> str:
    """Return the id of the member that the file belongs to.

    :param cluster_name: the expected cluster
    :param node_id: the expected member, or None for any
    :raises DamageFound: the file does not name one member
    :raises WrongJournal: the journal belongs to another cluster or member
    """
    rows = connection.execute("SELECT session, node_id, checksum FROM member").fetchall()
    if len(rows) != 1:
        raise DamageFound(f"it names {len(rows)} members, not 1")
    ((stored_name, stored_id, checksum),) = rows
    if (
        not isinstance(stored_name, bytes)
        or not isinstance(stored_id, bytes)
        or checksum != _checksum(stored_name, stored_id)
    ):
        raise DamageFound("the name of its member has a wrong checksum")
    if stored_name != cluster_name.encode():
        raise WrongJournal(
            f"The journal {path} has the cluster_name {stored_name.decode()!r}, not "
            f"{cluster_name!r}. Nothing was changed. Use the other cluster, or another file."
        )
    if node_id is not None and stored_id != node_id.encode():
        raise WrongJournal(
            f"The journal {path} belongs to member {stored_id.decode()!r}, not to {node_id!r}. "
            "Nothing was changed. Start that member, or use another file."
        )
    return stored_id.decode()


def _checksum(cluster_name: bytes, node_id: bytes) -> int:
    return crc32(node_id, crc32(cluster_name + b"\0"))


# --- a new file ----------------------------------------------------------------------------------


def create_journal(path: Path, cluster_name: str, node_id: str) -> None:
    """Create an empty journal atomically, unless another process has just done so.

    The directory must exist: a missing one is often a disk that is not mounted.

    :raises StorageError: the directory does not exist
    :raises OSError, sqlite3.Error: the file cannot be written
    """
    if not path.parent.is_dir():
        raise StorageError(
            f"The directory {path.parent} of the journal {path.name} does not exist. Create it, or "
            "check that its disk is mounted."
        )
    temporary = path.with_name(f"{path.name}-new-{secrets.token_hex(4)}")
    file = os.open(temporary, os.O_CREAT | os.O_EXCL | os.O_RDWR, 0o600)
    try:
        _fill(temporary, cluster_name, node_id)
        os.fsync(file)
        # Unlike a rename, a hard link does not replace a file that another process just created.
        with suppress(FileExistsError):
            os.link(temporary, path)
    finally:
        os.close(file)
        temporary.unlink()
    sync_directory(path.parent)


def _fill(temporary: Path, cluster_name: str, node_id: str) -> None:
    with closing(sqlite3.connect(temporary, isolation_level=None)) as connection:
        # The caller fsyncs the file once, at the end.
        connection.executescript(
            f"PRAGMA synchronous = OFF; PRAGMA application_id = {APPLICATION};"
            f"PRAGMA user_version = {FORMAT}; BEGIN; {TABLES} COMMIT;"
        )
        write_member(connection, cluster_name, node_id)
        connection.execute("PRAGMA journal_mode = WAL")


# --- what the errors of SQLite and of the system mean --------------------------------------------


@contextmanager
def translated(path: Path) -> Iterator[None]:
    """Convert each error in the block to a `StorageError` about the file `path`."""
    try:
        yield
    except DamageFound as error:
        raise damaged(path, str(error)) from None
    except (sqlite3.Error, OSError, UnicodeError) as error:
        raise storage_error(error, path) from error


def storage_error(error: Exception, path: Path) -> StorageError:
    """Return the `StorageError` for an error of SQLite or of the system."""
    if isinstance(error, StorageError):
        return error
    found: StorageError
    code = getattr(error, "sqlite_errorcode", 0) & 0xFF
    if code == sqlite3.SQLITE_FULL:
        found = StorageFull(
            f"The disk of {path} is full, so this member has stopped writing. Everything stored "
            "before is intact. Free some space, then start the member again."
        )
    elif code in {sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED}:
        found = in_use(path)
    elif code in {sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB} or _is_schema_error(error, code):
        found = damaged(path, f"SQLite reports: {error}")
    elif code == sqlite3.SQLITE_READONLY:
        found = StorageError(
            f"The journal {path} or its directory is not writable ({error}). Everything stored "
            "before is intact. Allow this user to write to both."
        )
    else:
        found = StorageError(
            f"The system refused access to {path} ({error}), so this member has stopped writing. "
            "Everything stored before is intact. Check that the disk is mounted, healthy and "
            "writable, then start the member again."
        )
    found.__cause__ = error
    return found


def damaged(path: Path, what: str) -> JournalDamaged:
    """Return the error for missing or changed data."""
    return JournalDamaged(
        f"The journal {path} is damaged: {what}. Nothing was changed. If the cluster has other "
        f"members, they have the data: move {path.name} and {path.name}-wal away, start again as a "
        "new member, and remove this one from the cluster."
    )


def in_use(path: Path) -> StorageInUse:
    """Return the error for a file that another storage has open."""
    return StorageInUse(
        f"The journal {path} is already open, in this process or another one. Stop that member "
        "first. Each member needs its own file."
    )


def _is_schema_error(error: Exception, code: int) -> bool:
    """Whether a table or column is missing: our statements are correct, so the file is not."""
    return isinstance(error, sqlite3.OperationalError) and code in {0, sqlite3.SQLITE_ERROR}
