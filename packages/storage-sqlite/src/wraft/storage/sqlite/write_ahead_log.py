"""Checks that the write-ahead log of a killed member still has every acknowledged commit.

SQLite reads the log up to the first frame with a wrong checksum, and treats the rest as cut off by
a crash. But each commit is synchronized before the next one starts. So if a complete commit and a
further frame follow the wrong frame, the wrong frame was acknowledged and has changed since. To
continue would lose acknowledged data. Damage to the very last commit cannot be told from a crash.

The format is described in "Database File Format", section 4, of the SQLite documentation.
"""

import sys
from array import array
from pathlib import Path
from struct import Struct
from typing import BinaryIO

from wraft.storage.sqlite.error_mapping import DamageFound

_HEADER = Struct(">8I")
_FRAME = Struct(">6I")
_BIG_ENDIAN = 0x377F0683
_LITTLE_ENDIAN = 0x377F0682
_MASK = 0xFFFFFFFF

_Sums = tuple[int, int]


def check_log(path: Path) -> None:
    """Check a write-ahead log, without changing it. A missing or empty one is correct.

    Takes about 0.1 milliseconds a page.

    :raises DamageFound: an acknowledged commit cannot be read
    :raises OSError: the file cannot be read
    """
    try:
        file = path.open("rb")
    except FileNotFoundError:
        return
    with file:
        head = file.read(_HEADER.size)
        if len(head) == _HEADER.size and file.peek(1):
            _check_frames(file, head)


def _check_frames(file: BinaryIO, head: bytes) -> None:
    magic, _, page_size, _, *rest = _HEADER.unpack(head)
    salts, sums = tuple(rest[:2]), (rest[2], rest[3])
    swap = (magic == _BIG_ENDIAN) != (sys.byteorder == "big")
    # SQLite synchronizes the header before it writes the first frame.
    if magic not in {_BIG_ENDIAN, _LITTLE_ENDIAN} or _add((0, 0), head[:24], swap=swap) != sums:
        raise DamageFound("the header of its write-ahead log has changed")
    number = 0
    # The first wrong frame, and the first commit at or after it. Zero if there is none yet.
    wrong = commit = 0
    while True:
        frame_head = file.read(_FRAME.size)
        page = file.read(page_size)
        if len(page) < page_size:
            return
        number += 1
        frame = _FRAME.unpack(frame_head)
        # Frames with other salts are left over from an earlier use of the log.
        is_current = frame[2:4] == salts
        if not wrong:
            sums = _add(_add(sums, frame_head[:8], swap=swap), page, swap=swap)
            if not is_current or sums != frame[4:]:
                wrong = number
        elif commit and is_current:
            raise DamageFound(
                f"page {wrong} of its write-ahead log has changed since it was acknowledged"
            )
        if wrong and not commit and is_current and frame[1]:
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
