"""Replays one simulated history, or runs a campaign of many.

python -m wraft.testing SEED [--profile NAME] [--steps N] [--only EVENTS] [--trace]
python -m wraft.testing campaign [--seeds N] [--steps N] [--profile NAME] [--jobs N]
"""

import logging
import sys
from collections.abc import Sequence
from typing import Any

import click

from wraft.testing import _campaign as campaign
from wraft.testing._simulation.profiles import PROFILES, profile_of
from wraft.testing._simulation.world import STEPS, SimulationFailed, simulate

_SETTINGS = {"help_option_names": ["-h", "--help"], "show_default": True}
_POSITIVE = click.IntRange(1)  # A campaign of 0 histories would look like a success.
_DEFAULTS = campaign.Order()

_steps_option = click.option("--steps", type=_POSITIVE, default=STEPS, help="steps with faults")
_profile_option = click.option(
    "--profile", type=click.Choice(sorted(PROFILES)), help="which faults occur (default: by seed)"
)


def main(arguments: Sequence[str]) -> None:
    """Run a command line and exit, with status 1 if a history broke an invariant."""
    logging.getLogger("wraft.core").addHandler(logging.NullHandler())
    if arguments[:1] == ["campaign"]:
        run_campaign(arguments[1:], "python -m wraft.testing campaign", **_SETTINGS)
    else:
        replay(arguments, "python -m wraft.testing", **_SETTINGS)


@click.command()
@click.argument("seed", type=int)
@_steps_option
@_profile_option
@click.option(
    "--only",
    type=lambda names: [] if names == "nothing" else names.split(","),
    metavar="EVENTS",
    help="the random events that may occur, separated by commas, or 'nothing' (default: all)",
)
@click.option("--trace", is_flag=True, help="print every event")
def replay(
    seed: int, steps: int, profile: str | None, only: list[str] | None, *, trace: bool
) -> None:
    """Run one simulated history. See also `python -m wraft.testing campaign -h`."""
    faults = PROFILES[profile] if profile else profile_of(seed)
    try:
        world = simulate(
            seed, profile=faults, steps=steps, trace=print if trace else None, only=only
        )
    except SimulationFailed as failure:
        print(failure)
        sys.exit(1)
    cluster = world.cluster
    print(f"seed {seed}, profile {faults.name}: {cluster.steps} steps, {cluster.now:.6f} s")
    print(", ".join(f"{count} {event}" for event, count in sorted(world.counts.items())))


@click.command()
@click.option("--seeds", type=_POSITIVE, default=_DEFAULTS.seeds, help="number of histories")
@click.option("--first", default=_DEFAULTS.first, help="first seed")
@click.option("--jobs", type=_POSITIVE, default=_DEFAULTS.jobs, help="number of processes")
@_steps_option
@_profile_option
def run_campaign(**order: Any) -> None:
    """Run many simulated histories. Stop at the first that violates an invariant, and shrink it."""
    if campaign.run(campaign.Order(**order), print).failed:
        sys.exit(1)


if __name__ == "__main__":
    main(sys.argv[1:])
