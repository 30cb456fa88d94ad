"""The link between a client and a member of the same machine, over the control socket.

After the request `Serve` the socket carries the messages of both, each with its length before it.
The system lets only the member's user connect, so nothing is encrypted.
"""

from __future__ import annotations

import asyncio
import os
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Final

import msgspec

from wraft.node.control.address import socket_address
from wraft.node.control.client import describe_missing_member
from wraft.node.control.requests import Serve
from wraft.node.errors import DataDirectoryRefused

_LENGTH: Final = struct.Struct(">I")
MAX_MESSAGE: Final = 4 * 2**20
_MAX_WAITING: Final = 16 * 2**20
"""Bytes that may wait for the other end."""


class NotRunning(ConnectionError):
    """No member runs in the data directory."""

    is_final: Final = True
    """Do not wait for it. See `Reconnection`."""


class LocalLink:
    """One end. See `wraft.node.service.messages.Link`."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    def send(self, message: bytes) -> bool:
        """Send a message. False: too much waits, or the link has ended."""
        writer = self._writer
        if writer.is_closing() or writer.transport.get_write_buffer_size() > _MAX_WAITING:
            return False
        writer.write(_LENGTH.pack(len(message)) + message)
        return True

    def close(self, _reason: str) -> None:
        """End the link. Idempotent."""
        self._writer.close()

    async def receive(self, on_message: Callable[[bytes], None]) -> None:
        """Take messages until the other end closes the link, or this one."""
        try:
            while not self._writer.is_closing():
                (size,) = _LENGTH.unpack(await self._reader.readexactly(_LENGTH.size))
                if size > MAX_MESSAGE:
                    break
                on_message(await self._reader.readexactly(size))
        except (OSError, asyncio.IncompleteReadError):
            pass
        finally:
            self._writer.close()


class LocalConnector:
    """Connects to the member of a data directory: a `Connector`."""

    def __init__(self, directory: str | os.PathLike[str]) -> None:
        self._directory = Path(directory)
        self._tasks: set[asyncio.Task[None]] = set()

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> LocalLink:
        """See `Connector`."""
        try:
            with socket_address(self._directory) as address:
                reader, writer = await asyncio.open_unix_connection(address)
        except OSError as error:
            raise self._explain(error) from error
        writer.write(msgspec.json.encode(Serve()) + b"\n")
        link = LocalLink(reader, writer)
        task = asyncio.create_task(link.receive(on_message))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: on_ended("the member has closed the connection"))
        return link

    def _explain(self, error: OSError) -> NotRunning:
        try:
            return NotRunning(describe_missing_member(self._directory, error))
        except DataDirectoryRefused as refused:
            return NotRunning(str(refused))
