"""Ports for programs that must know each other's addresses before they start."""

import os
import socket
import tempfile
from pathlib import Path
from random import SystemRandom

from filelock import FileLock

_PORTS = range(15_000, 32_000)
"""Outside the ephemeral range, so the system never assigns them."""


def free_ports(count: int, host: str = "127.0.0.1") -> list[int]:
    """Return consecutive ports that are free, and that no other caller gets for a long time.

    A port looks free before its program has started, and while that restarts. So all processes of
    this user take their ports in turn from one counter.
    """
    user = os.getuid() if os.name == "posix" else ""  # On Windows, the folder is private.
    counter = Path(tempfile.gettempdir(), f"wraft-ports-{user}")
    counter.touch(0o600)
    with FileLock(f"{counter}.lock"), counter.open("r+") as file:
        first = int(file.read() or SystemRandom().choice(_PORTS))
        for _ in range(len(_PORTS) // count):
            if first + count > _PORTS.stop:
                first = _PORTS.start
            ports = list(range(first, first + count))
            first += count
            if not any(_is_used(host, port) for port in ports):
                file.seek(0)
                file.write(str(first))
                return ports
    raise OSError("there are not enough free ports")


def free_tens() -> int:
    """Return a number that makes a free port with any digit after it."""
    return free_ports(19)[9] // 10


def _is_used(host: str, port: int) -> bool:
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
        return probe.connect_ex((host, port)) == 0
