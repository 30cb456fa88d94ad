"""Bugs of the timers of a state; see ``known_bugs``."""

from tests.simulation.known_bugs import Bug

TIMER_BUGS = (
    Bug(
        "the time of a leader whose clock is behind takes the state's time back",
        "apply",
        "max(self.timeline.now, time)",
        "time",
        ("context",),
        "context",
        first_seed=24,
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
        "_start_new",
        "now + timer.when",
        "now + timer.when / 2",
        ("timers",),
        "timers",
    ),
    Bug(
        "the command of a timer is not proposed again",
        "update",
        "[number for number in self.expired if number in timers]",
        "[]",
        (),
        shown_by="test_an_expired_timer_is_proposed_until_it_is_gone",
    ),
    Bug(
        "a new leader does not look at the timers that it finds",
        "_start_new",
        "new = timeline.timers",
        "new = ()",
        ("progress",),
        "timers",
    ),
    Bug(
        "a leader continues with what it measured in an earlier term",
        "_measure",
        "self._term != self._raft.term",
        "False",
        (),
        shown_by="test_a_new_leader_starts_all_timers_again",
    ),
    Bug(
        "the time of a pause counts for timers",
        "_measure",
        "self._config.election_timeout",
        "1e6",
        (),
        shown_by="test_a_pause_of_the_leader_does_not_count",
    ),
    Bug(
        "a follower measures timers",
        "due",
        "self._raft.role is not LEADER or self._health.blocked",
        "self._health.blocked",
        (),
        shown_by="test_only_a_leader_proposes_for_timers",
    ),
)
