"""Kills and suspends the process that draws a page, in any browser on Linux."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

from tools.harness.processes import descendants

if TYPE_CHECKING:
    from playwright.sync_api import Page

WORK = """async () => {
    const { port1, port2 } = new MessageChannel();
    let sum = 0;
    for (let part = 0; part < 10; part++) {
        for (let number = 0; number < 1e7; number++) sum = (sum + number) % 7;
        await new Promise((turn) => { port1.onmessage = turn; port2.postMessage(0); });
    }
    return sum;
}"""
"""Some tenths of a second of processor time, however busy the machine is. It is done in parts, or
the member in the page would be silent for long enough to cause an election."""
ROUNDS = 3
TICKS = os.sysconf("SC_CLK_TCK")
RENDERERS = (b"--type=renderer", b"-contentproc")
"""Arguments of processes that draw pages, in Chromium and in Firefox."""


def renderer(page: Page) -> int:
    """Find the process that draws a page: the one that is busy while the page is busy.

    Another process may be busy by chance, so the same one must be found several times.
    """
    found: list[int | None] = [None]
    while len(found) < ROUNDS or len(set(found[-ROUNDS:])) > 1 or found[-1] is None:
        found.append(_busiest(page))
    return found[-1]


def _busiest(page: Page) -> int | None:
    """Return the process that is by far the busiest while the page is busy."""
    before = _processor_seconds()
    page.evaluate(WORK)
    after = _processor_seconds()
    work = {pid: after[pid] - before.get(pid, 0) for pid in after}
    first, second, *_ = sorted(work, key=work.__getitem__, reverse=True)
    return first if work[first] >= 0.1 and work[first] > 2 * work[second] else None


def _processor_seconds() -> dict[int, float]:
    """Return the processor time of each process that draws pages."""
    seconds = {}
    for process in descendants():
        folder = Path(f"/proc/{process}")
        with suppress(OSError):
            command = (folder / "cmdline").read_bytes()
            if any(mark in command for mark in RENDERERS):
                words = (folder / "stat").read_text().rpartition(")")[2].split()
                seconds[process] = (int(words[11]) + int(words[12])) / TICKS
    return seconds


def kill(page: Page) -> None:
    """Kill the process that draws a page, without notice to the page, and close its tab."""
    os.kill(renderer(page), signal.SIGKILL)
    page.close()


@contextmanager
def frozen(page: Page) -> Iterator[None]:
    """Suspend the process that draws a page during the block, which must not use the page."""
    process = renderer(page)
    os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(process, signal.SIGCONT)
