"""Clients, members in a program, and the pytest plug-in need nothing that Windows lacks."""

import subprocess
import sys
from pathlib import Path

from tests.headless.processes import TIMEOUT

LIKE_WINDOWS = """
import asyncio, os, shutil, signal, socket, sys, pytest
from filelock import FileLock  # It has other calls for Windows.

for module in ("fcntl", "resource", "pwd", "grp", "termios"):
    sys.modules[module] = None
for name in ("O_CLOEXEC", "O_DIRECTORY", "pread", "pwrite", "register_at_fork", "memfd_create"):
    vars(os).pop(name, None)
del signal.SIGHUP, signal.SIGKILL, asyncio.open_unix_connection, asyncio.start_unix_server
sys.exit(pytest.main(["-q", "-p", "no:xdist", "-p", "no:playwright", "-p", "no:hypothesispytest"]))
"""

TEST = """
import pytest

from wraft.coordination import Cluster, Coordination
from wraft.node import ALL_RIGHTS, Client, Member


@pytest.fixture
def anyio_backend():
    return "asyncio"


@pytest.mark.anyio
async def test_the_fixture(raft_cluster):
    cluster = await raft_cluster(state=Coordination)
    await Cluster(cluster[0]).put("colour", "red")
    await cluster.kill(0)
    await cluster.restart(0)
    assert await Cluster(cluster[0]).get("colour") == "red"


@pytest.mark.anyio
async def test_a_client(tmp_path):
    key = "0" * 32
    member = Member(Coordination(), key, listen="127.0.0.1:0", data_directory=tmp_path)
    async with member:
        await member.init(alone=True)
        token = await member.tokens.create(ALL_RIGHTS)
        async with Client(Coordination, f"127.0.0.1:{member.transport.port}", token) as client:
            async with Cluster(client).lock("backup") as lock:
                assert lock.is_held
"""


def test_a_cluster_and_its_client_work_without_the_modules_of_posix(tmp_path: Path) -> None:
    (tmp_path / "test_cluster.py").write_text(TEST)
    result = subprocess.run(
        [sys.executable, "-c", LIKE_WINDOWS],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
        check=False,
    )
    assert "2 passed" in result.stdout, result.stdout + result.stderr
