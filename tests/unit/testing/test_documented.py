"""The code and the commands in `docs/how_to/testing.md` run."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

DOCUMENT = (Path(__file__).resolve().parents[3] / "docs/how_to/testing.md").read_text()


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", DOCUMENT, re.MULTILINE | re.DOTALL)


@pytest.mark.slow
@pytest.mark.parametrize("code", blocks("python")[1:])  # tests/conformance runs the first one.
def test_the_code_runs(code: str, tmp_path: Path) -> None:
    result = subprocess.run(
        [sys.executable, "-W", "error", "-c", code],
        check=False,
        capture_output=True,
        text=True,
        cwd=tmp_path,
        timeout=120,
    )
    assert result.returncode == 0, result.stderr
    if "Recorder" in code:
        assert "no place for bob: Get(key='x') -> '1'" in result.stdout


@pytest.mark.slow
@pytest.mark.parametrize("line", blocks("sh")[0].splitlines())
def test_the_commands_run(line: str) -> None:
    arguments = line.partition("#")[0].replace("1000", "10").split()[1:]
    result = subprocess.run(
        [sys.executable, *arguments], check=False, capture_output=True, text=True, timeout=300
    )
    assert result.returncode == 0, result.stdout + result.stderr
