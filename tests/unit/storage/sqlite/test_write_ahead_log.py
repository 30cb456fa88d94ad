"""Logs that SQLite itself wrote: complete, cut off and damaged."""

import shutil
import sqlite3
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import flip, size
from wraft.storage.sqlite._database import check_log
from wraft.storage.sqlite._journal import DamageFound

HEADER, FRAME = 32, 24


@pytest.fixture(params=[1024, 4096])
def page_size(request: pytest.FixtureRequest) -> int:
    assert isinstance(request.param, int)
    return request.param


def written(log: Path, page_size: int, commits: int, after_a_merge: int = 0) -> None:
    """Copy the log of a database with so many commits of one page each."""
    database = log.with_name("database.db")
    connection = sqlite3.connect(database, isolation_level=None)
    connection.execute(f"PRAGMA page_size = {page_size}")
    connection.execute("PRAGMA journal_mode = WAL")
    connection.execute("CREATE TABLE t (n INTEGER)")
    connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    for number in range(commits):
        connection.execute("INSERT INTO t VALUES (?)", (number,))
    if after_a_merge:
        connection.execute("PRAGMA wal_checkpoint(PASSIVE)")
    for number in range(after_a_merge):
        connection.execute("INSERT INTO t VALUES (?)", (number,))
    shutil.copyfile(f"{database}-wal", log)
    connection.close()


@pytest.fixture
def log(tmp_path: Path, page_size: int) -> Path:
    """The log of ten commits."""
    log = tmp_path / "log"
    written(log, page_size, 10)
    assert size(log) == HEADER + 10 * (FRAME + page_size)
    return log


def test_a_missing_or_empty_log_is_correct(tmp_path: Path) -> None:
    check_log(tmp_path / "missing")
    for length in (0, 20, HEADER):
        (tmp_path / "short").write_bytes(bytes(length))
        check_log(tmp_path / "short")


def test_a_log_may_end_anywhere(log: Path) -> None:
    length = size(log)
    for cut in (0, 1, 100, FRAME + 5, length - HEADER - 3):
        log.write_bytes(log.read_bytes()[: length - cut])
        check_log(log)


def test_a_wrong_last_commit_is_taken_for_a_crash(log: Path) -> None:
    flip(log, size(log) - 5)
    check_log(log)


@pytest.mark.parametrize("frame", [0, 4, 7])
@pytest.mark.parametrize("offset", [0, 6, 8, 15, 16, 23, FRAME, FRAME + 700])
def test_a_wrong_commit_before_others_is_damage(
    log: Path, page_size: int, frame: int, offset: int
) -> None:
    flip(log, HEADER + frame * (FRAME + page_size) + offset)
    with pytest.raises(DamageFound, match=f"page {frame + 1} of its write-ahead log"):
        check_log(log)


@pytest.mark.parametrize("offset", [0, 3, 9, 17, 25, 31])
def test_a_wrong_header_before_frames_is_damage(log: Path, offset: int) -> None:
    flip(log, offset)
    with pytest.raises(DamageFound, match="header"):
        check_log(log)


def test_frames_of_an_earlier_use_do_not_count(tmp_path: Path, page_size: int) -> None:
    """After a merge SQLite writes the log from its start, with new salts. Old frames remain."""
    log = tmp_path / "log"
    written(log, page_size, 20, after_a_merge=3)
    check_log(log)
    for frame in range(3, 20):
        flip(log, HEADER + frame * (FRAME + page_size) + 100)
    check_log(log)
    flip(log, HEADER + FRAME + 100)
    with pytest.raises(DamageFound):
        check_log(log)
