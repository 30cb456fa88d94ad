"""Bugs of the timers of a state; see ``known_bugs``."""

from tests.simulation.known_bugs import Bug

TIMER_BUGS = (
    Bug(
        "the time of a leader whose clock is behind takes the state's time back",
        "apply",
        "if time > timeline.now:",
        "if True:",
        ("context",),
        "context",
    ),
    Bug(
        "the time stands still after a leader whose clock was ahead",
        "on_applied",
        "timeline.now > self._extrapolate(now)",
        "False",
        ("progress",),
        "context",
    ),
    Bug(
        "a command overtakes a timer that is due",
        "_apply_all",
        "if self.timeline.timers:",
        "if False:",
        ("context",),
        "context",
    ),
    Bug(
        "a timer ends when half of its time is over",
        "_update",
        "self._time + seconds",
        "self._time + seconds / 2",
        ("timers",),
        "timers",
    ),
    Bug(
        "the command of a timer is not proposed again",
        "_on_outcome",
        "self._time + self._config.retry_interval",
        "inf",
        (),
        shown_by="test_a_command_is_proposed_once_until_its_outcome_is_known",
    ),
    Bug(
        "a new leader does not look at the timers that it finds",
        "on_applied",
        "is not None and self._raft.role is LEADER",
        "is not None and self._raft.role is LEADER and self._term",
        ("progress",),
        "timers",
    ),
    Bug(
        "a leader continues with what it measured in an earlier term",
        "due",
        "self._ends = {}",
        "pass",
        (),
        shown_by="test_a_new_leader_starts_all_timers_again",
    ),
    Bug(
        "the time of a pause counts for timers",
        "due",
        "min(now - self._last_check, longest)",
        "now - self._last_check",
        (),
        shown_by="test_a_pause_of_the_leader_does_not_count",
    ),
    Bug(
        "a follower measures timers",
        "due",
        "is None or self._raft.role is not LEADER",
        "is None",
        (),
        shown_by="test_only_the_leader_measures",
    ),
)
