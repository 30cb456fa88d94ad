"""Runs work in a forked child, as Redis does for its snapshots. See `Environment.background`.

Only `wraft run` may use this. In another program, a child could inherit threads' locks and fork
handlers that we know nothing about.
"""

import asyncio
import ctypes
import gc
import logging
import os
import signal
import socket
import threading
import warnings
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final, NoReturn

_log = logging.getLogger("wraft.node")

_PR_SET_PDEATHSIG: Final = 1
_SIZE_BYTES: Final = 8


class ForkRunner:
    """A `BackgroundRunner` for Linux.

    :param timeout: seconds until a child is killed. It could wait forever for a lock that another
        thread held during the fork
    """

    min_bytes = 2 * 2**20
    """A smaller snapshot takes about as long as the fork."""

    def __init__(self, timeout: float = 120.0) -> None:
        self._timeout = timeout
        self._prctl = ctypes.CDLL(None).prctl

    def start(self, work: Callable[[], bytes], done: Callable[[bytes], None]) -> Callable[[], None]:
        """See `BackgroundRunner.start`. Call it in the event loop."""
        # The child keeps signals blocked, because its handlers would wake the parent's event loop.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            return _Child(*self._fork(work), done, self._timeout).cancel
        except (OSError, RuntimeError) as error:
            _log.warning("cannot start a background process, so clients must wait: %s", error)
            return asyncio.get_running_loop().call_soon(done, b"").cancel
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def _fork(self, work: Callable[[], bytes]) -> tuple[int, socket.socket]:
        parent = os.getpid()
        ours, theirs = socket.socketpair()
        with theirs, warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # About threads: see `timeout`.
            was_collecting = gc.isenabled()
            gc.disable()  # In the child, it would run the parent's finalizers.
            try:
                if (pid := os.fork()) == 0:
                    self._run(work, theirs, parent)
                # A child that is stopped before it has closed its files would outlive this process
                # and keep its locks and ports. The kernel continues a process group that has become
                # orphaned, and the child then finds that its parent is gone.
                with suppress(OSError):
                    os.setpgid(pid, pid)
            except BaseException:
                ours.close()
                raise
            finally:
                if was_collecting:
                    gc.enable()
        return pid, ours

    def _run(self, work: Callable[[], bytes], output: socket.socket, parent: int) -> NoReturn:
        try:
            has_failed = self._prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
            _close_all_but(output.fileno())
            if not has_failed and os.getppid() == parent:
                logging.disable()
                with suppress(OSError):  # If memory runs out, the kernel should kill the child.
                    Path("/proc/self/oom_score_adj").write_bytes(b"1000")
                result = work()
                output.setblocking(True)
                output.sendall(len(result).to_bytes(_SIZE_BYTES))
                output.sendall(result)
        finally:
            os._exit(0)  # Without cleanup, which would close the parent's journal.


def _close_all_but(kept: int) -> None:
    """Give up the parent's connections, ports and locks.

    Each number now refers to /dev/null, so that an object that still has one can reach no new file.
    """
    null = os.open(os.devnull, os.O_RDWR)
    for path in list(Path("/proc/self/fd").iterdir()):
        if (number := int(path.name)) not in (kept, null):
            os.dup2(null, number)


class _Child:
    """Receives a child's result in a thread, and reaps the child."""

    def __init__(
        self, pid: int, channel: socket.socket, done: Callable[[bytes], None], timeout: float
    ) -> None:
        self._pid = pid
        self._channel = channel
        self._done: Callable[[bytes], None] | None = done
        self._is_reaped = False
        self._loop = asyncio.get_running_loop()
        try:
            threading.Thread(target=self._receive, name="wraft-background", daemon=True).start()
        except RuntimeError:
            self._kill()
            channel.close()
            os.waitpid(pid, 0)
            raise
        self._timer = self._loop.call_later(timeout, self._kill)

    def cancel(self) -> None:
        self._done = None
        self._kill()

    def _kill(self) -> None:
        if not self._is_reaped:  # Otherwise the id may be another process's.
            with suppress(ProcessLookupError):
                os.kill(self._pid, signal.SIGKILL)

    def _receive(self) -> None:
        result = b""
        with suppress(OSError, MemoryError), self._channel as channel:
            channel.setblocking(True)
            size = int.from_bytes(channel.recv(_SIZE_BYTES, socket.MSG_WAITALL))
            # A single call, which copies the data once and does not hold the GIL.
            if len(data := channel.recv(size, socket.MSG_WAITALL)) == size:
                result = data
        with suppress(ChildProcessError):
            os.waitid(os.P_PID, self._pid, os.WEXITED | os.WNOWAIT)
        with suppress(RuntimeError):  # The event loop has closed.
            self._loop.call_soon_threadsafe(self._finish, result)

    def _finish(self, result: bytes) -> None:
        self._timer.cancel()
        self._is_reaped = True
        with suppress(ChildProcessError):
            os.waitpid(self._pid, 0)
        done, self._done = self._done, None
        if done is not None:
            done(result)
