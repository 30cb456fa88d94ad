"""The servers that are compared, each in its own process."""

import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Final

from msgspec import Struct

from benchmarks import npm
from benchmarks.introducer.clients import Dialect
from benchmarks.introducer.dialects import BareRelay, Introducer, PeerJS
from benchmarks.introducer.report import OURS
from benchmarks.servers.system import free_addresses
from tools.harness.processes import kill_tree
from tools.harness.repository import ROOT

_PEERJS: Final = ROOT / "build/peerjs"
_START_SECONDS: Final = 60.0


class Server(Struct, frozen=True):
    """A kind of server.

    :param command: returns the command that listens on a port, for so many connections
    """

    name: str
    dialect: Dialect
    command: Callable[[int, int], list[str]]


def _introducer(port: int, connections: int) -> list[str]:
    return [sys.executable, "-m", "benchmarks.introducer.unthrottled", str(port), str(connections)]


def _bare_relay(port: int, _connections: int) -> list[str]:
    return [sys.executable, "-m", "benchmarks.introducer.bare_relay", str(port)]


def _peerjs(port: int, connections: int) -> list[str]:
    timeout = ["--alive_timeout", "3600000"]  # its clients would send heartbeats
    limit = ["--concurrent_limit", str(connections)]
    program = str(_PEERJS / "node_modules/.bin/peerjs")
    return [program, "--host", "127.0.0.1", "--port", str(port), *limit, *timeout]


SERVERS: Final = (
    Server(OURS, Introducer(), _introducer),
    Server("bare relay", BareRelay(), _bare_relay),
    Server("PeerJS", PeerJS(), _peerjs),
)


def install_peerjs() -> None:
    """Install the PeerJS server with npm, in the versions of its lock file."""
    npm.install(Path(__file__).parent / "peerjs", _PEERJS)


class Process:
    """A running server, on Linux."""

    def __init__(self, number: int, port: int) -> None:
        self.port = port
        self._files = Path(f"/proc/{number}")

    def memory(self) -> int:
        """Return the bytes of memory that the process uses now: its resident set."""
        pages = int((self._files / "statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")

    def processor_time(self) -> float:
        """Return the seconds of processor time that it has used."""
        fields = (self._files / "stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@contextmanager
def running(server: Server, connections: int) -> Iterator[Process]:
    """Start a server, and kill it at the end.

    :raises RuntimeError: it ended, or does not listen
    """
    port = int(free_addresses(1)[0].rpartition(":")[2])
    process = subprocess.Popen(  # noqa: S603  the commands above
        server.command(port, connections),
        cwd=ROOT,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,  # ours writes two lines for each connection
        start_new_session=True,
    )
    try:
        _wait_until_listening(process, port)
        yield Process(process.pid, port)
    finally:
        kill_tree(process)


def _wait_until_listening(process: subprocess.Popen[bytes], port: int) -> None:
    end = time.monotonic() + _START_SECONDS
    while time.monotonic() < end and process.poll() is None:
        with closing(socket.socket()) as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.05)
    raise RuntimeError(f"{process.args!r} does not listen")
