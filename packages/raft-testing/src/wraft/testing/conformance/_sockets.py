"""Finds the sockets of the transports under test, to disturb them as a real network would."""

import asyncio
import gc
import socket
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from typing import Any

_MAX_READ = 3
"""Bytes. This splits any prefix that is long enough for the length of a payload."""

_MAX_HOLD = 5.0
"""Seconds. A correct `stop` may wait for its connections to close."""

_owner: ContextVar[object] = ContextVar("owner", default=None)
"""The transport that started the current task or callback."""

_frozen: list[object] = []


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


@contextmanager
def held_open(sockets: Iterable[socket.socket]) -> Iterator[None]:
    """Hide from the other end that a connection is closed, as if a machine had lost power."""
    with ExitStack() as duplicates:
        for held in sockets:
            with suppress(OSError):
                duplicates.enter_context(socket.fromfd(held.fileno(), held.family, held.type))
        timer = asyncio.get_running_loop().call_later(_MAX_HOLD, duplicates.close)
        duplicates.callback(timer.cancel)
        yield


@contextmanager
def owned_by(transport: object) -> Iterator[None]:
    """Attribute to a transport the tasks and callbacks that begin here, and their descendants."""
    token = _owner.set(transport)
    try:
        yield
    finally:
        _owner.reset(token)


@contextmanager
def frozen(transport: object, sockets: Iterable[socket.socket]) -> Iterator[None]:
    """Keep one transport from reading or accepting on these sockets, as if it were suspended."""
    for candidate in sockets:
        if type(candidate) is socket.socket and not candidate.getblocking():
            candidate.__class__ = _Freezable
    _frozen.append(transport)
    try:
        yield
    finally:
        _frozen.pop()


def shorten_reads(connection: socket.socket) -> None:
    """Let each read return only a few bytes. Encrypted sockets are left alone."""
    if type(connection) is socket.socket:
        connection.__class__ = _ShortReads


class _Freezable(socket.socket):
    __slots__ = ()

    def accept(self) -> tuple[socket.socket, Any]:
        _raise_if_frozen()
        return super().accept()

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        _raise_if_frozen()
        return super().recv(size, flags)

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        _raise_if_frozen()
        return super().recv_into(buffer, nbytes, flags)

    def recvfrom(self, size: int, flags: int = 0, /) -> tuple[bytes, Any]:
        _raise_if_frozen()
        return super().recvfrom(size, flags)


def _raise_if_frozen() -> None:
    if any(transport is _owner.get() for transport in _frozen):
        raise BlockingIOError


class _ShortReads(socket.socket):
    __slots__ = ()

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        return super().recv(size if flags else min(size, _MAX_READ), flags)

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        size = nbytes or memoryview(buffer).nbytes
        return super().recv_into(buffer, size if flags else min(size, _MAX_READ), flags)
