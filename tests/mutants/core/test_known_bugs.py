"""The simulator, a script or a unit test detects each known bug."""

import logging

import pytest

from tests.mutants.core.detection import (
    ALL_BUGS,
    SCRIPTS,
    SEEDS,
    failing_tests,
    first_failure,
    unit_test,
)
from tests.mutants.core.known_bugs import Bug, inserted
from tests.scenarios.language import check
from wraft.testing import PROFILES, simulate

FEW_SEEDS = 30
"""How many histories run before the scripts."""

CLIENT_INVARIANTS = ("linearizable reads", "linearizability")
"""Any bug can break these first."""


@pytest.fixture(autouse=True)
def _quiet(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.CRITICAL, logger="wraft.core")


@pytest.mark.parametrize("bug", ALL_BUGS, ids=lambda bug: bug.name)
def test_a_known_bug_is_detected(bug: Bug) -> None:
    failure = first_failure(bug, FEW_SEEDS) if bug.caught_by else None
    if failure is None:
        if any(failing_tests(bug)):
            return
        assert bug.caught_by, "no script and no unit test fails"
        failure = first_failure(bug)
        assert failure is not None, f"{SEEDS} histories, all scripts and unit tests pass"
    assert failure.invariant in (*bug.caught_by, *CLIENT_INVARIANTS), failure


def test_without_a_bug_all_pass() -> None:
    with inserted(ALL_BUGS[0]):
        pass
    for seed in range(20):
        simulate(seed)
    for bug in ALL_BUGS:
        if bug.first_seed:
            simulate(bug.first_seed, profile=PROFILES[bug.profile] if bug.profile else None)
    for script in SCRIPTS:
        check(script)


@pytest.mark.parametrize("name", sorted({bug.shown_by for bug in ALL_BUGS if bug.shown_by}))
def test_without_a_bug_the_unit_test_passes(name: str) -> None:
    unit_test(name)()
