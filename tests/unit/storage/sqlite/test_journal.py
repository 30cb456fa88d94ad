import sqlite3
from collections.abc import Iterator

import pytest

from wraft.core import Journal
from wraft.storage.sqlite import _journal as journal
from wraft.storage.sqlite._journal import (
    ROWS,
    TABLES,
    insert_records,
    read_journal,
    write_checkpoint,
)
from wraft.storage.sqlite.integrity import DamageFound


@pytest.fixture
def connection(monkeypatch: pytest.MonkeyPatch) -> Iterator[sqlite3.Connection]:
    """An empty journal, with 10 bytes a part of a checkpoint."""
    monkeypatch.setattr(journal, "PART", 10)
    connection = sqlite3.connect(":memory:", isolation_level=None)
    connection.executescript(TABLES)
    yield connection
    connection.close()


def many(count: int) -> list[bytes]:
    return [b"record %d" % number for number in range(count)]


def test_records_need_several_statements(connection: sqlite3.Connection) -> None:
    records = many(2 * ROWS + 7)
    insert_records(connection, 1, records)
    insert_records(connection, len(records) + 1, [b"", b"last"])
    assert read_journal(connection) == (Journal([*records, b"", b"last"]), len(records) + 2)


@pytest.mark.parametrize("size", [0, 1, 9, 10, 11, 35])
def test_a_checkpoint_has_as_many_parts_as_it_needs(
    connection: sqlite3.Connection, size: int
) -> None:
    content = bytes(range(size))
    insert_records(connection, 1, many(4))
    write_checkpoint(connection, 4, b"an older and longer one " * 3)
    write_checkpoint(connection, 4, content)
    insert_records(connection, 5, many(2))
    assert read_journal(connection) == (Journal(many(2), content), 6)
    (rows,) = connection.execute("SELECT count(*) FROM checkpoint").fetchone()
    assert rows == max(1, (size + 9) // 10)


@pytest.mark.parametrize(
    "change,what",
    [
        ("DELETE FROM journal WHERE sequence = 6", "record 6 is missing"),
        ("DELETE FROM journal WHERE sequence = 5", "record 5 is missing"),
        ("UPDATE journal SET sequence = 9 WHERE sequence = 8", "record 8 is missing"),
        ("UPDATE journal SET record = x'00' WHERE sequence = 7", "record 7 has a wrong"),
        ("UPDATE journal SET record = 'text' WHERE sequence = 7", "record 7 has a wrong"),
        ("UPDATE journal SET checksum = checksum + 1 WHERE sequence = 7", "record 7 has a wrong"),
        ("DELETE FROM checkpoint", "record 1 is missing"),
        ("DELETE FROM checkpoint WHERE part = 0", "part 0 of the checkpoint is missing"),
        ("DELETE FROM checkpoint WHERE part = 1", "part 1 of the checkpoint is missing"),
        ("DELETE FROM checkpoint WHERE part = 2", "has 2 of its 3 parts"),
        ("UPDATE checkpoint SET covers = 3", "part 0 of the checkpoint has a wrong checksum"),
        ("UPDATE checkpoint SET covers = 'x'", "part 0 of the checkpoint has wrong types"),
        ("UPDATE checkpoint SET content = x'' WHERE part = 2", "part 2 .* wrong checksum"),
        ("UPDATE checkpoint SET content = 5 WHERE part = 2", "part 2 .* wrong types"),
        ("UPDATE checkpoint SET parts = 2 WHERE part < 2", "part 0 .* wrong checksum"),
    ],
)
def test_missing_and_changed_rows_are_found(
    connection: sqlite3.Connection, change: str, what: str
) -> None:
    write_checkpoint(connection, 4, b"0123456789" * 3)
    insert_records(connection, 5, many(4))
    connection.execute(change)
    with pytest.raises(DamageFound, match=what):
        read_journal(connection)


def test_exchanged_records_are_found(connection: sqlite3.Connection) -> None:
    insert_records(connection, 1, many(3))
    for old, new in ((1, 9), (2, 1), (9, 2)):
        connection.execute("UPDATE journal SET sequence = ? WHERE sequence = ?", (new, old))
    with pytest.raises(DamageFound, match="record 1 has a wrong checksum"):
        read_journal(connection)
