from wraft.testing.simulation.member import MemberClock
from wraft.testing.simulation.random_events import RandomEvents
from wraft.testing.simulation.schedule import Schedule


def test_a_clock_drifts_and_jumps() -> None:
    schedule = Schedule()
    clock = MemberClock("a", schedule, RandomEvents(1, schedule), drift=0.25)
    schedule.at(4.0, lambda: None)
    schedule.run_next()
    assert clock.now() in (3.0, 5.0)
    before = clock.now()
    clock.jump(2.0)
    assert clock.now() == before + 2.0
    assert clock.when(clock.now()) == 4.0
