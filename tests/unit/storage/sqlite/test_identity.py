import sqlite3
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import CLUSTER, files
from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, UnsupportedVersion, WrongJournal
from wraft.storage.sqlite._database import Database
from wraft.storage.sqlite._journal import APPLICATION


@pytest.fixture
def path(tmp_path: Path) -> Path:
    path = tmp_path / "member.db"
    Database(path, CLUSTER, "anna").close()
    return path


def refused(path: Path, cluster_name: str = CLUSTER, node_id: str | None = None) -> StorageError:
    """Return the error of opening the file. It must not change the file."""
    before = files(path)
    with pytest.raises(StorageError, match=str(path)) as caught:
        Database(path, cluster_name, node_id).close()
    assert files(path) == before
    return caught.value


def alter(path: Path, statement: str) -> None:
    connection = sqlite3.connect(path, isolation_level=None)
    connection.execute(statement)
    connection.close()


def test_a_file_keeps_its_member(path: Path) -> None:
    for node_id in ("anna", None):
        database = Database(path, CLUSTER, node_id)
        database.close()
        assert database.node_id == "anna"


def test_a_new_file_has_a_random_id(path: Path) -> None:
    new = [Database(path.with_name(name), CLUSTER, None) for name in ("b", "c")]
    for database in new:
        database.close()
    assert len({int(database.node_id, 16) for database in new}) == 2


def test_another_cluster_or_member_is_refused(path: Path) -> None:
    error = refused(path, "fedcba9876543210")
    assert isinstance(error, WrongJournal)
    assert f"has the cluster_name {CLUSTER!r}, not 'fedcba9876543210'" in str(error)
    error = refused(path, node_id="bert")
    assert isinstance(error, WrongJournal)
    assert "belongs to member 'anna', not to 'bert'" in str(error)


@pytest.mark.parametrize("content", [b"", b"a text\n" * 100, b"SQLite format 3\0"])
def test_a_file_of_something_else_is_no_journal(path: Path, content: bytes) -> None:
    path.write_bytes(content)
    assert isinstance(refused(path), WrongJournal)


def test_a_database_of_another_program_is_no_journal(path: Path) -> None:
    assert path.read_bytes()[68:72] == APPLICATION.to_bytes(4, "big") == b"WRaf"
    alter(path, "PRAGMA application_id = 5")
    assert isinstance(refused(path), WrongJournal)


def test_another_format_is_refused(path: Path) -> None:
    alter(path, "PRAGMA user_version = 7")
    error = refused(path)
    assert isinstance(error, UnsupportedVersion)
    assert "has format 7, but this program reads format 1" in str(error)


@pytest.mark.parametrize(
    "statement,what",
    [
        ("DELETE FROM member", "names 0 members"),
        ("INSERT INTO member SELECT * FROM member", "names 2 members"),
        ("UPDATE member SET node_id = x'41'", "name of its member has a wrong checksum"),
        ("UPDATE member SET session = 5", "name of its member has a wrong checksum"),
        ("DROP TABLE member", "no such table"),
        ("DROP TABLE life", "no such table"),
        ("DELETE FROM life", "does not say whether"),
    ],
)
def test_a_file_without_its_member_is_damaged(path: Path, statement: str, what: str) -> None:
    alter(path, statement)
    error = refused(path)
    assert isinstance(error, JournalDamaged), error
    assert what in str(error)
