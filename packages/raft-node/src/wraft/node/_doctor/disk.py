"""Checks of a member's disk."""

import os
import shutil
import tempfile
import threading
import time
from pathlib import Path
from queue import Empty, SimpleQueue
from statistics import median
from typing import Final

from wraft.node._data_directory import journal_bytes
from wraft.node._doctor.finding import Finding

SLOW_WRITE: Final = 0.05
"""Seconds for one durable write. Above this, every change of the cluster is noticeably slow."""
MIN_FREE: Final = 100 * 2**20
"""The free bytes required in addition to the space for the journal and a snapshot."""
DISK_TIMEOUT: Final = 10.0
"""Seconds after which the measurement of a disk gives up."""

_WRITES: Final = 15
_FASTER_DISK: Final = "Use a local SSD, or see what else writes to this disk."


def check_disk_speed(directory: Path) -> Finding:
    """Measure the latency of a small write with fsync."""
    findings: SimpleQueue[Finding] = SimpleQueue()
    # A daemon thread, because it never finishes if the disk hangs.
    threading.Thread(target=lambda: findings.put(_time_writes(directory)), daemon=True).start()
    try:
        return findings.get(timeout=DISK_TIMEOUT)
    except Empty:
        text = f"{_WRITES} writes to {directory} take more than {DISK_TIMEOUT:g} s."
        return Finding("disk", text, _FASTER_DISK)


def _time_writes(directory: Path) -> Finding:
    times = []
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            for _ in range(_WRITES):
                start = time.perf_counter()
                file.write(bytes(4096))
                os.fsync(file.fileno())
                times.append(time.perf_counter() - start)
    except OSError as error:
        return Finding(
            "disk",
            f"{directory} cannot be written: {error.strerror}.",
            "Free some space, or allow this user to write there.",
        )
    text = f"A write to {directory} takes {median(times) * 1000:.1f} ms, including fsync."
    if median(times) < SLOW_WRITE:
        return Finding("disk", text)
    return Finding("disk", text, _FASTER_DISK)


def check_free_space(directory: Path) -> Finding:
    """Compare the free space with the size of the journal."""
    free = shutil.disk_usage(directory).free
    needed = MIN_FREE + 2 * journal_bytes(directory)
    text = f"{free / 1e9:.1f} GB are free."
    if free >= needed:
        return Finding("disk", text)
    return Finding("disk", text, f"Free some space: the member needs {needed / 1e9:.1f} GB.")
