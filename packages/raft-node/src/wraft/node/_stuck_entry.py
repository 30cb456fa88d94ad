"""Identifies the entry that a member is stuck on, even if its process has hung or crashed.

Such a process cannot answer requests, so the file `applying` in the data directory holds the index
of the entry being applied, or 0, and a counter that grows between its commands, which can be many.
The file is memory-mapped: updating it needs no system call, other processes see the update
immediately, and it survives a crash of the process.
"""

import logging
import mmap
import shlex
import struct
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

from wraft.node._data_directory import APPLYING
from wraft.node._errors import ExitCode, RequestFailed

STUCK_AFTER: Final = 1.0
"""Seconds in one command after which its entry counts as stuck. It is only reported."""

_PROGRESS: Final = struct.Struct("QQ")

_log = logging.getLogger("wraft.node")


def skip_advice(index: int, directory: str | Path = "DIRECTORY") -> str:
    """Return advice for an entry that a member cannot apply."""
    return (
        f"Start this member with a program that can apply entry {index}. If there is none, stop "
        f"all members and run `wraft force-new-cluster --skip {index} "
        f"--data {shlex.quote(str(directory))}`."
    )


class StuckEntry(RequestFailed):
    """The member hung or crashed while applying an entry."""

    def __init__(self, index: int, directory: Path) -> None:
        self.problem = (
            f"Entry {index} is not applied: the process hangs in State.apply, or exited there."
        )
        self.advice = (
            "A command that is only slow looks the same, so check again before you do the "
            f"following. {skip_advice(index, directory)}"
        )
        super().__init__(ExitCode.NOT_RUNNING, "StuckEntry", f"{self.problem} {self.advice}")


def call_between_entries[T](directory: Path, request: Callable[[], T]) -> T:
    """Make a read-only request when this directory's member is not applying an entry.

    The member may begin another long entry before it sees the request. The request is then
    repeated, but only once, so that a member that is always overloaded is reported as such.

    :raises StuckEntry: the member does not finish its entry
    :raises RequestFailed: the request failed
    """
    progress = _wait_for_pause(directory)
    try:
        return request()
    except RequestFailed as error:
        if error.error != "NoAnswer" or _read(directory) == progress:
            raise
    _wait_for_pause(directory)
    return request()


def _wait_for_pause(directory: Path) -> tuple[int, int]:
    progress = _read(directory)
    end = time.monotonic() + STUCK_AFTER
    while progress[0] and time.monotonic() < end:
        time.sleep(0.02)
        before, progress = progress, _read(directory)
        if progress != before:
            end = time.monotonic() + STUCK_AFTER
    if progress[0]:
        raise StuckEntry(progress[0], directory)
    return progress


def _read(directory: Path) -> tuple[int, int]:
    try:
        return _PROGRESS.unpack((directory / APPLYING).read_bytes())
    except OSError, struct.error:
        return 0, 0


@contextmanager
def watch_applying(directory: Path, *, logs: bool = True) -> Iterator[memoryview | None]:
    """Yield the `applying` argument for a `Node`, and log each entry that the node gets stuck on.

    :param directory: a data directory that this process has locked
    :param logs: False if commands may wait in a debugger
    """
    if logs and (index := _read(directory)[0]):
        _report(index, directory, "the previous process exited while applying entry %d: retrying")
    with ExitStack() as stack:
        try:
            with (directory / APPLYING).open("w+b", buffering=0) as file:
                file.write(_PROGRESS.pack(0, 0))
                memory = stack.enter_context(mmap.mmap(file.fileno(), _PROGRESS.size))
        except OSError as error:  # A member on a full disk can still be read.
            _log.warning("%s cannot be written: %s", directory / APPLYING, error.strerror)
            applying = None
        else:
            applying = stack.enter_context(memoryview(memory).cast("Q"))
        if applying is not None and logs:
            stop = threading.Event()
            arguments = (applying, directory, stop)
            thread = threading.Thread(target=_watch, args=arguments, name=APPLYING, daemon=True)
            thread.start()
            stack.callback(thread.join)
            stack.callback(stop.set)
        yield applying


def _watch(applying: memoryview, directory: Path, stop: threading.Event) -> None:
    before = (0, 0)
    reported = 0
    while not stop.wait(2 * STUCK_AFTER):
        index, count = applying
        if (index, count) == before and index > reported:
            reported = index
            _report(
                index, directory, "State.apply has not returned from entry %d for several seconds"
            )
        before = index, count


def _report(index: int, directory: Path, text: str) -> None:
    _log.error(
        "%s. If the member does not get past it: %s",
        text % index,
        skip_advice(index, directory),
        extra={"fields": {"event": "StuckEntry", "entry": index}},
    )
