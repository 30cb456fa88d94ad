from msgspec.structs import replace

from wraft.testing import PROFILES, simulate
from wraft.testing.simulation.world import SimulatedWorld


def simulate_with(only: list[str] | None) -> SimulatedWorld:
    return simulate(7, profile=PROFILES["everything"], only=only)


def test_a_history_with_all_its_events_selected_is_the_same() -> None:
    before = simulate_with(None)
    after = simulate_with(list(before.cluster.events.occurred))
    assert (after.cluster.steps, after.cluster.now) == (before.cluster.steps, before.cluster.now)
    assert after.counts == before.counts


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
