"""The benchmark of all features runs."""

import asyncio
import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.features import peer
from benchmarks.features.__main__ import main
from benchmarks.features.cases import Sizes
from benchmarks.features.clusters import memory_of
from benchmarks.features.report import AFTER, BEFORE, ETCD, table
from benchmarks.features.rows import ROWS

SMALL = (
    "--rounds 1 --seconds 0.05 --watchers 3 --listed 20 --large 100 --in-flight 4 --stored 20"
    " --items 20 --refused 20 --commands 10 --lists 5"
)
CHILD_BYTES = 50_000_000
PARENT = f"""
import os, sys
if os.fork() == 0:
    data = b"x" * {CHILD_BYTES}
    print(flush=True)
    sys.stdin.read()
else:
    os.wait()
"""

on_linux = pytest.mark.skipif(sys.platform != "linux", reason="it reads /proc")


def test_the_table_compares_each_version_with_its_peer() -> None:
    samples = {
        BEFORE: {"list": [0.03, 0.04, 0.09], "draft": [0.002], "released": [0.0001]},
        AFTER: {"list": [0.02], "draft": [0.0001], "released": [0.00005]},
        ETCD: {"list": [0.01]},
    }
    rows = [row for row in ROWS if row.name in {"draft", "list"}]
    *_, draft, listing = table(rows, [BEFORE, AFTER], samples, Sizes()).splitlines()
    assert draft.endswith("| 20.0 | 2.00 | 0.0500 |")
    assert listing == (
        "| listing 10,000 keys, ms | 40.0 (30.0 to 90.0) | 20.0 (20.0 to 20.0)"
        " | etcd: 10.0 (10.0 to 10.0) | 4.00 | 2.00 | 0.500 |"
    )


@on_linux
@pytest.mark.nightly
def test_the_memory_of_a_member_includes_its_children() -> None:
    command, pipe = [sys.executable, "-c", PARENT], subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe) as parent:
        assert parent.stdout is not None
        parent.stdout.readline()
        assert CHILD_BYTES < memory_of(parent.pid) < 2 * CHILD_BYTES


@on_linux
@pytest.mark.nightly
@pytest.mark.timeout(900)  # It takes minutes on a busy machine.
def test_every_row_is_measured(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert asyncio.run(main([*SMALL.split(), "--data", str(tmp_path)])) == 0
    output = capsys.readouterr().out
    _, _, *lines = (line.split(" | ") for line in output.splitlines() if line.startswith("|"))
    assert len(lines) == len(ROWS)
    assert all(cells[1][0].isdigit() for cells in lines)
    assert peer.missing_programs() or "not measured" not in output
