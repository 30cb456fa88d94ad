"""The address of the control socket, short enough for the system."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from wraft.node.data_directory import SOCKET

_MAX_BYTES: Final = 100
"""Linux allows 108 bytes and other systems 104, with a zero byte at the end."""


@contextmanager
def socket_address(directory: Path) -> Iterator[str]:
    """Return the address to bind or connect to. It is valid inside the block.

    A path that is too long is replaced by one through a file descriptor of the directory.

    :raises OSError: the directory cannot be opened
    """
    path = str(directory / SOCKET)
    if len(os.fsencode(path)) <= _MAX_BYTES:
        yield path
        return
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        yield f"/proc/self/fd/{descriptor}/{SOCKET}"
    finally:
        os.close(descriptor)
