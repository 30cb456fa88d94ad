"""The children in which `wraft run` works on a large state."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest

from tests.waiting import eventually
from wraft.node._process.forking import ForkRunner

pytestmark = [
    pytest.mark.real_clock,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux forks"),
]


def start(work: Callable[[], bytes], timeout: float = 60) -> asyncio.Future[bytes]:
    result: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
    ForkRunner(timeout).start(work, result.set_result)
    return result


def hang() -> bytes:
    signal.pause()
    return b"woken"


def die() -> bytes:
    os.kill(os.getpid(), signal.SIGKILL)
    return b"alive"


async def test_a_child_sees_the_memory_as_it_was_at_its_start() -> None:
    data = bytearray(3_000_000)
    result = start(lambda: bytes(data))
    data[-1] = 1
    assert await result == bytes(3_000_000)


@pytest.mark.parametrize("work", [die, hang, lambda: bytes(-1)], ids=["dies", "hangs", "raises"])
async def test_a_child_that_fails_has_no_result(work: Callable[[], bytes]) -> None:
    assert await start(work, timeout=0.1) == b""


async def test_a_refused_fork_has_no_result(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse() -> int:
        raise OSError("out of memory")

    monkeypatch.setattr(os, "fork", refuse)
    assert await start(lambda: b"result") == b""


async def test_a_child_keeps_no_connection_open_and_can_be_cancelled() -> None:
    ours, theirs = socket.socketpair()
    results: list[bytes] = []
    with ours:
        with theirs:
            cancel = ForkRunner().start(hang, results.append)
        ours.settimeout(30)
        assert ours.recv(1) == b""
    cancel()
    assert await start(lambda: b"next") == b"next"
    assert results == []


_PARENT = """
import asyncio, os, signal, sys
from wraft.node._process.forking import ForkRunner

def work():
    os.symlink(str(os.getpid()), sys.argv[1])
    os.kill(os.getppid(), signal.SIGKILL)
    signal.pause()

async def main():
    ForkRunner().start(work, print)
    await asyncio.sleep(60)

asyncio.run(main())
"""


_PARENT_OF_A_STOPPED_CHILD = """
import asyncio, os, signal, sys
from wraft.node._process.forking import ForkRunner

def stop():
    os.symlink(str(os.getpid()), sys.argv[1])
    os.kill(os.getpid(), signal.SIGSTOP)

async def main():
    os.register_at_fork(after_in_child=stop)  # It still has all files, and no death signal.
    ForkRunner().start(bytes, print)
    os.waitid(os.P_ALL, 0, os.WSTOPPED | os.WNOWAIT)
    os.kill(os.getpid(), signal.SIGKILL)

asyncio.run(main())
"""


@pytest.mark.slow
@pytest.mark.parametrize("code", [_PARENT, _PARENT_OF_A_STOPPED_CHILD], ids=["running", "stopped"])
async def test_a_child_dies_with_its_parent(tmp_path: Path, code: str) -> None:
    command = [sys.executable, "-c", code, str(tmp_path / "pid")]
    parent = await asyncio.to_thread(subprocess.run, command, check=False, start_new_session=True)
    assert parent.returncode == -signal.SIGKILL
    status = Path("/proc", (tmp_path / "pid").readlink(), "status")

    def is_dead() -> bool:
        with suppress(OSError):
            return "zombie" in status.read_text()
        return True

    assert await eventually(is_dead)
