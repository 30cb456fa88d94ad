"""The fixture `raft_cluster`, used by pytest in another project."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.test_documents import ROOT, blocks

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
TESTS = """
import sys

def test_webrtc_is_not_loaded_without_the_fixture(pytestconfig):
    assert pytestconfig.pluginmanager.hasplugin("wraft-node")
    assert "aiortc" not in sys.modules

async def test_fails(raft_cluster):
    cluster = await raft_cluster(size=3)
    await cluster.kill(cluster.leader_number)
    assert cluster.running == []

async def test_has_two_clusters(raft_cluster):
    one, other = await raft_cluster(size=1), await raft_cluster(size=1)
    assert one.cluster_key != other.cluster_key
"""


def run_pytest(directory: Path, *options: str, **files: str) -> tuple[dict[str, int], str]:
    """Run these test files. Return the number of tests for each outcome, and the output."""
    (directory / "pytest.ini").write_text(CONFIGURATION)
    for name, text in files.items():
        (directory / f"{name}.py").write_text(text)
    process = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", *options],
        check=False,
        capture_output=True,
        text=True,
        cwd=directory,
    )
    summary = process.stdout.strip().splitlines()[-1]
    outcomes = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summary)}
    return outcomes, process.stdout + process.stderr


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["strict", "auto"])
def test_the_example_of_the_readme_passes_beside_pytest_asyncio(tmp_path: Path, mode: str) -> None:
    examples = blocks(ROOT / "packages/raft-node/README.md", "python")
    (example,) = [code for code in examples if "raft_cluster" in code]
    # In this order and in auto mode, anyio runs the fixture but pytest-asyncio runs the test.
    options = f"-p asyncio -p anyio --asyncio-mode={mode} -o anyio_mode=strict".split()
    outcomes, output = run_pytest(tmp_path, *options, test_example=example)
    assert outcomes == {"passed": 1}, output


@pytest.mark.slow
def test_clusters_end_with_their_test_also_if_it_fails(tmp_path: Path) -> None:
    outcomes, output = run_pytest(tmp_path, conftest=CONFTEST, test_clusters=TESTS)
    assert outcomes == {"failed": 1, "passed": 2}, output
