"""The clock of a simulated member: it can run too fast or too slow, and can jump forwards."""

from wraft.core.types import NodeId
from wraft.testing.simulation.random_events import RandomEvents
from wraft.testing.simulation.schedule import Schedule


class MemberClock:
    """One member's clock. It never goes back.

    :param drift: the clock runs too fast or too slow by this fraction
    """

    __slots__ = ("_offset", "_rate", "_schedule")

    def __init__(
        self, name: NodeId, schedule: Schedule, events: RandomEvents, *, drift: float
    ) -> None:
        self._schedule = schedule
        self._offset = 0.0
        self._rate = 1.0
        event = f"clock.{name}"
        if drift and events.occurs(event):
            self._rate += events.rng(event).choice((-drift, drift))

    def now(self) -> float:
        """Return the time that this clock shows."""
        return self._schedule.now * self._rate + self._offset

    def when(self, time: float) -> float:
        """Return the virtual time at which this clock shows ``time``."""
        return (time - self._offset) / self._rate

    def jump(self, seconds: float) -> None:
        """Put the clock forwards."""
        self._offset += seconds
