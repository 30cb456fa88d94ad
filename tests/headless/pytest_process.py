"""Runs a user's tests with our pytest plugin, in a separate process."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from tests.headless.processes import TIMEOUT

CONFIGURATION = """
[pytest]
anyio_mode = auto
filterwarnings = error
asyncio_default_fixture_loop_scope = function
"""
CONFTEST = """
import asyncio
import pytest

@pytest.fixture(scope="module")
def anyio_backend():
    return "asyncio"

@pytest.fixture(scope="module", autouse=True)
async def no_new_tasks(anyio_backend):
    before = {task.get_coro().__qualname__ for task in asyncio.all_tasks()}
    yield
    assert {task.get_coro().__qualname__ for task in asyncio.all_tasks()} <= before
"""
UNUSED_PLUGINS = [f"-pno:{name}" for name in ("cacheprovider", "playwright", "hypothesispytest")]


def run_pytest(directory: Path, *options: str, **files: str) -> tuple[dict[str, int], str]:
    """Run these test files. Return the number of tests for each outcome, and the output."""
    (directory / "pytest.ini").write_text(CONFIGURATION)
    for name, text in files.items():
        (directory / f"{name}.py").write_text(text)
    # By default, pytest ends by deleting the folders of earlier runs, which can take minutes.
    temporary = f"--basetemp={directory / '.tmp'}"
    process = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", temporary, *UNUSED_PLUGINS, *options],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
        timeout=TIMEOUT,
    )
    summary = process.stdout.strip().splitlines()[-1]
    outcomes = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summary)}
    return outcomes, process.stdout + process.stderr
