import pytest
from msgspec.structs import replace

from wraft.core.errors import InvalidConfig
from wraft.testing import (
    PROFILES,
    InvariantViolated,
    Profile,
    SimulationFailed,
    profile_of,
    simulate,
)
from wraft.testing._simulation.world import SimulatedWorld, check_states


@pytest.mark.parametrize(
    "only,selection",
    [(None, ""), (["crash.1", "busy"], " --only crash.1,busy"), ([], " --only nothing")],
)
def test_a_failure_includes_the_command_that_repeats_it(
    only: list[str] | None, selection: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(world: SimulatedWorld, steps: int) -> None:
        raise InvariantViolated("the invariant", f"broken after {steps}")

    monkeypatch.setattr(SimulatedWorld, "run", fail)
    with pytest.raises(SimulationFailed, match="the invariant: broken after 7") as caught:
        simulate(5, steps=7, only=only)
    assert caught.value.command == (
        f"python -m wraft.testing 5 --profile {profile_of(5).name} --steps 7{selection} --trace"
    )


def test_arguments_are_checked() -> None:
    for settings, error in (
        ({"loss": 1.5}, "loss is 1.5, but must be a probability"),
        ({"members": 0}, "members is 0"),
        ({"crash_every": -1.0}, "crash_every is -1.0"),
    ):
        with pytest.raises(InvalidConfig, match=error):
            Profile(name="invalid", **settings)
    for arguments, error in (
        ({"steps": 0}, "steps is 0"),
        ({"seed": "1"}, "seed is '1', but must be a whole number"),
        ({"profile": "calm"}, "profile is 'calm', but must be a Profile, like those in PROFILES"),
        ({"only": "crash.1"}, "only is 'crash.1', but must be a list of strings"),
    ):
        with pytest.raises(InvalidConfig, match=error):
            simulate(**({"seed": 1} | arguments))
    with pytest.raises(InvalidConfig, match="seed is None"):
        profile_of(None)  # type: ignore[arg-type]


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


def test_a_lost_command_is_noticed() -> None:
    cluster = simulate(2, profile=PROFILES["calm"], steps=50).cluster
    cluster.histories[-1].exactly_once.order.pop()
    with pytest.raises(InvariantViolated, match="ends with other commands"):
        check_states(cluster)
