"""Waits for a disk that has refused a write: it is full, read-only, or not mounted."""

from __future__ import annotations

import asyncio
import os
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Final

from wraft.node.errors import WAITS_FOR_DISK, DataDirectoryRefused, ExitCode, RequestFailed
from wraft.node.service.client_server import ClientServer
from wraft.node.service.control_socket import ControlServer
from wraft.node.service.rights import Guard

INTERVAL: Final = 5.0
"""Seconds between two attempts."""
_NEEDED: Final = 2**20
"""Free bytes with which it is worth while to start a member again."""


async def wait_until_writable(directory: Path) -> None:
    """Wait until this directory takes a file of a megabyte. The first attempt is not at once.

    Meanwhile, requests to the member get the reason why it does not run.
    """
    clients = ClientServer(_refuse)  # Without a node it sends clients away, to another member.
    control = ControlServer(directory, clients)
    with suppress(DataDirectoryRefused):  # The disk may not even take a socket.
        await control.start()
    try:
        while True:
            await asyncio.sleep(INTERVAL)
            if await asyncio.to_thread(_takes_writes, directory):
                return
    finally:
        await control.close(grace=0)


async def _refuse(_request: bytes, _guard: Guard) -> object:
    raise RequestFailed(
        ExitCode.NOT_RUNNING,
        WAITS_FOR_DISK,
        "the member waits until its disk takes writes, and then starts again",
    )


def _takes_writes(directory: Path) -> bool:
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            written = file.write(bytes(_NEEDED))
            os.fsync(file.fileno())
    except OSError:
        return False
    return written == _NEEDED
