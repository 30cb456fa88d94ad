"""The program in the README of coordination works."""

from __future__ import annotations

import subprocess
import sys

from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster
from tests.unit.test_documents import ROOT, blocks

pytestmark = only_tcp


def test_the_program_of_the_readme_uses_a_running_cluster(new_cluster: Cluster) -> None:
    member = new_cluster.start_single("a")
    (code,) = blocks(ROOT / "packages/coordination/README.md", "python")
    code = code.replace("db1.example:7400,db2.example:7400", new_cluster.address_of(member))
    code = code.replace("cluster.key", str(new_cluster.key_file))
    program = subprocess.run(
        [sys.executable, "-W", "error", "-c", code],
        check=False,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )
    assert program.returncode == 0, program.stderr
    assert program.stdout.startswith("red\nonly one program does this")
    assert member.run("get", "config/colour") == "red\n"
