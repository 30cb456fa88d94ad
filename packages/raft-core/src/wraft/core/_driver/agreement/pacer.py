"""Limits how often digests are computed, because each takes time in proportion to the state."""

from typing import Final

from wraft.core._consensus.state import RaftState

BYTES_PER_SECOND: Final = 50_000
"""Large states are compared rarely: a 30 MB state every ten minutes."""
TIME_FRACTION: Final = 0.005
"""The maximum fraction of its time that a member spends on one kind of digests."""
_AWAITED_FRACTION: Final = 0.1
"""The same, while reads or snapshots wait for them."""
_MAX_SHORT_PAUSE: Final = 3.0
"""Seconds. A read must not time out because one digest was slow."""


class Pacer:
    """Paces one kind of digests: those of rounds, or those that a leader marks when it is idle.

    :param last: when the previous digest counts as having ended
    :param first_pause: the seconds from which the pause for slow digests doubles
    """

    def __init__(self, raft: RaftState, *, last: float, first_pause: float) -> None:
        self.last = last
        self.size = 0
        """The bytes that the latest digest has hashed."""
        self._raft = raft
        self._first_pause = first_pause
        self._pause_for_time = 0.0
        self.short_pause = 0.0
        """Like `pause`, for a digest that a member is waiting for."""

    def on_digest(self, size: int, seconds: float, now: float) -> None:
        """Note a digest that has just ended."""
        self.size, self.last = size, now
        self.short_pause = min(seconds / _AWAITED_FRACTION, _MAX_SHORT_PAUSE)
        # At most double it, because a single slow digest may only have been interrupted.
        limit = 2 * max(self._pause_for_time, self._first_pause)
        self._pause_for_time = min(seconds / TIME_FRACTION, limit)

    @property
    def pause(self) -> float:
        """The minimum seconds from `last` to the next digest."""
        stored = 0 if self._raft.snapshot is None else len(self._raft.snapshot.data)
        return max(max(self.size, stored) / BYTES_PER_SECOND, self._pause_for_time)
