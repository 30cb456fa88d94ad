"""The program in the README of coordination works."""

from __future__ import annotations

import shlex
import subprocess
import sys
from pathlib import Path

from tests.documents import blocks
from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster, wraft
from tools.harness.repository import ROOT
from wraft.node._errors import ExitCode

pytestmark = only_tcp


def test_the_program_of_the_readme_uses_a_running_cluster(
    new_cluster: Cluster, tmp_path: Path
) -> None:
    member = new_cluster.start_single("a")
    readme, token = ROOT / "packages/coordination/README.md", str(tmp_path / "app.token")
    (create,) = blocks(readme, "sh")
    member.run(*shlex.split(create.replace("app.token", token).partition("--data")[0])[1:])
    (code,) = blocks(readme, "python")
    code = code.replace("db1.example:7400,db2.example:7400", new_cluster.address_of(member))
    code = code.replace("app.token", token)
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

    remote = "--server", new_cluster.address_of(member), "--token-file", token
    assert wraft("get", "config/colour", *remote).out == "red\n"
    refused = wraft("members", "list", *remote)
    assert refused.code == ExitCode.PERMISSION_DENIED, refused
    assert refused.error.startswith("wraft: this token may not"), refused
