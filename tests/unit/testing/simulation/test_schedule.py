from math import inf

import pytest

from wraft.testing.simulation.schedule import Schedule


def test_events_run_in_the_order_of_time_and_then_of_their_creation() -> None:
    schedule = Schedule()
    seen: list[str] = []
    schedule.at(2.0, seen.append, "c")
    schedule.after(1.0, seen.append, "a")
    schedule.at(1.0, seen.append, "b")
    while len(schedule):
        schedule.run_next()
    assert seen == ["a", "b", "c"]
    assert schedule.now == 2.0


def test_an_event_in_the_past_runs_next() -> None:
    schedule = Schedule()
    schedule.at(3.0, lambda: None)
    schedule.run_next()
    schedule.at(1.0, lambda: None)
    assert schedule.next_time == 3.0
    schedule.run_next()
    assert schedule.now == 3.0


def test_an_empty_schedule_has_no_next_event() -> None:
    schedule = Schedule()
    assert schedule.next_time == inf
    with pytest.raises(IndexError):
        schedule.run_next()
