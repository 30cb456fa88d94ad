"""A virtual X display, for browsers with real windows."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

XVFB = shutil.which("Xvfb")
"""The X server; None if it is not installed. Debian's package is `xvfb`."""


@contextmanager
def x_display() -> Iterator[str]:
    """Start an X server, yield the name of its display, and stop it after the block.

    :raises RuntimeError: Xvfb is not installed or does not start
    """
    if XVFB is None:
        raise RuntimeError("Xvfb is not installed: install Debian's package xvfb")
    read, write = os.pipe()
    arguments = ["-displayfd", str(write), "-screen", "0", "1280x900x24", "-nolisten", "tcp"]
    process = subprocess.Popen(
        [XVFB, *arguments],
        pass_fds=[write],
        stderr=subprocess.DEVNULL,
        start_new_session=True,  # Ctrl-C must not end it before the browsers that use it
    )
    os.close(write)
    try:
        with os.fdopen(read) as pipe:
            number = pipe.readline().strip()
        if not number:
            raise RuntimeError("Xvfb ended before it had a display")
        yield f":{number}"
    finally:
        process.terminate()
        process.wait()
