import sqlite3
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import CLUSTER, killed, loaded
from wraft.core.errors import JournalDamaged, StorageInUse, WrongJournal
from wraft.storage.sqlite._database import Database

pytestmark = pytest.mark.real_clock


def open_and_close(path: Path) -> None:
    Database(path, CLUSTER, None).close()


def test_all_files_of_a_running_member_are_private(path: Path) -> None:
    database = Database(path, CLUSTER, None)
    database.read()
    database.start_writing()
    assert {stat.S_IMODE(file.stat().st_mode) for file in path.parent.iterdir()} == {0o600}
    database.close()


def test_a_file_that_another_program_has_open_is_in_use(path: Path) -> None:
    open_and_close(path)
    other = sqlite3.connect(path, isolation_level=None)
    other.execute("BEGIN IMMEDIATE")
    with pytest.raises(StorageInUse):
        open_and_close(path)
    other.execute("ROLLBACK")
    other.close()
    open_and_close(path)


def test_other_programs_stay_excluded_after_a_second_attempt_to_open(path: Path) -> None:
    """To open and close a file removes the POSIX locks that the process has on it."""
    database = Database(path, CLUSTER, None)
    with pytest.raises(StorageInUse):
        open_and_close(path)
    code = (
        "import sqlite3, sys\nsqlite3.connect(sys.argv[1], timeout=0).execute('SELECT * FROM life')"
    )
    other = subprocess.run(
        [sys.executable, "-c", code, path], check=False, capture_output=True, text=True
    )
    database.close()
    assert "database is locked" in other.stderr


def test_every_commit_waits_for_the_disk(path: Path) -> None:
    database = Database(path, CLUSTER, None)
    settings = {
        name: database._connection.execute(f"PRAGMA {name}").fetchone()[0]
        for name in ("journal_mode", "synchronous", "fullfsync", "locking_mode")
    }
    database.close()
    assert settings == {
        "journal_mode": "wal",
        "synchronous": 2,
        "fullfsync": 1,
        "locking_mode": "exclusive",
    }


async def test_the_log_of_a_killed_member_must_not_be_missing(path: Path) -> None:
    await killed(path, [b"first", b"second"])
    log = path.with_name("member.db-wal")
    content = log.read_bytes()
    log.unlink()
    with pytest.raises(JournalDamaged, match="-wal is missing"):
        open_and_close(path)
    log.write_bytes(content)
    assert (await loaded(path)).records == [b"first", b"second"]


async def test_the_log_may_be_missing_after_another_program_merged_it(path: Path) -> None:
    """This is what the README tells an operator to do."""
    await killed(path, [b"first", b"second"])
    for statement in ("SELECT * FROM life", "UPDATE life SET running = 0"):
        with sqlite3.connect(path, isolation_level=None) as other:
            other.execute(statement).fetchall()
        other.close()
        if statement.startswith("SELECT"):
            with pytest.raises(JournalDamaged):
                open_and_close(path)
    assert (await loaded(path)).records == [b"first", b"second"]


async def test_the_journal_of_a_killed_member_survives_a_refused_opening(path: Path) -> None:
    await killed(path, [b"first", b"second"])
    for _ in range(2):
        with pytest.raises(WrongJournal):
            Database(path, "another", None)
    assert (await loaded(path)).records == [b"first", b"second"]
