"""Logs that SQLite itself wrote: complete, cut off and damaged."""

import random
import shutil
import sqlite3
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import CLUSTER, flip, loaded, size
from wraft.storage.sqlite._database import Database
from wraft.storage.sqlite.integrity import DamageFound, check_wal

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
    check_wal(tmp_path / "missing")
    for length in (0, 20, HEADER):
        (tmp_path / "short").write_bytes(bytes(length))
        check_wal(tmp_path / "short")


def test_a_log_may_end_anywhere(log: Path) -> None:
    length = size(log)
    for cut in (0, 1, 100, FRAME + 5, length - HEADER - 3):
        log.write_bytes(log.read_bytes()[: length - cut])
        check_wal(log)


def test_a_wrong_last_commit_is_taken_for_a_crash(log: Path) -> None:
    flip(log, size(log) - 5)
    check_wal(log)


@pytest.mark.slow
@pytest.mark.parametrize("frame", [0, 4, 7])
@pytest.mark.parametrize("offset", [0, 6, 8, 15, 16, 23, FRAME, FRAME + 700])
def test_a_wrong_commit_before_others_is_damage(
    log: Path, page_size: int, frame: int, offset: int
) -> None:
    flip(log, HEADER + frame * (FRAME + page_size) + offset)
    with pytest.raises(DamageFound, match=f"page {frame + 1} of its write-ahead log"):
        check_wal(log)


@pytest.mark.parametrize("offset", [0, 3, 9, 17, 25, 31])
def test_a_wrong_header_before_frames_is_damage(log: Path, offset: int) -> None:
    flip(log, offset)
    with pytest.raises(DamageFound, match="header"):
        check_wal(log)


def test_frames_of_an_earlier_use_do_not_count(tmp_path: Path, page_size: int) -> None:
    """After a merge SQLite writes the log from its start, with new salts. Old frames remain."""
    log = tmp_path / "log"
    written(log, page_size, 20, after_a_merge=3)
    check_wal(log)
    for frame in range(3, 20):
        flip(log, HEADER + frame * (FRAME + page_size) + 100)
    check_wal(log)
    flip(log, HEADER + FRAME + 100)
    with pytest.raises(DamageFound):
        check_wal(log)


SECTOR = 512
SPLIT = 41
"""The first frame, counted from 0, that has its commit mark and its salts in different sectors."""


@pytest.mark.parametrize("damaged, commits", [(SPLIT - 1, SPLIT + 2), (SPLIT, SPLIT + 3)])
def test_damage_near_a_split_frame_header_is_found(
    tmp_path: Path, damaged: int, commits: int
) -> None:
    log = tmp_path / "log"
    written(log, 4096, commits)
    assert (HEADER + SPLIT * (FRAME + 4096) + 8) % SECTOR == 0
    flip(log, HEADER + damaged * (FRAME + 4096) + 700)
    with pytest.raises(DamageFound, match=f"page {damaged + 1} of"):
        check_wal(log)


@pytest.mark.real_clock
@pytest.mark.parametrize("earlier", [1, 20, SPLIT])
async def test_a_power_failure_during_a_commit_loses_only_that_commit(
    tmp_path: Path, earlier: int
) -> None:
    """Each sector of the commit arrives, or keeps what an earlier use of the log left there."""
    path, rng = tmp_path / "journal", random.Random(earlier)
    log = tmp_path / "journal-wal"
    database = Database(path, CLUSTER, None)
    database.read()
    database.start_writing()
    for number in range(100 + earlier):
        if number == 100:
            database.merge_wal()
        database.write(None, [b"small"])
    before = log.read_bytes()
    database.write(None, [rng.randbytes(200_000)])
    after, main = log.read_bytes(), path.read_bytes()
    database.close()
    assert len(before) == len(after)

    sectors = [slice(start, start + SECTOR) for start in range(0, len(after), SECTOR)]
    changed = [sector for sector in sectors if before[sector] != after[sector]]
    split = HEADER + SPLIT * (FRAME + 4096) + 8
    tears = [[slice(split - SECTOR, split)]]
    tears += [rng.sample(changed, rng.randrange(1, len(changed))) for _ in range(8)]
    for lost in tears:
        torn = bytearray(after)
        for sector in lost:
            torn[sector] = before[sector]
        path.write_bytes(main)
        log.write_bytes(torn)
        assert list((await loaded(path)).records) == [b"small"] * (100 + earlier)
