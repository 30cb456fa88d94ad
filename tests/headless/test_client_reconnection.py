"""A client leaves a member that does not serve it, and continues in forked processes."""

from __future__ import annotations

import asyncio
import logging
import signal
import subprocess
import sys

import pytest

from tests.headless import forking_client
from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster
from wraft.coordination import Cluster as Keys
from wraft.coordination import Coordination
from wraft.node import Client

pytestmark = only_tcp


async def test_a_lock_is_kept_when_its_member_is_stopped(
    cluster: Cluster, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "wraft.node")
    leader = cluster.leader()
    async with (
        Client(Coordination, cluster.address_of(leader), cluster.token, timeout=TIMEOUT) as client,
        Keys(client).lock("job") as lock,
    ):
        leader.signal(signal.SIGSTOP)
        try:
            await Keys(client).put("while stopped", "once", revision=0)
        finally:
            leader.signal(signal.SIGCONT)
        assert lock.is_held
    assert "nothing received for 1.5 seconds" in caplog.text
    await asyncio.to_thread(leader.run, "wait")


def test_a_client_that_was_used_before_a_fork_works_in_each_child(cluster: Cluster) -> None:
    program = [sys.executable, "-W", "error", forking_client.__file__]
    done = subprocess.run(
        [*program, cluster.address_of(cluster.running[0]), cluster.token],
        check=False,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )
    assert (done.stdout, done.stderr, done.returncode) == ("4\n", "", 0)
