"""A program that is paused while it has a lock."""

from __future__ import annotations

import asyncio
import signal
import sys
from pathlib import Path

from wraft import coordination
from wraft.coordination import Coordination
from wraft.node.testing import LocalCluster

PROGRAM = Path(__file__).with_name("lock_holder.py")


async def test_a_paused_program_loses_its_lock_and_learns_it_when_it_continues(
    tmp_path: Path,
) -> None:
    async with LocalCluster(Coordination, directory=tmp_path, transport="webrtc") as members:
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, str(PROGRAM), members.cluster_key, members.introducer),
            stdout=asyncio.subprocess.PIPE,
        )
        assert process.stdout is not None
        try:
            async with asyncio.timeout(members.timeout):
                old = int(await process.stdout.readline())
                process.send_signal(signal.SIGSTOP)
                async with coordination.Cluster(members[1]).lock("job") as lock:
                    assert lock.token > old
                    process.send_signal(signal.SIGCONT)
                    assert await process.stdout.readline() == b"lost\n"
                    assert lock.is_held
                assert await process.wait() == 0
        finally:
            if process.returncode is None:
                process.kill()
                await process.wait()
