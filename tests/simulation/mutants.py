"""Inserts each known bug into ``wraft.core``, and shows what detects it.

``make mutants`` prints one line per bug: the broken invariant, and the scripts and unit test that
fail. It fails if a bug is not detected.
"""

import argparse
import inspect
import re
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from functools import cache, partial
from importlib import import_module
from os import cpu_count
from pathlib import Path
from typing import Any, NamedTuple

import anyio
import pytest

from tests.simulation.amnesia_bugs import AMNESIA_BUGS
from tests.simulation.client_bugs import CLIENT_BUGS
from tests.simulation.clone_bugs import CLONE_BUGS
from tests.simulation.cluster_bugs import CLUSTER_BUGS, RARE_BUGS
from tests.simulation.election_bugs import ELECTION_BUGS
from tests.simulation.growth_bugs import GROWTH_BUGS
from tests.simulation.keeper_bugs import KEEPER_BUGS
from tests.simulation.known_bugs import Bug, inserted
from tests.simulation.lease_bugs import LEASE_BUGS
from tests.simulation.lost_storage_bugs import LOST_STORAGE_BUGS
from tests.simulation.membership_bugs import MEMBERSHIP_BUGS
from tests.simulation.queue_bugs import QUEUE_BUGS
from tests.simulation.recovery_bugs import RECOVERY_BUGS
from tests.simulation.replication_bugs import REPLICATION_BUGS
from tests.simulation.storage_bugs import STORAGE_BUGS
from tests.simulation.thrifty_bugs import THRIFTY_BUGS
from tests.simulation.timer_bugs import TIMER_BUGS
from tests.simulation.version_bugs import VERSION_BUGS
from wraft.testing import PROFILES, SimulationFailed, simulate
from wraft.testing.campaign import quiet
from wraft.testing.scripts import check

ALL_BUGS = (
    *ELECTION_BUGS,
    *REPLICATION_BUGS,
    *STORAGE_BUGS,
    *MEMBERSHIP_BUGS,
    *CLIENT_BUGS,
    *LEASE_BUGS,
    *RECOVERY_BUGS,
    *THRIFTY_BUGS,
    *AMNESIA_BUGS,
    *CLONE_BUGS,
    *VERSION_BUGS,
    *CLUSTER_BUGS,
    *RARE_BUGS,
    *LOST_STORAGE_BUGS,
    *GROWTH_BUGS,
    *QUEUE_BUGS,
    *TIMER_BUGS,
    *KEEPER_BUGS,
)

ROOT = Path(__file__).parents[2]
SCRIPTS = sorted((ROOT / "tests/scenarios/scripts").glob("*.txt"))
UNIT_TESTS = ROOT / "tests/unit/core"

SEEDS = 300
"""How many histories the simulator runs for a bug."""


class Detection(NamedTuple):
    """What has detected a bug."""

    bug: str
    histories: int
    """How many the simulator has run."""
    tests: tuple[str, ...]
    """The broken invariant, the scripts and the unit test."""

    def __str__(self) -> str:
        more = f" and {len(self.tests) - 1} more" if len(self.tests) > 1 else ""
        return (
            f"{self.bug:80} {self.histories:>5}  {''.join(self.tests[:1]) or 'NOT DETECTED'}{more}"
        )


def first_failure(bug: Bug, seeds: int = SEEDS) -> tuple[SimulationFailed | None, int]:
    """Run histories with a bug until one fails. Returns the failure and the number of histories."""
    profile = PROFILES[bug.profile] if bug.profile else None
    with inserted(bug):
        for seed in range(seeds):
            try:
                simulate(seed, profile=profile)
            except SimulationFailed as failure:
                return failure, seed + 1
    return None, seeds


def failing_tests(bug: Bug) -> Iterator[str]:
    """Yield the unit test and the scripts that fail with a bug."""
    if bug.shown_by and _fails(bug, unit_test(bug.shown_by)):
        yield f"test {bug.shown_by}"
    for script in reversed(SCRIPTS):
        if _fails(bug, partial(check, script)):
            yield f"script {script.stem}"


def unit_test(name: str) -> Callable[[], None]:
    """Return a unit test of ``wraft.core`` as a function without arguments.

    :raises KeyError: there is no such test
    """
    parts = _unit_tests()[name].relative_to(ROOT).with_suffix("").parts
    test: Any = getattr(import_module(".".join(parts)), name)
    return partial(anyio.run, test) if inspect.iscoroutinefunction(test) else test


@cache
def _unit_tests() -> dict[str, Path]:
    return {
        name: path
        for path in UNIT_TESTS.rglob("test_*.py")
        for name in re.findall(r"^(?:async )?def (test_\w+)", path.read_text(), re.MULTILINE)
    }


def _fails(bug: Bug, test: Callable[[], None]) -> bool:
    with inserted(bug):
        try:
            test()
        except (Exception, pytest.fail.Exception):  # noqa: BLE001 - a bug can raise anything
            return True
    return False


def detect(number: int, seeds: int = SEEDS) -> Detection:
    """Find out what detects the bug with this number in ``ALL_BUGS``."""
    bug = ALL_BUGS[number]
    with quiet():
        failure, histories = first_failure(bug, seeds)
        simulated = [] if failure is None else [f"{failure.invariant} ({failure.profile.name})"]
        return Detection(bug.name, histories, (*simulated, *failing_tests(bug)))


def main() -> int:
    """Print the table. Returns 1 if a bug is not detected."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=SEEDS, help="for each bug (%(default)s)")
    parser.add_argument("--jobs", type=int, default=cpu_count() or 1)
    options = parser.parse_args()
    count = len(ALL_BUGS)
    detected = 0
    print(f"{'bug':80} {'seeds':>5}  detected by")
    with ProcessPoolExecutor(options.jobs) as pool:
        for detection in pool.map(detect, range(count), [options.seeds] * count):
            detected += bool(detection.tests)
            print(detection, flush=True)
    print(f"{detected} of {count} bugs are detected")
    return 0 if detected == count else 1


if __name__ == "__main__":
    sys.exit(main())
