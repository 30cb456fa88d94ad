"""Limits how often a fault is reported, so that nobody can flood the user or the log."""

_INTERVAL = 60.0
"""Seconds between two reports about one sender."""
_MAX_SENDERS = 16
"""How many senders are reported in this time. An introducer can invent any number of them."""


class ReportLimiter:
    """Decides which faults to report."""

    def __init__(self) -> None:
        self._reported: dict[str, float] = {}

    def allows(self, now: float, sender: str) -> bool:
        """Whether to report a fault of this sender now."""
        self._reported = {
            peer: when for peer, when in self._reported.items() if now - when < _INTERVAL
        }
        if sender in self._reported or len(self._reported) >= _MAX_SENDERS:
            return False
        self._reported[sender] = now
        return True
