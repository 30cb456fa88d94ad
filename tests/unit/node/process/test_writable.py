"""A member will restart as soon as its disk is writable."""

import asyncio
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.small_disk import occupy, small_disk
from wraft.node._cli.doctor import examine_member
from wraft.node._process import member_process

pytestmark = pytest.mark.real_clock


async def test_it_waits_until_there_is_space(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(member_process, "DISK_INTERVAL", 0.01)
    with small_disk(tmp_path / "disk", 2 * 2**20) as disk:
        ballast = occupy(disk)
        waiting = asyncio.create_task(member_process.wait_until_writable(disk))
        await asyncio.sleep(0.1)
        assert not waiting.done()
        findings = await asyncio.to_thread(lambda: list(examine_member(disk)))
        assert {finding.subject for finding in findings if finding.is_problem} == {"member", "disk"}
        assert findings[0].text.startswith(
            "The member will restart as soon as its disk is writable"
        )
        ballast.unlink()
        await waiting
        assert list(disk.iterdir()) == []
