import pytest

from wraft.core.errors import InvalidConfig
from wraft.testing import Profile, SimulationFailed, profile_of, simulate
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.world import SimulatedWorld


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
    for settings, problem in (
        ({"loss": 1.5}, "loss is 1.5, but must be a probability"),
        ({"members": 0}, "members is 0"),
        ({"crash_every": -1.0}, "crash_every is -1.0"),
    ):
        with pytest.raises(InvalidConfig, match=problem):
            Profile(name="invalid", **settings)
    for arguments, problem in (
        ({"steps": 0}, "steps is 0"),
        ({"seed": "1"}, "seed is '1', but must be a whole number"),
        ({"profile": "calm"}, "profile is 'calm', but must be a Profile, like those in PROFILES"),
        ({"only": "crash.1"}, "only is 'crash.1', but must be a list of strings"),
    ):
        with pytest.raises(InvalidConfig, match=problem):
            simulate(**({"seed": 1} | arguments))
    with pytest.raises(InvalidConfig, match="seed is None"):
        profile_of(None)  # type: ignore[arg-type]
