"""Shares a member's time between its writes and the work that readers cause."""

from typing import Final

_MAX_CREDIT: Final = 0.05
"""Seconds of idle time that count towards later pauses, so that short bursts are not delayed."""
_MAX_PAUSE: Final = 10.0
"""Seconds. A process that was suspended while it worked must not pause for even longer."""


class Pace:
    """Limits work to a fraction of the time."""

    def __init__(self, share: float) -> None:
        self.ready_at = 0.0
        """When the work may continue, on the caller's clock."""
        self._share = share

    def charge(self, started: float, seconds: float) -> None:
        """Note that work has taken this long."""
        paid_at = max(self.ready_at, started - _MAX_CREDIT) + seconds / self._share
        self.ready_at = min(paid_at, started + seconds + _MAX_PAUSE)
