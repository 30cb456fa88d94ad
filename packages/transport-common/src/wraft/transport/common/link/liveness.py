"""Decides when a silent peer is dead.

The channels of a killed browser window stay open for many seconds, so silence has to decide. But a
hidden or suspended page receives nothing either. So a member that was suspended itself gives its
peers a full round to answer before it judges them.
"""

import enum


class Verdict(enum.Enum):
    """What to do at the end of a round."""

    ALIVE = enum.auto()
    PING = enum.auto()
    """Nothing was received in this round: send a ping."""
    DEAD = enum.auto()


class Liveness:
    """Counts the rounds in which nothing was received from the peer.

    Set `received` for each frame. It is a plain attribute because reading a clock for each message
    would cost more than the rest of its handling.
    """

    __slots__ = (
        "_dead_after",
        "_interval",
        "_last",
        "_silent_rounds",
        "_since",
        "_was_late",
        "received",
    )

    def __init__(self, now: float, *, interval: float, dead_after: float) -> None:
        self.received = True
        self._interval = interval
        self._dead_after = dead_after
        self._last = now
        self._since = now
        self._silent_rounds = 0
        self._was_late = False

    def end_round(self, now: float) -> Verdict:
        """Judge the time since the last call. Call it every `interval` seconds.

        A peer is dead after two pings and `dead_after` seconds without an answer. A call that is
        much too late means that this process was suspended, and the count starts again. But if the
        call before was late too, the round counts: the timers of this process are just slow.
        """
        late = now - self._last > 2.5 * self._interval
        resumed = late and not self._was_late
        self._was_late = late
        self._last = now
        if self.received:
            self.received = False
            self._silent_rounds = 0
            self._since = now
            return Verdict.ALIVE
        if resumed:
            self._silent_rounds = 0
            self._since = now
        if self._silent_rounds >= 2 and now - self._since >= self._dead_after:
            return Verdict.DEAD
        self._silent_rounds += 1
        return Verdict.PING
