"""The simulator, a script or a unit test detects each known bug."""

import builtins
import logging
from collections.abc import Mapping
from dis import get_instructions
from itertools import pairwise
from types import CodeType, ModuleType
from typing import Any

import pytest

from tests.mutants.core.detection import (
    ALL_BUGS,
    SCRIPTS,
    SEEDS,
    failing_tests,
    first_failure,
    unit_test,
)
from tests.mutants.core.known_bugs import Bug, inserted, place_of, plain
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


@pytest.mark.parametrize("bug", ALL_BUGS, ids=lambda bug: bug.name)
def test_a_bug_applies_to_one_place_and_uses_existing_names(bug: Bug) -> None:
    """With an undefined name, every test would fail."""
    module, owner, _ = place_of(bug)
    with inserted(bug):
        code = plain(vars(owner)[bug.function]).__code__
        assert undefined_names(code, vars(builtins) | vars(module)) == set()


def undefined_names(code: CodeType, known: Mapping[str, Any]) -> set[str]:
    """Return the global names in a function, and the names in modules, that do not exist."""
    found = set()
    instructions = list(get_instructions(code))
    for instruction, following in pairwise(instructions):
        if instruction.opname != "LOAD_GLOBAL":
            continue
        if instruction.argval not in known:
            found.add(instruction.argval)
        elif following.opname in ("LOAD_ATTR", "LOAD_METHOD"):
            owner, name = known[instruction.argval], following.argval
            if isinstance(owner, ModuleType) and not hasattr(owner, name):
                found.add(f"{instruction.argval}.{name}")
    inner = [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return found.union(*(undefined_names(nested, known) for nested in inner))
