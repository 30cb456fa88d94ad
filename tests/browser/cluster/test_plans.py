"""The product simulation's plans also hold in a real browser, which keeps its fakes honest."""

import subprocess
import sys

import pytest

from tests.product.plans import generate
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]


def run(plan: str) -> str:
    command = [sys.executable, "-m", "tests.product.chromium", plan]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.mark.parametrize("seed", range(6))
def test_a_random_plan_breaks_no_promise_in_chromium(seed: int) -> None:
    run(str(generate(seed)))


def test_text_that_is_entered_before_python_starts_is_added_once() -> None:
    log = run("todo kept disk 1: A.add A.early B.open A.early1 turns")
    assert log.count("before Python starts") == 2, log
