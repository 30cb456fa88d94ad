"""Runs the history of one seed, and says how to repeat it if it breaks an invariant."""

from collections.abc import Callable, Collection

from wraft.core.checks import check_names, check_number, check_type
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.profiles import Profile, profile_of
from wraft.testing.simulation.world import SimulatedWorld

STEPS = 400
"""Default number of steps with faults. A history takes some more steps after the last fault."""


class SimulationFailed(AssertionError):
    """A history broke an invariant. The message includes the command that repeats it.

    ``world`` is the state at that moment, and ``invariant`` the name of the broken invariant.
    """

    def __init__(
        self,
        seed: int,
        steps: int,
        world: SimulatedWorld,
        violation: InvariantViolated,
        only: Collection[str] | None = None,
    ) -> None:
        cluster = world.cluster
        self.seed = seed
        self.profile = cluster.profile
        self.steps = steps
        self.world = world
        self.invariant = violation.invariant
        self.command = replay_command(seed, self.profile, steps, only)
        super().__init__(
            f"seed {seed}, profile {self.profile.name}, step {cluster.steps}, "
            f"{cluster.now:.3f} s: {violation}\nrepeat it: {self.command}"
        )


def replay_command(seed: int, profile: Profile, steps: int, only: Collection[str] | None) -> str:
    """Return the shell command that repeats a history."""
    selection = "" if only is None else f" --only {','.join(only) or 'nothing'}"
    return (
        f"python -m wraft.testing {seed} --profile {profile.name} --steps {steps}"
        f"{selection} --trace"
    )


def simulate(
    seed: int,
    *,
    profile: Profile | None = None,
    steps: int = STEPS,
    trace: Callable[[str], None] | None = None,
    only: Collection[str] | None = None,
) -> SimulatedWorld:
    """Run one history to its end, and return its final state.

    :param profile: which faults occur; None: the default profile of the seed
    :param steps: how many steps the members take with faults
    :param trace: called with a line for every event
    :param only: names of the random events that may occur (see ``RandomEvents``); None: all
    :raises SimulationFailed: the history broke an invariant
    :raises InvalidConfig: an argument has the wrong type, or ``steps`` is not above 0
    """
    check_type("seed", seed, int, "a whole number")
    check_type("profile", profile, Profile | None, "a Profile, like those in PROFILES")
    check_number("steps", steps, whole=True)
    if only is not None:
        check_names("only", only)
    world = SimulatedWorld(seed, profile or profile_of(seed), trace=trace, only=only)
    try:
        world.run(steps)
    except InvariantViolated as violation:
        raise SimulationFailed(seed, steps, world, violation, only) from violation
    return world
