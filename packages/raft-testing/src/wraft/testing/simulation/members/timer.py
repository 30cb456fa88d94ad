"""The timer that wakes a simulated member: late, sometimes early, or only at full seconds."""

from math import inf

from wraft.testing.simulation.members.member import SimulatedMember
from wraft.testing.simulation.profile import Profile
from wraft.testing.simulation.random_events import RandomEvents, random_delay
from wraft.testing.simulation.schedule import Schedule


class MemberTimer:
    """Calls ``tick`` of one member at its deadline."""

    __slots__ = ("_events", "_member", "_profile", "_schedule", "rng", "time")

    def __init__(
        self, member: SimulatedMember, schedule: Schedule, profile: Profile, events: RandomEvents
    ) -> None:
        self.time = inf
        """When the timer fires, in virtual time; ``inf``: it is not set."""
        self.rng = events.rng(f"timers.{member.node_id}")
        self._member = member
        self._schedule = schedule
        self._profile = profile
        self._events = events

    def update(self) -> None:
        """Set the timer again if the member's deadline is earlier."""
        due = self._member.clock.when(self._member.deadline)
        if due < self.time:
            self._set(due)

    def _set(self, due: float) -> None:
        time = due + random_delay(self.rng, self._profile.timer_late)
        throttled = self.rng.random() < self._profile.timer_throttled
        if throttled and self._events.active and self._events.occurs("throttled"):
            time = float(int(time) + 1)
        self.time = max(time, self._schedule.now)
        self._schedule.at(self.time, self._fire, self._member.incarnation, self.time)

    def _fire(self, incarnation: int, time: float) -> None:
        member = self._member
        if member.incarnation != incarnation or member.raft is None or self.time != time:
            return
        if member.paused:
            self.time = -inf  # The member takes a step when it resumes, and sets the timer then.
            member.tick()
            return
        self.time = inf
        early = self.rng.random() < self._profile.timer_early
        if early or member.clock.now() >= member.deadline:
            member.tick()
        self.update()
