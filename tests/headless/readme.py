"""Runs the commands with which a README starts a cluster."""

from __future__ import annotations

import os
import signal
import subprocess
from pathlib import Path

from tests.headless.processes import TIMEOUT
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
