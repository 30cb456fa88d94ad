"""Lets a member send heartbeats during work that grows with its State; see `_consensus.busy`."""

import gc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

_VALUES_PER_REPORT: Final = 10_000
_BYTES_PER_VALUE: Final = 100


class ProgressMeter:
    """Calls `on_progress` every few milliseconds of work, and so never for a small State."""

    __slots__ = ("_count", "_on_progress", "is_long")

    def __init__(self, on_progress: Callable[[], None] = lambda: None) -> None:
        self.is_long = False
        """Whether `on_progress` has been called."""
        self._on_progress = on_progress
        self._count = 0

    def add(self, values: int = 1) -> None:
        """Count the work on this many values."""
        self._count += values
        if self._count >= _VALUES_PER_REPORT:
            self._count = 0
            self.is_long = True
            self._on_progress()

    def add_bytes(self, data: bytes | memoryview) -> None:
        """Count one pass of C code over this data."""
        self.add(len(data) // _BYTES_PER_VALUE)


@contextmanager
def long_step(on_progress: Callable[[], None]) -> Iterator[ProgressMeter]:
    """Pause the garbage collector, which would traverse a large State again and again."""
    meter = ProgressMeter(on_progress)
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield meter
    finally:
        if was_enabled:
            gc.enable()
        if meter.is_long:
            on_progress()
