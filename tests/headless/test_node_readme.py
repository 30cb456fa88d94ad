"""The shell commands in the README of wraft-node work."""

from __future__ import annotations

import sys
from pathlib import Path

from tests.documents import blocks
from tests.headless.readme import run_commands
from tools.harness.repository import ROOT


def test_the_commands_of_the_readme_start_a_cluster(tmp_path: Path) -> None:
    (commands,) = blocks(ROOT / "packages/raft-node/README.md", "sh")
    output = run_commands(commands, tmp_path, Path(sys.executable).parent)
    assert "The cluster is complete.\n" in output
    assert "\nred\n" in output
    assert "(leader)" in output or "(follower)" in output
