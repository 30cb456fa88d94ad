"""The server of the control socket, in the process of a running member."""

from __future__ import annotations

import asyncio
import logging
import os
import socket
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Final, Protocol

import msgspec

from wraft.node.control.address import socket_address
from wraft.node.control.local_link import LocalLink
from wraft.node.control.requests import Failed, Request, Response, Serve
from wraft.node.data_directory import SOCKET
from wraft.node.errors import DataDirectoryRefused, ExitCode

MAX_REQUEST_BYTES: Final = 16 * 1024 * 1024

_log = logging.getLogger("wraft.node")
_decode: Callable[[bytes], Request | Serve] = msgspec.json.Decoder(Request | Serve).decode
_encode = msgspec.json.Encoder().encode


class Served(Protocol):
    """A client, in the part of the member that serves it."""

    def on_message(self, message: bytes, /) -> None:
        """The client has sent a message."""

    def on_closed(self) -> None:
        """The client is gone."""


class ControlServer:
    """Responds to requests. Connections are served concurrently, each one in order.

    :param directory: the data directory, which this process has locked
    :param handle: carries out a request. Must not raise
    :param serve: serves a client
    """

    def __init__(
        self,
        directory: Path,
        handle: Callable[[Request], Awaitable[Response]],
        serve: Callable[[LocalLink], Served],
    ) -> None:
        self._directory = directory
        self._handle = handle
        self._serve_client = serve
        self._server: asyncio.Server | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._idle: set[asyncio.StreamWriter] = set()

    async def start(self) -> None:
        """Create the socket and accept connections.

        :raises DataDirectoryRefused: the socket cannot be created in the data directory
        """
        listener = socket.socket(socket.AF_UNIX)
        try:
            with socket_address(self._directory) as address:
                # The data directory is locked, so an existing socket belongs to a dead process.
                (self._directory / SOCKET).unlink(missing_ok=True)
                mask = os.umask(0o177)
                try:
                    listener.bind(address)
                finally:
                    os.umask(mask)
            self._server = await asyncio.start_unix_server(
                self._accept, sock=listener, limit=MAX_REQUEST_BYTES
            )
        except OSError as error:
            listener.close()
            raise DataDirectoryRefused(
                f"the control socket cannot be created in {self._directory}: "
                f"{error.strerror or error}"
            ) from error

    def stop_listening(self) -> None:
        """Accept no more requests. Those being handled continue. Can be called again."""
        if self._server is not None:
            self._server.close()
            self._server = None
            with suppress(OSError):
                (self._directory / SOCKET).unlink(missing_ok=True)
            for writer in self._idle:
                writer.close()

    async def close(self, grace: float) -> None:
        """Wait up to `grace` seconds for requests that are being handled, and cancel the rest."""
        self.stop_listening()
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=grace)
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        if task is not None:
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)
        try:
            await self._serve(reader, writer)
        except (OSError, asyncio.CancelledError):
            pass  # the client disconnected, or the member stops
        finally:
            writer.close()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while self._server is not None:
            self._idle.add(writer)
            try:
                line = await reader.readuntil()
            except asyncio.IncompleteReadError:
                return
            except asyncio.LimitOverrunError:
                failed = Failed(ExitCode.FAILED, "TooLarge", "the request is too large")
                writer.write(_encode(failed) + b"\n")
                await writer.drain()
                return
            finally:
                self._idle.discard(writer)
            request = _read(line)
            if isinstance(request, Serve):
                link = LocalLink(reader, writer)
                served = self._serve_client(link)
                self._idle.add(writer)
                try:
                    await link.receive(served.on_message)
                finally:
                    self._idle.discard(writer)
                    served.on_closed()
                return
            writer.write(await self._respond(request) + b"\n")
            await writer.drain()

    async def respond(self, line: bytes) -> bytes:
        """Carry out a request that arrived in another way, from another machine."""
        request = _read(line)
        if isinstance(request, Serve):
            request = Failed(ExitCode.FAILED, "UnknownRequest", "this is a client already")
        return await self._respond(request)

    async def _respond(self, request: Request | Failed) -> bytes:
        return _encode(request if isinstance(request, Failed) else await self._handle(request))


def _read(line: bytes) -> Request | Serve | Failed:
    try:
        return _decode(line)
    except (msgspec.MsgspecError, UnicodeError, RecursionError) as error:
        return Failed(
            ExitCode.FAILED,
            "UnknownRequest",
            f"the member does not know this request, perhaps it has another version: {error}",
        )
