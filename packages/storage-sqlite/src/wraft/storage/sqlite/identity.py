"""The cluster and the member that a journal file belongs to."""

import os
import sqlite3
from pathlib import Path
from zlib import crc32

from wraft.core import UnsupportedVersion, WrongJournal
from wraft.storage.sqlite.error_mapping import DamageFound

APPLICATION = 0x57526166
"""SQLite's `application_id` of our files, "WRaf"."""
FORMAT = 1
"""The version of the tables, stored as SQLite's `user_version`."""

_MAGIC = b"SQLite format 3\0"


def check_header(path: Path, file: int) -> None:
    """Check the first 100 bytes of a file, before SQLite opens it and may change it.

    :param file: the descriptor of the open file
    :raises WrongJournal: it is no journal of this package
    :raises UnsupportedVersion: another version of this package wrote it
    """
    head = os.pread(file, 100, 0)
    application = int.from_bytes(head[68:72], "big")
    version = int.from_bytes(head[60:64], "big")
    if head[:16] != _MAGIC or len(head) < 100 or application != APPLICATION:
        raise WrongJournal(
            f"{path} is no journal. Nothing was changed. Use another file. If this file was a "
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
    :raises WrongJournal: the journal belongs to another cluster
    :raises WrongJournal: the journal belongs to another member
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
            f"The journal {path} belongs to cluster {stored_name.decode()!r}, not to "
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
