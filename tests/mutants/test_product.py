"""The simulation of the whole product finds planted bugs that lose or expose data."""

from pathlib import Path

import pytest

from tests.mutants.planting import Checkout, Mutant
from tests.mutants.product import MUTANTS


@pytest.mark.timeout(900)
@pytest.mark.parametrize("bug", MUTANTS, ids=lambda bug: bug.name)
def test_a_random_plan_finds_a_planted_bug(
    bug: Mutant, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PRODUCT_OPTIONS", "--first 0 --seeds 600")  # A failure ends the run.
    checkout = Checkout(tmp_path)
    with checkout.planted(bug):
        _, output = checkout.pytest(f"tests/product/test_promises.py::{bug.test}")
    assert f"BROKEN: {bug.name}" in output
