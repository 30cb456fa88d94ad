"""Three servers, each started with one command, while programs write and something fails.

No acknowledged write is lost, and the cluster recovers without a person. `test_updates.py` updates
servers, and `hosts/test_servers.py` has a network that fails.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.headless.processes import Cluster, MemberProcess
from tests.headless.writers import writing
from tests.unit.storage.sqlite.small_disk import occupy, small_disk
from tests.waiting import wait_until

pytestmark = [
    pytest.mark.nightly,
    pytest.mark.parametrize("introducer_url", ["tcp"], indirect=True),
]


def start_servers(new_cluster: Cluster) -> list[MemberProcess]:
    """Start three members with the same command."""
    members = [new_cluster.member(name) for name in "abc"]
    for member in members:
        member.start_without_waiting()
    members[0].init()
    for member in members:
        member.run("wait")
    return members


def test_a_server_with_a_full_disk_continues_when_there_is_space(
    new_cluster: Cluster, tmp_path: Path
) -> None:
    with small_disk(tmp_path / "disk", 8 * 2**20) as disk:
        (new_cluster.directory / "b").symlink_to(disk)
        members = start_servers(new_cluster)
        with writing(members) as writers:
            ballast = occupy(disk)
            wait_until(lambda: "will restart as soon as the disk is writable" in members[1].log)
            assert "will restart as soon as its disk is writable" in members[1].call("status").error
            writers.wait_for_writes()
            ballast.unlink()
        new_cluster.kill()
