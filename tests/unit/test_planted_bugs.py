"""The bugs in `tests/mutants` still fit the code. Only `make mutants` runs their tests."""

import builtins
from collections.abc import Mapping
from dis import get_instructions
from itertools import pairwise
from types import CodeType, ModuleType
from typing import Any

import pytest

from tests.mutants import keepers, pages, product, servers
from tests.mutants.core.detection import ALL_BUGS
from tests.mutants.core.known_bugs import Bug, inserted, place_of, plain
from tests.mutants.planting import Mutant, node_ids

MUTANTS = (*keepers.MUTANTS, *pages.MUTANTS, *product.MUTANTS, *servers.MUTANTS)


def test_each_mutant_names_exactly_one_test() -> None:
    assert [bug.test for bug in MUTANTS if len(node_ids().get(bug.test, [])) != 1] == []


def test_the_unit_tests_that_bugs_of_the_core_name_exist() -> None:
    in_core = {
        name
        for name, places in node_ids().items()
        if any(place.startswith("tests/unit/core/") for place in places)
    }
    assert {bug.shown_by for bug in ALL_BUGS if bug.shown_by} - in_core == set()


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.name)
def test_a_mutant_applies_to_the_current_code(mutant: Mutant) -> None:
    source = mutant.source()
    assert mutant.wrong in source
    if mutant.file.endswith(".py"):
        compile(source, mutant.file, "exec")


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
