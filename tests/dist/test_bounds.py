"""A cluster works with the lowest and the highest versions of the dependencies that we declare."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

import pytest

from tests.dist.environment import run, third_party
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]


@pytest.mark.parametrize("resolution", ["lowest-direct", "highest"])
def test_a_cluster_survives_a_failover(resolution: str, archives: Path, tmp_path: Path) -> None:
    folder = tmp_path / "environment"
    run(sys.executable, "-m", "venv", "--without-pip", folder)
    install = (sys.executable, "-m", "uv", "pip", "install", "--python", folder)
    # Listing the dependencies makes them direct ones. Their own dependencies stay at the highest.
    wanted = (*third_party(), *map(str, archives.glob("*.whl")))
    run(*install, f"--resolution={resolution}", "--only-binary=:all:", *wanted, cwd=tmp_path)

    test = Path(shutil.copy(ROOT / "examples/aiortc_cluster/test_failover.py", tmp_path))
    over_tcp = test.read_text().replace('transport="webrtc"', 'transport="tcp"')
    assert over_tcp != test.read_text()
    (tmp_path / "test_tcp.py").write_text(over_tcp)
    assert "2 passed" in run(folder / "bin/pytest", test, "test_tcp.py", cwd=tmp_path)
    for command in ("run", "web", "introducer"):
        run(folder / "bin/wraft", command, "--help")
