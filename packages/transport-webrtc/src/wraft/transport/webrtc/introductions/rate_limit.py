"""Limits how much a member can send to others through this one."""

_RATE = 50.0
"""KiB a second. As an introducer does by default, a smaller frame counts as one KiB."""
_BURST = 1000.0
"""KiB that can be saved up: enough for a newcomer that connects to a hundred members."""


class RateLimit:
    """What one member may still send. Times are seconds of any clock."""

    def __init__(self, now: float) -> None:
        self._left = _BURST
        self._filled_at = now

    def allows(self, now: float, size: int) -> bool:
        """Count a frame of `size` bytes, unless it is too much."""
        self._left = min(_BURST, self._left + (now - self._filled_at) * _RATE)
        self._filled_at = now
        cost = max(1.0, size / 1024)
        if self._left < cost:
            return False
        self._left -= cost
        return True
