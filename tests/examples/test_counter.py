"""Three processes share the number."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from tests.documents import blocks
from tools.harness.ports import free_tens
from tools.harness.repository import ROOT


def test_all_processes_show_the_number(tmp_path: Path) -> None:
    (commands,) = blocks(ROOT / "examples/counter/README.md", "sh")
    commands = commands.replace("740", str(free_tens()))
    make_key, *programs, init = commands.splitlines()
    assert len(programs) == 3
    (tmp_path / "build").mkdir()
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "PYTHONWARNINGS": "error"}
    subprocess.run(["bash", "-c", make_key], check=True, cwd=tmp_path, env=environment)
    processes = [
        subprocess.Popen(
            program.split(),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=tmp_path,
            env=environment,
        )
        for program in programs
    ]
    try:
        subprocess.run(["bash", "-c", init], check=True, cwd=tmp_path, env=environment)
        for expected, process in enumerate(processes, 1):
            assert process.stdin is not None
            process.stdin.write("\n")
            process.stdin.flush()
            for other in processes:
                assert other.stdout is not None
                assert other.stdout.readline() == f"{expected}\n"
    finally:
        for process in processes:
            process.kill()
            process.communicate()
