"""The Unix socket in a data directory, through which local programs reach the member.

It carries length-prefixed `messages`. Only the member's user can connect, so nothing is encrypted.
"""

from __future__ import annotations

import asyncio
import os
import socket
import struct
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from math import inf
from pathlib import Path
from typing import TYPE_CHECKING, Final

from wraft.node._data_directory import DRAFTS, SOCKET, read_identity
from wraft.node._errors import DataDirectoryRefused
from wraft.node._service.rights import ALL_RIGHTS, Caller

if TYPE_CHECKING:
    from wraft.node._service.client_server import ClientServer, ServedClient

_LENGTH: Final = struct.Struct(">I")
_CREDENTIALS: Final = struct.Struct("iII")
"""`struct ucred`: process, user, group."""
MAX_REQUEST_BYTES: Final = 16 * 2**20
"""The largest message that a member accepts."""
REQUEST_GRACE: Final = 2.0
"""Seconds to finish responding to requests after the member has stopped."""
_MAX_WAITING: Final = 16 * 2**20
"""The limit of the send buffer, in bytes."""


class NotRunning(ConnectionError):
    """No member runs in the data directory."""

    is_final: Final = True
    """Do not retry. See `reconnection.is_final`."""


class LocalConnection:
    """One end of the socket. Implements `wraft.node._service.messages.Connection`."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    def send(self, message: bytes) -> bool:
        """Send a message. Return False if the buffer is full or the connection is closed."""
        writer = self._writer
        if writer.is_closing() or writer.transport.get_write_buffer_size() > _MAX_WAITING:
            return False
        writer.write(_LENGTH.pack(len(message)) + message)
        return True

    def close(self, _reason: str) -> None:
        """Close the connection. Idempotent."""
        self._writer.close()

    async def receive(self, on_message: Callable[[bytes], None], limit: float = inf) -> None:
        """Receive messages until the connection closes or a message exceeds `limit` bytes."""
        try:
            while not self._writer.is_closing():
                (size,) = _LENGTH.unpack(await self._reader.readexactly(_LENGTH.size))
                if size > limit:
                    break
                on_message(await self._reader.readexactly(size))
        except OSError, asyncio.IncompleteReadError:
            pass
        finally:
            self._writer.close()


class LocalConnector:
    """A `Connector` for the member in a local data directory."""

    def __init__(self, directory: str | os.PathLike[str]) -> None:
        self._directory = Path(directory)
        self._tasks: set[asyncio.Task[None]] = set()

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> LocalConnection:
        if not hasattr(socket, "AF_UNIX"):
            raise NotRunning("this system has no Unix sockets: give the address of a member")
        try:
            with socket_address(self._directory) as address:
                reader, writer = await asyncio.open_unix_connection(address)
        except OSError as error:
            try:
                reason = _describe_missing_member(self._directory, error)
            except DataDirectoryRefused as refused:
                raise NotRunning(str(refused)) from refused
            raise NotRunning(reason) from error
        connection = LocalConnection(reader, writer)
        task = asyncio.create_task(connection.receive(on_message))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: on_ended("the member has closed the connection"))
        return connection


def _describe_missing_member(directory: Path, error: OSError) -> str:
    """Explain why the control socket of a data directory cannot be reached."""
    if isinstance(error, PermissionError):
        return f"the member in {directory} belongs to another user: {error.strerror}"
    if DRAFTS in directory.parts:
        return f"the member in {directory} is not running: start `wraft dev`, or see its output"
    if read_identity(directory) is None:
        return f"{directory} has no member yet: `wraft run --data {directory}` creates one"
    return f"the member in {directory} is not running: start it with its usual `wraft run` command"


class ControlServer:
    """Accepts local clients and CLI commands.

    :param directory: the data directory, which this process has locked
    """

    def __init__(self, directory: Path, clients: ClientServer) -> None:
        self._directory = directory
        self._clients = clients
        self._server: asyncio.Server | None = None
        self._served: dict[asyncio.Task[None], ServedClient] = {}

    async def start(self) -> None:
        """Create the socket and accept connections.

        :raises DataDirectoryRefused: the socket cannot be created in the data directory
        """
        listener = socket.socket(socket.AF_UNIX)
        try:
            with socket_address(self._directory) as address:
                # The data directory is locked, so an existing socket belongs to a dead process.
                (self._directory / SOCKET).unlink(missing_ok=True)
                listener.bind(address)
                (self._directory / SOCKET).chmod(0o600)  # Nobody can connect until it listens.
            self._server = await asyncio.start_unix_server(self._accept, sock=listener)
        except OSError as error:
            listener.close()
            raise DataDirectoryRefused(
                f"the control socket cannot be created in {self._directory}: "
                f"{error.strerror or error}"
            ) from error

    def stop_listening(self) -> None:
        """Stop accepting requests, but let those in progress continue. Idempotent."""
        if self._server is not None:
            self._server.close()
            self._server = None
            with suppress(OSError):
                (self._directory / SOCKET).unlink(missing_ok=True)
            for served in tuple(self._served.values()):
                served.close_after_response()

    async def close(self, grace: float) -> None:
        """Wait up to `grace` seconds for requests that are being handled, and cancel the rest."""
        self.stop_listening()
        if self._served:
            await asyncio.wait(self._served, timeout=grace)
        for task in self._served:
            task.cancel()
        await asyncio.gather(*self._served, return_exceptions=True)

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = LocalConnection(reader, writer)
        served = self._clients.serve(connection, Caller("", _describe_peer(writer), ALL_RIGHTS))
        task = asyncio.create_task(connection.receive(served.on_message, MAX_REQUEST_BYTES))
        self._served[task] = served
        task.add_done_callback(lambda _: self._served.pop(task).close("the connection has ended"))


def _describe_peer(writer: asyncio.StreamWriter) -> str:
    """Describe the connecting process for the log. Only Linux reports who it is."""
    if not hasattr(socket, "SO_PEERCRED"):
        return "a user of the control socket"
    peer = writer.get_extra_info("socket")
    credentials = peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
    process, user, _ = _CREDENTIALS.unpack(credentials)
    return f"{describe_user(user)} (process {process}) at the control socket"


def describe_user(number: int) -> str:
    """Name a user of this machine, for the log."""
    import pwd  # noqa: PLC0415 - Windows has none

    try:
        return f"user {pwd.getpwuid(number).pw_name}"
    except KeyError:  # A user in a container may have no name.
        return f"user {number}"


_MAX_BYTES: Final = 100
"""Linux allows 108 bytes and other systems 104, with a zero byte at the end."""
_DESCRIPTORS: Final = Path("/proc/self/fd")


@contextmanager
def socket_address(directory: Path) -> Iterator[str]:
    """Return the address to bind or connect to. It is valid inside the block.

    A path that is too long is replaced by a shorter one to the same directory. On Linux, that
    leads through a file descriptor, because a server may have nowhere else to write. Other systems
    get a temporary symbolic link.

    :raises OSError: the directory cannot be opened, or the link cannot be created
    """
    path = str(directory / SOCKET)
    if len(os.fsencode(path)) <= _MAX_BYTES:
        yield path
    elif _DESCRIPTORS.is_dir():
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        try:
            yield f"{_DESCRIPTORS}/{descriptor}/{SOCKET}"
        finally:
            os.close(descriptor)
    else:
        # $TMPDIR can itself be too long.
        with tempfile.TemporaryDirectory(prefix="wraft-", dir="/tmp") as folder:
            link = Path(folder, "data")
            link.symlink_to(directory.absolute())
            yield str(link / SOCKET)
