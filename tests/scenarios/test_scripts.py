"""The scripts in `scripts` have the results that they list.

If a change of the results is correct, run `pytest tests/scenarios/test_scripts.py --rewrite`, and
read the difference before you commit it.
"""

from pathlib import Path

import pytest

from tests.scenarios.language import check

SCRIPTS = sorted((Path(__file__).parent / "scripts").glob("*.txt"))


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda path: path.stem)
def test_a_script_has_the_expected_results(script: Path, request: pytest.FixtureRequest) -> None:
    check(script, rewrite=request.config.getoption("--rewrite"))
