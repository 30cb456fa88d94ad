"""Looks for a planted bug in the simulator's histories and in the scenario scripts.

Run it as `python -m tests.mutants.core.search FIRST_SEED [PROFILE]`. The last line of its output
names the invariant or the script that failed.
"""

import logging
import sys

from tests.scenarios.language import check
from tests.scenarios.test_scripts import SCRIPTS
from wraft.testing import PROFILES, SimulationFailed, simulate

FEW_SEEDS = 30
"""How many histories run before the scripts."""
SEEDS = 300


def search(first_seed, profile):
    for seed in range(first_seed, first_seed + SEEDS):
        if seed == first_seed + FEW_SEEDS:
            for script in reversed(SCRIPTS):
                try:
                    check(script)
                except AssertionError:
                    return f"script: {script.stem}"
        try:
            simulate(seed, profile=profile)
        except SimulationFailed as failure:
            return f"invariant: {failure.invariant}"
    return "nothing failed"


if __name__ == "__main__":
    logging.disable()
    print(search(int(sys.argv[1]), PROFILES[sys.argv[2]] if sys.argv[2:] else None))
