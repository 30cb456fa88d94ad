"""Finds the sockets of the transports under test, to disturb them as a real network would."""

import gc
import socket
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

_MAX_READ = 3
"""Bytes. This splits any prefix that is long enough for the length of a payload."""


def open_sockets() -> set[socket.socket]:
    """Return all open sockets of this process, except those that only a C library knows."""
    found = [value for value in gc.get_objects() if issubclass(type(value), socket.socket)]
    return {candidate for candidate in found if candidate.fileno() >= 0}


def connections(sockets: Iterable[socket.socket]) -> list[socket.socket]:
    """Select the connected streams, without the unnamed pairs that wake an event loop."""
    found = []
    for candidate in sockets:
        with suppress(OSError):
            names = candidate.getpeername(), candidate.getsockname()
            if candidate.type == socket.SOCK_STREAM and any(names):
                found.append(candidate)
    return found


def cut(connection: socket.socket) -> None:
    """End a connection, as a router or a restarting broker does."""
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def shorten_reads(connection: socket.socket) -> None:
    """Let each read return only a few bytes. Encrypted sockets are left alone."""
    if type(connection) is socket.socket:
        connection.__class__ = _ShortReads


class _ShortReads(socket.socket):
    __slots__ = ()

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        return super().recv(size if flags else min(size, _MAX_READ), flags)

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        size = nbytes or memoryview(buffer).nbytes
        return super().recv_into(buffer, size if flags else min(size, _MAX_READ), flags)
