"""Turns errors of SQLite and of the operating system into a `StorageError`."""

import sqlite3
from pathlib import Path

from wraft.core import JournalDamaged, StorageError, StorageFull, StorageInUse


class DamageFound(Exception):
    """Data in the file is missing or changed. The message says which."""


class translated:  # noqa: N801  it reads as a statement
    """Context manager: each error inside becomes a `StorageError` about the file `path`."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if isinstance(error, DamageFound):
            raise damaged(self._path, str(error)) from None
        if isinstance(error, sqlite3.Error | OSError | UnicodeError):
            raise storage_error(error, self._path) from error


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
        "first. A further member needs a file of its own."
    )


def _is_schema_error(error: Exception, code: int) -> bool:
    """Whether a table or column is missing: our statements are correct, so the file is not."""
    return isinstance(error, sqlite3.OperationalError) and code in {0, sqlite3.SQLITE_ERROR}
