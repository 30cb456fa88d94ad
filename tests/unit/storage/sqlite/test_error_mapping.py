import sqlite3
from pathlib import Path

import pytest

from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, StorageFull, StorageInUse
from wraft.storage.sqlite._journal import storage_error

PATH = Path("/data/member.db")


def sqlite_error(code: int) -> sqlite3.Error:
    error = sqlite3.OperationalError("the words of SQLite")
    error.sqlite_errorcode = code
    return error


@pytest.mark.parametrize(
    "error,kind,words",
    [
        (sqlite_error(sqlite3.SQLITE_FULL), StorageFull, "is full"),
        (sqlite_error(sqlite3.SQLITE_BUSY), StorageInUse, "already open"),
        (sqlite_error(sqlite3.SQLITE_BUSY_RECOVERY), StorageInUse, "already open"),
        (sqlite_error(sqlite3.SQLITE_CORRUPT), JournalDamaged, "the words of SQLite"),
        (sqlite_error(sqlite3.SQLITE_NOTADB), JournalDamaged, "the words of SQLite"),
        (sqlite_error(sqlite3.SQLITE_ERROR), JournalDamaged, "the words of SQLite"),
        (sqlite_error(sqlite3.SQLITE_READONLY), StorageError, "not writable"),
        (sqlite_error(sqlite3.SQLITE_IOERR_FSYNC), StorageError, "the words of SQLite"),
        (PermissionError(13, "Permission denied"), StorageError, "Permission denied"),
    ],
)
def test_an_error_of_sqlite_or_the_system_becomes_one_of_ours(
    error: Exception, kind: type, words: str
) -> None:
    found = storage_error(error, PATH)
    assert type(found) is kind
    assert words in str(found)
    assert "/data/member.db" in str(found)
    assert found.__cause__ is error
    assert storage_error(found, PATH) is found
