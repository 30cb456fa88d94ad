"""The product simulation's plans also hold in a real browser, which keeps its fakes honest."""

import subprocess
import sys

import pytest

from tests.product.plans import generate
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]


@pytest.mark.parametrize("seed", range(6))
def test_a_random_plan_breaks_no_promise_in_chromium(seed: int) -> None:
    command = [sys.executable, "-m", "tests.product.chromium", str(generate(seed))]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
