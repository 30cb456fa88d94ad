"""The suites run as `docs/how_to/testing.md` says."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from wraft.testing import conformance

ROOT = Path(__file__).resolve().parents[2]
DOCUMENT = (ROOT / "docs/how_to/testing.md").read_text()


def run(code: str, directory: Path) -> tuple[int, int]:
    """Run a test file in a new project, and return how many tests passed and were skipped."""
    (directory / "test_mine.py").write_text(code)
    (directory / "pytest.ini").write_text("[pytest]\nanyio_mode = auto\nfilterwarnings = error\n")
    (directory / "conftest.py").write_text(
        "import pytest\n\n\n@pytest.fixture\ndef anyio_backend():\n    return 'asyncio'\n"
    )
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "no:asyncio"],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
        timeout=300,
    )
    assert result.returncode == 0, result.stdout + result.stderr
    summary = re.search(r"^(\d+) passed(?:, (\d+) skipped)? in", result.stdout, re.MULTILINE)
    assert summary is not None, result.stdout
    return int(summary[1]), int(summary[2] or 0)


@pytest.mark.slow
def test_the_code_in_the_document_runs(tmp_path: Path) -> None:
    code = re.search(r"^```python\n(.*?)^```", DOCUMENT, re.MULTILINE | re.DOTALL)
    assert code is not None
    passed, skipped = run(code[1], tmp_path)
    assert passed > 40
    assert skipped == 6, "four tests need another process, and two need the hook damage"


def test_the_document_lists_all_hooks() -> None:
    hooks = {
        name
        for suite in map(vars(conformance).get, conformance.__all__)
        for name in vars(suite)
        if not name.startswith(("_", "test_"))
    }
    section = DOCUMENT.partition("\n## Linearizability")[0]
    rows = re.findall(r"^\| (`.*?) \|", section, re.MULTILINE)
    assert set(re.findall(r"`(\w+)`", " ".join(rows))) == hooks
