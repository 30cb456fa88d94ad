"""Members, viewers and keepers of an earlier commit work with a leader that drops commands."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest

from tests.headless.processes import TIMEOUT, MemberProcess, wraft
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from tools.harness.upgrade import OldVersion, old_version

# The first test may have to install the old version.
pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

LARGE = "x" * 50_000

VIEWER = """
import asyncio, sys
from pathlib import Path
from wraft.coordination import Coordination
from wraft.core import Viewer
from wraft.transport.keeper import follow, view_key_of
from wraft.transport.keeper.native import NativePlatform

async def main(key_file, url, index):
    viewer, platform = Viewer(Coordination()), NativePlatform()
    key = await view_key_of(Path(key_file).read_text().strip(), platform)
    task = asyncio.create_task(follow(viewer, key, [url], platform, report=lambda _: None))
    while viewer.index < int(index) and viewer.error is None and not task.done():
        await asyncio.sleep(0.01)
    print(viewer.error or " ".join(sorted(viewer.state.values)))

asyncio.run(main(*sys.argv[1:]))
"""


class Kept:
    """A keeper with room for two large values, and its members."""

    def __init__(self, folder: Path, old: OldVersion) -> None:
        self.folder = folder
        self.old = old
        self.keeper = IntroducerProcess()
        self.members: list[MemberProcess] = []
        self.key = folder / "key"

    @property
    def url(self) -> str:
        return f"ws://127.0.0.1:{self.keeper.port}/keeper/v1"

    def start_keeper(self, *, is_old: bool) -> None:
        assert wraft("new", "--kept", "--out", self.key).code == 0
        with self.old.selected() if is_old else nullcontext():
            self.keeper.start("--keep", str(self.folder / "keeper"), "--keep-copy-bytes=130000")
        assert self.old.runs_in(self.keeper.pid) == is_old

    def add(self, name: str, *, is_old: bool) -> MemberProcess:
        options = ("--key-file", self.key, "--state", "coordination", "--keeper", self.url)
        self.members.append(MemberProcess(self.folder / name, *options))
        return self.start(self.members[-1], is_old=is_old)

    def start(self, member: MemberProcess, *, is_old: bool) -> MemberProcess:
        with self.old.selected() if is_old else nullcontext():
            member.start()
        assert self.old.runs_in(member._process.pid) == is_old
        return member

    def keys_of_old_viewer(self, index: int) -> str:
        command = [self.old.python, "-E", "-c", VIEWER, self.key, self.url, str(index)]
        return subprocess.check_output(command, cwd=self.folder, text=True, timeout=TIMEOUT).strip()


@pytest.fixture
def kept(tmp_path: Path) -> Iterator[Kept]:
    kept = Kept(tmp_path, old_version())
    yield kept
    for process in (*kept.members, kept.keeper):
        process.kill()


def keys_of(member: MemberProcess) -> str:
    return " ".join(sorted(json.loads(member.run("state"))["values"]))


def assert_identical(*members: MemberProcess) -> None:
    """Wait until the members have compared digests after a new write."""
    before = members[0].status["commit_index"]
    members[0].run("put", "small", str(before))
    wait_until(lambda: all(m.status["comparison"]["agreed_index"] > before for m in members))
    for member in members:
        assert member.status["comparison"]["mismatch"] is None
        assert member.status["error"] is None


@pytest.mark.parametrize("is_keeper_old", [False, True], ids=["new_keeper", "old_keeper"])
def test_old_members_follow_and_replay_a_log_with_dropped_commands(
    kept: Kept, *, is_keeper_old: bool
) -> None:
    kept.start_keeper(is_old=is_keeper_old)
    leader = kept.add("leader", is_old=False)
    leader.run("init")
    follower = kept.add("follower", is_old=True)
    follower.run("put", "a", LARGE)
    leader.run("put", "b", LARGE)
    assert follower.status["leader"] == leader.node_id

    assert "no room" in leader.call("put", "c", LARGE).error
    # It learns the outcome from the leader's answer, or else from applying the entry.
    assert re.search("no room|was not saved", follower.call("put", "d", LARGE).error)
    follower.run("put", "later", "value")
    assert_identical(leader, follower)
    expected = "a b later small"
    assert keys_of(follower) == expected
    assert kept.keys_of_old_viewer(leader.status["commit_index"]) == expected

    for member in kept.members:
        member.kill()  # No snapshot is taken, so everybody replays the dropped commands.
    assert keys_of(kept.start(follower, is_old=True)) == expected
    assert keys_of(kept.add("old_newcomer", is_old=True)) == expected
    assert keys_of(kept.start(leader, is_old=False)) == expected
    follower.kill()
    assert keys_of(kept.start(follower, is_old=False)) == expected
    follower.run("delete", "a")
    assert_identical(*kept.members)
    assert keys_of(leader) == "b later small"
