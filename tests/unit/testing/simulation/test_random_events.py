from random import Random

from msgspec.structs import replace

from wraft.testing import PROFILES, simulate
from wraft.testing.simulation.random_events import RandomEvents
from wraft.testing.simulation.schedule import Schedule
from wraft.testing.simulation.world import SimulatedWorld


def test_only_selected_events_occur() -> None:
    reported: list[str] = []
    events = RandomEvents(1, Schedule(), only=["crash.2"], on_event=reported.append)
    assert not events.occurs("crash.1")
    assert events.occurs("crash.2")
    assert reported == list(events.occurred) == ["crash.2"]
    assert RandomEvents(1, Schedule()).occurs("crash.1")


def test_the_generator_of_an_event_depends_on_the_seed_and_its_name() -> None:
    one, other = RandomEvents(1, Schedule()), RandomEvents(1, Schedule(), only=["crash.2"])
    first = one.rng("crash.2").random()
    assert other.rng("crash.2").random() == first
    assert one.rng("crash.1").random() != first
    assert RandomEvents(2, Schedule()).rng("crash.2").random() != first


def test_events_repeat_until_they_are_stopped() -> None:
    schedule = Schedule()
    events = RandomEvents(1, schedule)
    generators: list[Random] = []
    events.repeat("crash", 1.0, generators.append)
    events.repeat("never", 0.0, generators.append)
    while len(generators) < 3:
        schedule.run_next()
    events.stop()
    while len(schedule):
        schedule.run_next()
    assert list(events.occurred) == ["crash.1", "crash.2", "crash.3"]


def simulate_with(only: list[str] | None) -> SimulatedWorld:
    return simulate(7, profile=PROFILES["everything"], only=only)


def test_a_history_with_all_its_events_selected_is_the_same() -> None:
    before = simulate_with(None)
    after = simulate_with(list(before.cluster.events.occurred))
    assert (after.cluster.steps, after.cluster.now) == (before.cluster.steps, before.cluster.now)
    assert after.counts == before.counts


def test_a_history_without_events_has_only_the_last_writes() -> None:
    world = simulate_with([])
    assert not world.cluster.events.occurred
    assert world.counts["crash"] == world.counts["duplicate"] == 0
    assert world.counts["acknowledged"] == len(world.cluster.members)


def test_an_event_stays_the_same_when_others_are_left_out() -> None:
    crashes = replace(PROFILES["crashes"], reload_every=0.0)

    def first_crash(only: list[str] | None) -> tuple[str, str]:
        """The name of the first event that crashes a member, and the line about that crash."""
        lines: list[str] = []
        simulate(7, profile=crashes, only=only, steps=150, trace=lines.append)
        place = next(n for n, line in enumerate(lines) if line.split()[1] == "crash")
        return lines[place - 1].split()[2], lines[place]

    name, crash = first_crash(None)
    assert name.startswith("crash.")
    assert first_crash([name]) == (name, crash)
