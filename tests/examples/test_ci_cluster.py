"""The workflow of the example tests a program with a cluster."""

from __future__ import annotations

import re
import shutil
import textwrap
from pathlib import Path

from tests.examples.services import running
from tests.waiting import wait_until
from tools.harness.ports import free_tens
from tools.harness.repository import ROOT

EXAMPLE = ROOT / "examples/ci_cluster"


def test_the_commands_of_the_workflow_work(tmp_path: Path) -> None:
    workflow = (EXAMPLE / "tests.yml").read_text().replace("740", str(free_tens()))
    (cluster,) = re.findall(r"CLUSTER: (.*)", workflow)
    (start,) = re.findall(r"run: \|\n((?: {10}.*\n)+)", workflow)
    (test,) = re.findall(r"name: Test\n +run: (.*)", workflow)
    shutil.copy(EXAMPLE / "test_shop.py", tmp_path)
    # pytest must not find the other examples.
    commands = f"set -e\nrm examples\n{textwrap.dedent(start)}{test} -p no:cacheprovider"
    with running(commands, tmp_path, CLUSTER=cluster) as log:
        wait_until(lambda: re.search(r" in [\d.]+s|Error", log.read_text()) is not None)
        assert "1 passed" in log.read_text()
