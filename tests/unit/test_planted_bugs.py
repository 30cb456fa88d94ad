"""The bugs in `tests/mutants` still fit the code. Only `make mutants` runs their tests."""

import pytest

from tests.mutants import catalog, product
from tests.mutants.planting import Mutant, Simulation, node_ids
from wraft.testing import PROFILES

MUTANTS = (*catalog.MUTANTS, *product.MUTANTS)


def test_each_mutant_names_exactly_one_test() -> None:
    names = [bug.test for bug in MUTANTS if not isinstance(bug.test, Simulation)]
    assert [name for name in names if len(node_ids().get(name, [])) != 1] == []


def test_the_profiles_that_mutants_name_exist() -> None:
    names = {bug.test.profile for bug in MUTANTS if isinstance(bug.test, Simulation)}
    assert names - {None, *PROFILES} == set()


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.name)
def test_a_mutant_applies_to_the_current_code(mutant: Mutant) -> None:
    source = mutant.source()
    assert mutant.wrong in source
    if mutant.file.endswith(".py"):
        compile(source, mutant.file, "exec")
