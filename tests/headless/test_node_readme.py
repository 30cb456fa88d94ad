"""The shell commands in the README of wraft-node work."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

from tests.headless.processes import TIMEOUT
from tests.unit.test_documents import ROOT, blocks
from tools.harness.ports import free_tens


def run_commands(commands: str, directory: Path, programs: Path) -> str:
    """Run a README's commands in a directory, with free ports; return their output.

    :param programs: the folder that has `wraft`
    """
    assert ":740" in commands
    commands = commands.replace(":740", f":{free_tens()}")
    environment = {name: value for name, value in os.environ.items() if "RAFT_NODE" not in name}
    environment["PATH"] = f"{programs}{os.pathsep}{environment['PATH']}"
    with (directory / "out").open("w+") as out:
        process = subprocess.Popen(
            ["bash", "-c", "set -e\n" + commands],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=out,
            start_new_session=True,
        )
        try:
            code = process.wait(2 * TIMEOUT)
        finally:
            os.killpg(process.pid, signal.SIGKILL)  # the members run in the background
            process.wait()
        out.seek(0)
        output = out.read()
    assert code == 0, output
    return output


def test_the_commands_of_the_readme_start_a_cluster(tmp_path: Path) -> None:
    (commands,) = blocks(ROOT / "packages/raft-node/README.md", "sh")
    output = run_commands(commands, tmp_path, Path(sys.executable).parent)
    assert "The cluster is complete.\n" in output
    assert "\nred\n" in output
    assert "(leader)" in output or "(follower)" in output
