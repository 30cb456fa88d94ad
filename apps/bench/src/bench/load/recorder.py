"""Counts the answers of a run, by phase and by interval.

    warming up ---> measuring ---> draining ---> over
                    (ends when the time is up, all iterations are answered, the run is stopped, or
                     the member halts)

Only operations that are answered in the phase "measuring" count for the results.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import StrEnum

from bench.measurement.timeline import PHASE, Counts, Timeline
from bench.plan import Plan


class Phase(StrEnum):
    """The phase of a run."""

    WARMING = "warming up"
    MEASURING = "measuring"
    DRAINING = "draining"
    OVER = "over"


class Recorder:
    """The phases and counts of a run. All times are of one clock.

    For speed the load appends latencies to `write_seconds` and `read_seconds` itself, and calls
    `update` only when `next_update` has passed.

    :param phase_changed: called with "measuring" and with "draining" when they start
    """

    def __init__(self, plan: Plan, phase_changed: Callable[[Phase], None]) -> None:
        self.phase = Phase.WARMING
        self.reason = ""
        """Why it ended: "time", "iterations", "stopped", or what interrupted it."""
        self.measured = Counts()
        self.outside = Counts()
        """Operations answered during the warm-up or after the end of the measurement."""
        self.write_seconds: list[float] = []
        """Latencies of the writes answered in this interval."""
        self.read_seconds: list[float] = []
        self.failures = Counts()
        """Operations that failed in this interval."""
        self.next_update = 0.0
        self.timeline: Timeline
        self._plan = plan
        self._phase_changed = phase_changed
        self._started = 0.0
        self._ended = 0.0

    def start(self, now: float) -> None:
        """Start the warm-up, or the measurement if there is none."""
        self.timeline = Timeline(now, self._plan.warm_up + self._plan.seconds)
        self._started = now + self._plan.warm_up
        self._ended = self._started + self._plan.seconds
        self.next_update = now
        self.update(now)

    def seconds(self, now: float) -> float:
        """Return the time measured so far."""
        if self.phase is Phase.WARMING:
            return 0.0
        return (now if self.phase is Phase.MEASURING else self._ended) - self._started

    @property
    def ended(self) -> float:
        """When the measurement ended, or is going to end."""
        return self._ended

    def update(self, now: float) -> None:
        """Start the next phase if it is time, and add a point to the timeline."""
        if now < self.next_update:
            return
        if self.phase is Phase.WARMING and now >= self._started:
            self.end_interval(now)
            self._ended += now - self._started
            self._started = now
            self._enter(now, Phase.MEASURING)
        elif self.phase is Phase.MEASURING and now >= self._ended:
            self.finish(now, "time")
        elif now > self.timeline.started:
            self.end_interval(now)
        interval = self.timeline.interval
        self.next_update += interval * (1 + (now - self.next_update) // interval)
        if self.phase is Phase.WARMING:
            self.next_update = min(self.next_update, self._started)
        elif self.phase is Phase.MEASURING:
            self.next_update = min(self.next_update, self._ended)

    def finish(self, now: float, reason: str) -> None:
        """Start the phase "draining". Do nothing if the measurement has ended before."""
        if self.phase not in {Phase.WARMING, Phase.MEASURING}:
            return
        self.end_interval(now)
        self.reason = reason
        if self.phase is Phase.WARMING:
            self._started = now
        self._ended = now
        self._enter(now, Phase.DRAINING)

    def _enter(self, now: float, phase: Phase) -> None:
        self.phase = phase
        self.timeline.mark(now, PHASE, phase)
        self._phase_changed(phase)

    def end_interval(self, now: float) -> None:
        """Add the answers since the last interval to the timeline and to the counts."""
        counts, self.failures = self.failures, Counts()
        counts.writes.add_all(self.write_seconds)
        counts.reads.add_all(self.read_seconds)
        self.write_seconds.clear()
        self.read_seconds.clear()
        measuring = self.phase is Phase.MEASURING
        if now > self.timeline.started:
            self.timeline.add_point(now, counts, measured=measuring)
        total = self.measured if measuring else self.outside
        total.merge(counts)
