"""A disk that is really full: a small one, which only root can mount."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest


@contextmanager
def small_disk(place: Path, size: int) -> Iterator[Path]:
    """Mount a disk of `size` bytes at a new directory. Skips the test where that is impossible."""
    place.mkdir()
    mount = shutil.which("mount")
    command = [str(mount), "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(place)]
    if os.geteuid() or mount is None or subprocess.run(command, check=False).returncode:
        pytest.skip("only root can mount a disk, where the system allows it")
    try:
        yield place
    finally:
        subprocess.run(["umount", "--lazy", place], check=True)


def occupy(disk: Path) -> Path:
    """Use all free space. Return the file that does."""
    ballast = disk / "ballast"
    with ballast.open("wb", buffering=0) as file, suppress(OSError):
        while True:
            file.write(bytes(4096))
    return ballast
