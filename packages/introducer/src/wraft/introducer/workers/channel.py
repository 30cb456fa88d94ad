"""What the parent and a worker send to each other, over a pair of Unix sockets.

The parent sends one byte at a time. `CONNECTION` comes with a file descriptor. The worker sends
lines with a `Report` as JSON.
"""

from typing import Final

from msgspec import Struct

from wraft.introducer.monitoring.metrics import Counts, Metrics

CONNECTION: Final = b"c"
"""Serve this connection."""
STOP: Final = b"s"
"""Stop, as after a signal: see `Shutdown.request`."""


class Report(Struct, frozen=True):
    """What a worker has counted."""

    counts: Counts
    metrics: Metrics
