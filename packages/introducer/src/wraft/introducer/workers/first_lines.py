"""Looks at the first line of an HTTP request without reading it: another process will read it."""

import asyncio
import socket
from collections.abc import Callable
from typing import Final

from wraft.introducer.network.timeouts import Timeouts

_LONGEST: Final = 8192
"""Bytes of a request line. `websockets` accepts as many."""
_FIRST_PAUSE: Final = 0.01
_LONGEST_PAUSE: Final = 1.0


class _Visitor:
    """A connection whose first line has not arrived."""

    __slots__ = ("connection", "pause", "timeouts", "timer")

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.pause = _FIRST_PAUSE
        self.timer: asyncio.TimerHandle | None = None
        self.timeouts: Timeouts[_Visitor] | None = None


class FirstLines:
    """Waits for the first lines of many connections. None of them delays another one.

    :param seconds: after this time without a line, a connection is closed
    :param on_line: takes the connection and its line, which is still unread
    :param most: connections that can wait. With more, the one that waits longest is closed
    """

    def __init__(
        self, seconds: float, on_line: Callable[[socket.socket, bytes], object], *, most: int
    ) -> None:
        self._on_line = on_line
        self._most = most
        self._loop = asyncio.get_running_loop()
        self._visitors = Timeouts(seconds, self._close)
        self._all: set[_Visitor] = set()

    def add(self, connection: socket.socket) -> None:
        """Wait for the first line of a connection."""
        connection.setblocking(False)
        visitor = _Visitor(connection)
        self._all.add(visitor)
        self._visitors.start(visitor)
        if len(self._all) > self._most and (oldest := self._visitors.stop_oldest()) is not None:
            self._close(oldest)
        self._look(visitor)

    def close(self) -> None:
        """Close all connections that wait."""
        for visitor in tuple(self._all):
            self._close(visitor)
        self._visitors.cancel()

    def _look(self, visitor: _Visitor) -> None:
        try:
            data = visitor.connection.recv(_LONGEST, socket.MSG_PEEK)
        except BlockingIOError:
            self._loop.add_reader(visitor.connection, self._look, visitor)
            return
        except OSError:
            data = b""
        line, end, _ = data.partition(b"\r\n")
        if end or len(data) == _LONGEST:
            self._forget(visitor)
            self._on_line(visitor.connection, line)
        elif data:
            # The system reports a socket as readable again and again, because nobody reads it.
            self._loop.remove_reader(visitor.connection)
            visitor.timer = self._loop.call_later(visitor.pause, self._look, visitor)
            visitor.pause = min(2 * visitor.pause, _LONGEST_PAUSE)
        else:
            self._close(visitor)

    def _close(self, visitor: _Visitor) -> None:
        self._forget(visitor)
        visitor.connection.close()

    def _forget(self, visitor: _Visitor) -> None:
        self._all.discard(visitor)
        self._loop.remove_reader(visitor.connection)
        if visitor.timeouts is not None:
            visitor.timeouts.stop(visitor)
        if visitor.timer is not None:
            visitor.timer.cancel()
