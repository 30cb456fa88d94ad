"""The core's tests pass under Pyodide in Node.js: on WebAssembly, with 32 bits."""

import re
import subprocess

import pytest

from tests.pyodide.inside import (
    ARGUMENTS,
    AUTHENTICATION,
    KIT,
    NESTING,
    PACKAGES,
    SCENARIOS,
    SEEDS,
    STATES,
    UNITS,
)
from tools.in_pyodide import command


@pytest.mark.timeout(1200)
@pytest.mark.parametrize(
    "paths, at_least",
    [
        pytest.param([UNITS, f"--ignore-glob={UNITS}/*/*"], 500, marks=pytest.mark.nightly),
        pytest.param([UNITS, f"--ignore-glob={UNITS}/test_*", KIT], 500, marks=pytest.mark.nightly),
        ([STATES, SCENARIOS, SEEDS, AUTHENTICATION, NESTING], 100),
    ],
    ids=["files", "folders", "sample"],
)
def test_the_tests_of_the_core_pass(paths: list[str], at_least: int) -> None:
    line = command("tests.pyodide.inside", [*ARGUMENTS, *paths], packages=PACKAGES)
    result = subprocess.run(line, capture_output=True, text=True, check=False)
    passed = re.search(r"^(\d+) passed", result.stdout, re.MULTILINE)
    assert result.returncode == 0, result.stdout + result.stderr
    assert passed is not None
    assert int(passed[1]) >= at_least
