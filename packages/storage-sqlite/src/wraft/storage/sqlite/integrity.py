"""Detects lost and damaged data in ways that SQLite does not, for any database in WAL mode."""

import os
import sys
from array import array
from contextlib import suppress
from pathlib import Path
from struct import Struct
from typing import BinaryIO

__all__ = ["DamageFound", "check_wal", "inode", "sync_directory"]


class DamageFound(Exception):
    """Data in the file is missing or changed. The message says which."""


def sync_directory(directory: Path) -> None:
    """Fsync a directory, to persist its entries.

    :raises OSError: it cannot be opened or synced
    """
    if os.name == "nt":
        return  # Windows cannot open a directory in this way, and NTFS journals its entries.
    file = os.open(directory, os.O_RDONLY)
    try:
        os.fsync(file)
    finally:
        os.close(file)


def inode(path: str) -> tuple[int, int]:
    """Identify the file at `path`, to detect its replacement.

    :raises OSError: it is gone
    """
    found = os.stat(path)  # noqa: PTH116  each commit calls it, and Path adds three calls
    return found.st_dev, found.st_ino


# --- checking the write-ahead log of a killed member ---------------------------------------------

_WAL_HEADER = Struct(">8I")
_FRAME_HEADER = Struct(">6I")
_BIG_ENDIAN = 0x377F0683
_LITTLE_ENDIAN = 0x377F0682
_MASK = 0xFFFFFFFF
_SECTOR = 512

_Sums = tuple[int, int]


def check_wal(path: Path) -> int:
    """Check a write-ahead log, and return how many frames are valid. A missing log has none.

    SQLite reads the log up to the first frame with a bad checksum, and assumes that a crash cut off
    the rest. But each commit is fsynced before the next one starts, so if a complete commit and
    another frame follow the bad frame, it was acknowledged and has been damaged since. Damage to
    the very last commit is indistinguishable from a crash. So is damage to the last frame of the
    commit before it, if a sector boundary splits that frame's header, as it does for one in 64.

    The format is in section 4 of SQLite's "Database File Format". Takes about 0.1 ms per page.

    :raises DamageFound: an acknowledged commit cannot be read
    :raises OSError: the file cannot be read
    """
    with suppress(FileNotFoundError), path.open("rb") as file:
        head = file.read(_WAL_HEADER.size)
        if len(head) == _WAL_HEADER.size and file.peek(1):
            return _check_frames(file, head)
    return 0


def _check_frames(file: BinaryIO, head: bytes) -> int:
    magic, _, page_size, _, *salts, sum1, sum2 = _WAL_HEADER.unpack(head)
    sums = sum1, sum2
    swap = (magic == _BIG_ENDIAN) != (sys.byteorder == "big")
    # SQLite fsyncs the header before it writes the first frame.
    if magic not in {_BIG_ENDIAN, _LITTLE_ENDIAN} or _add((0, 0), head[:24], swap=swap) != sums:
        raise DamageFound("the header of its write-ahead log has changed")
    number = 0
    # The first wrong frame, and the first commit at or after it. Zero if there is none yet.
    wrong = commit = 0
    while True:
        frame_head = file.read(_FRAME_HEADER.size)
        page = file.read(page_size)
        if len(page) < page_size:
            return wrong - 1 if wrong else number
        number += 1
        _, commit_mark, *frame_salts, sum1, sum2 = _FRAME_HEADER.unpack(frame_head)
        # Frames with other salts are left over from an earlier use of the log.
        is_current = frame_salts == salts
        is_valid = is_current and _add(sums, frame_head[:8] + page, swap=swap) == (sum1, sum2)
        sums = sum1, sum2
        if not wrong and not is_valid:
            wrong = number
        elif commit and is_current:
            raise DamageFound(
                f"page {wrong} of its write-ahead log has changed since it was acknowledged"
            )
        # If a sector ends between the commit mark and the salts, a power failure can leave the
        # mark of an earlier use of the log next to the current salts.
        may_be_stale = not is_valid and (file.tell() - page_size - 16) % _SECTOR == 0
        if wrong and not commit and is_current and commit_mark and not may_be_stale:
            commit = number


def _add(sums: _Sums, data: bytes, *, swap: bool) -> _Sums:
    """Continue SQLite's checksum over `data`."""
    words = array("I", data)
    if swap:
        words.byteswap()
    first, second = sums
    for even, odd in zip(words[::2], words[1::2], strict=True):
        first = (first + even + second) & _MASK
        second = (second + odd + first) & _MASK
    return first, second
