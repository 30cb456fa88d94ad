"""Creates an empty journal file, as a whole or not at all."""

import os
import secrets
import sqlite3
from contextlib import closing, suppress
from pathlib import Path

from wraft.core import StorageError
from wraft.storage.sqlite.identity import APPLICATION, FORMAT, write_member
from wraft.storage.sqlite.journal import TABLES


def create_journal(path: Path, cluster_name: str, node_id: str) -> None:
    """Create an empty journal, unless another process creates it at the same time.

    The directory must exist: a missing one is often a disk that is not mounted.

    :raises StorageError: the directory does not exist
    :raises OSError, sqlite3.Error: the file cannot be written
    """
    if not path.parent.is_dir():
        raise StorageError(
            f"The directory {path.parent} of the journal {path.name} does not exist. Create it, or "
            "check that its disk is mounted."
        )
    draft = path.with_name(f"{path.name}-new-{secrets.token_hex(4)}")
    file = os.open(draft, os.O_CREAT | os.O_EXCL | os.O_RDWR | os.O_CLOEXEC, 0o600)
    try:
        _fill(draft, cluster_name, node_id)
        os.fsync(file)
        # A link, unlike a renaming, does not replace a file that another process has just created.
        with suppress(FileExistsError):
            os.link(draft, path)
    finally:
        os.close(file)
        draft.unlink()
    _sync_directory(path.parent)


def _fill(draft: Path, cluster_name: str, node_id: str) -> None:
    with closing(sqlite3.connect(draft, isolation_level=None)) as connection:
        # The caller synchronizes the file once, at the end.
        connection.executescript(
            f"PRAGMA synchronous = OFF; PRAGMA application_id = {APPLICATION};"
            f"PRAGMA user_version = {FORMAT}; BEGIN; {TABLES} COMMIT;"
        )
        write_member(connection, cluster_name, node_id)
        connection.execute("PRAGMA journal_mode = WAL")


def _sync_directory(directory: Path) -> None:
    file = os.open(directory, os.O_RDONLY | os.O_CLOEXEC)
    try:
        os.fsync(file)
    finally:
        os.close(file)
