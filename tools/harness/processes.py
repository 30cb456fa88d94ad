"""Sends signals to a process and its descendants, on Linux."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any


def descendants(of: int | None = None) -> set[int]:
    """Return all processes started by process `of`, directly or not; by default by this one."""
    children: dict[int, list[int]] = {}
    for process in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            parent = process.read_text().rpartition(")")[2].split()[1]
            children.setdefault(int(parent), []).append(int(process.parent.name))
    found = [os.getpid() if of is None else of]
    for pid in found:
        found += children.get(pid, [])
    return set(found[1:])


def send_signal(processes: Iterable[int], number: signal.Signals) -> int:
    """Send a signal to each process that still runs; return how many received it."""
    received = 0
    for process in processes:
        with suppress(ProcessLookupError):
            os.kill(process, number)
            received += 1
    return received


def kill_tree(process: subprocess.Popen[Any]) -> None:
    """Kill a process, started with `start_new_session`, and its descendants.

    Wait for it to exit, and close its pipes.
    """
    with process:
        if process.poll() is None:
            send_signal({process.pid, *descendants(process.pid)}, signal.SIGKILL)
        with suppress(ProcessLookupError):  # children started in the meantime
            os.killpg(process.pid, signal.SIGKILL)
