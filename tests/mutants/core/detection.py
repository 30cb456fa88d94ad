"""All known bugs of `wraft.core`, and the ways to detect one."""

import inspect
import re
from collections.abc import Callable, Iterator
from functools import cache, partial
from importlib import import_module
from pathlib import Path
from typing import Any

import anyio
import pytest

from tests.mutants.core.amnesia_bugs import AMNESIA_BUGS
from tests.mutants.core.client_bugs import CLIENT_BUGS
from tests.mutants.core.clone_bugs import CLONE_BUGS
from tests.mutants.core.election_bugs import ELECTION_BUGS
from tests.mutants.core.keeper_bugs import KEEPER_BUGS
from tests.mutants.core.known_bugs import Bug, inserted
from tests.mutants.core.membership_bugs import MEMBERSHIP_BUGS
from tests.mutants.core.queue_bugs import QUEUE_BUGS
from tests.mutants.core.recovery_bugs import RECOVERY_BUGS
from tests.mutants.core.replication_bugs import REPLICATION_BUGS
from tests.mutants.core.storage_bugs import STORAGE_BUGS
from tests.mutants.core.upgrade_bugs import UPGRADE_BUGS
from tests.mutants.core.version_bugs import VERSION_BUGS
from tests.scenarios.language import check
from wraft.testing import PROFILES, SimulationFailed, simulate

ALL_BUGS = (
    *ELECTION_BUGS,
    *REPLICATION_BUGS,
    *STORAGE_BUGS,
    *MEMBERSHIP_BUGS,
    *CLIENT_BUGS,
    *RECOVERY_BUGS,
    *AMNESIA_BUGS,
    *CLONE_BUGS,
    *VERSION_BUGS,
    *UPGRADE_BUGS,
    *QUEUE_BUGS,
    *KEEPER_BUGS,
)

ROOT = Path(__file__).parents[3]
SCRIPTS = sorted((ROOT / "tests/scenarios/scripts").glob("*.txt"))
UNIT_TESTS = ROOT / "tests/unit/core"

SEEDS = 300
"""How many histories the simulator runs for a bug."""


def first_failure(bug: Bug, seeds: int = SEEDS) -> SimulationFailed | None:
    """Run histories with a bug until one fails, and return that failure."""
    profile = PROFILES[bug.profile] if bug.profile else None
    with inserted(bug):
        for seed in range(bug.first_seed, bug.first_seed + seeds):
            try:
                simulate(seed, profile=profile)
            except SimulationFailed as failure:
                return failure
    return None


def failing_tests(bug: Bug) -> Iterator[str]:
    """Yield the unit test and the scripts that fail with a bug."""
    if bug.shown_by and _fails(bug, unit_test(bug.shown_by)):
        yield f"test {bug.shown_by}"
    for script in reversed(SCRIPTS):
        if _fails(bug, partial(check, script)):
            yield f"script {script.stem}"


def unit_test(name: str) -> Callable[[], None]:
    """Return a unit test of `wraft.core` as a function without arguments.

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
        for name in re.findall(r"^(?:async )?def (test_\w+)", path.read_text("utf-8"), re.MULTILINE)
    }


def _fails(bug: Bug, test: Callable[[], None]) -> bool:
    with inserted(bug):
        try:
            test()
        except Exception, pytest.fail.Exception:  # noqa: BLE001 - a bug can raise anything
            return True
    return False
