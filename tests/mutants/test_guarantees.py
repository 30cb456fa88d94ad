"""Each planted bug that loses or exposes data fails the test that it names."""

import re

import pytest

from tests.mutants import keepers, pages, servers
from tests.mutants.planting import Checkout, Mutant, node_ids

pytestmark = pytest.mark.timeout(600)  # The copy may have to build its own site.

MUTANTS = (*keepers.MUTANTS, *pages.MUTANTS, *servers.MUTANTS)
TESTS = sorted({mutant.test for mutant in MUTANTS})


@pytest.fixture(scope="session")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Checkout:
    return Checkout(tmp_path_factory.mktemp("checkout"))


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.name)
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
