"""The bundle for a page has all files that the core's tests need."""

import os
import subprocess
import sys
import zipfile
from io import BytesIO
from pathlib import Path

import pytest

from tests.pyodide.inside import ARGUMENTS, AUTHENTICATION, KIT, PACKAGES, SCENARIOS, UNITS
from tools.in_pyodide import bundle


@pytest.mark.nightly
def test_the_bundle_has_all_modules_and_documents(tmp_path: Path) -> None:
    zipfile.ZipFile(BytesIO(bundle(PACKAGES))).extractall(tmp_path)
    repository = tmp_path / "repo"
    # This imports all modules, and runs the tests that read documents.
    selection = ["-k", "document and not test_documented", UNITS, KIT, SCENARIOS, AUTHENTICATION]
    sources = map(str, repository.glob("*/*/src"))
    result = subprocess.run(
        [sys.executable, "-m", "pytest", *ARGUMENTS, *selection],
        cwd=repository,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sources)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stdout + result.stderr
    assert " passed" in result.stdout
