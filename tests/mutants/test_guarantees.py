"""Each planted bug that loses or exposes data fails the test or simulation that it names."""

import re

import pytest

from tests.mutants.catalog import MUTANTS
from tests.mutants.planting import Checkout, Mutant, Simulation, node_ids

pytestmark = pytest.mark.timeout(600)  # The copy may have to build its own site.

SIMULATED = [mutant for mutant in MUTANTS if isinstance(mutant.test, Simulation)]
TESTED = [mutant for mutant in MUTANTS if mutant not in SIMULATED]
TESTS = sorted({mutant.test for mutant in TESTED})

CLIENT_INVARIANTS = ("linearizable reads", "linearizability")
"""Any bug can break these first."""


@pytest.fixture(scope="session")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Checkout:
    return Checkout(tmp_path_factory.mktemp("checkout"))


@pytest.mark.parametrize("mutant", SIMULATED, ids=lambda mutant: mutant.name)
def test_the_simulator_finds_the_bug(mutant: Mutant, checkout: Checkout) -> None:
    with checkout.planted(mutant):
        found = checkout.search(mutant.test)
    expected = [f"invariant: {name}" for name in (*mutant.test.invariants, *CLIENT_INVARIANTS)]
    assert found in expected or found.startswith("script: ")


def test_the_simulator_finds_nothing_without_a_bug(checkout: Checkout) -> None:
    assert checkout.search(Simulation(())) == "nothing failed"


@pytest.mark.parametrize("mutant", TESTED, ids=lambda mutant: mutant.name)
def test_the_cited_test_catches_the_bug(mutant: Mutant, checkout: Checkout) -> None:
    with checkout.planted(mutant):
        code, output = checkout.pytest("--exitfirst", *node_ids()[mutant.test])
    print(output)
    assert code == pytest.ExitCode.TESTS_FAILED
    assert re.search(r"\b1 failed", output), "only a fixture has failed"
    assert not re.search("NameError|ImportError", output), "any test would catch this bug"
    assert "from pytest-timeout" not in output, "a slow machine fails in the same way"


@pytest.mark.parametrize("test", TESTS)
def test_the_cited_test_passes_without_the_bug(test: str, checkout: Checkout) -> None:
    """Otherwise something about the copy would seem to catch every bug."""
    code, output = checkout.pytest(*node_ids()[test])
    assert code == pytest.ExitCode.OK, output
