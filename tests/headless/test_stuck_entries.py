"""`force-new-cluster --skip` gets real servers past an entry, however `apply` fails.

`tests/docs` follows the how-to, whose command loops forever.
"""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import STEADY, Cluster, MemberProcess
from tests.waiting import wait_until
from wraft.node._errors import ExitCode

pytestmark = only_tcp

SKIP = "force-new-cluster --skip"

PROGRAM = """
import os
from pathlib import Path
from msgspec import Struct
from wraft.core import Context

class Words(Struct):
    words: list[str] = []

    def apply(self, word: str | int, context: Context) -> int:
        self.words.append(str(word))
        if word == 1 and Path.cwd().name == "small":
            raise MemoryError
        if word == "recurse":
            self.apply(word, context)
        if word == "die":
            os._exit(70)
        return len(self.words)
"""


def program(directory: Path) -> Path:
    directory.mkdir()
    (directory / "words.py").write_text(PROGRAM)
    return directory


@pytest.fixture
def members(new_cluster: Cluster, tmp_path: Path) -> list[MemberProcess]:
    """Three voters that have applied "before". The first one leads, and has more memory."""
    small, large = program(tmp_path / "small"), program(tmp_path / "large")
    members = [new_cluster.member(name, state="words:Words") for name in "abc"]
    for member, directory in zip(members, (large, small, small), strict=True):
        member.program = directory
        member.start_without_waiting(*STEADY)
    members[0].init()
    for member in members:
        member.run("wait")
    members[0].run("transfer", members[0].node_id)
    members[0].run("propose", '"before"')
    return members


def named_entry(member: MemberProcess) -> str:
    """Return the entry that the log, `status` and `doctor` say to skip."""
    wait_until(lambda: bool(member.events("StuckEntry")))
    status, doctor = member.call("status"), member.call("doctor")
    texts = (member.log, status.out + status.error, doctor.out)
    commands = [
        re.findall(r"`wraft\s+force-new-cluster\s+--skip\s+(\d+)\s+--data", text)[0]
        for text in texts
    ]
    assert (len(set(commands)), doctor.code) == (1, 1)
    return str(commands[0])


def skip_at(member: MemberProcess, entry: str) -> str:
    """Return the value of `--survivor` for the others."""
    return str(re.findall(r"--survivor (\S+)", member.run(SKIP, entry, "--yes"))[0])


def skip_everywhere(members: list[MemberProcess], survivor: MemberProcess, entry: str) -> None:
    """Follow the how-to: a member that may have more than the survivor takes its place.

    That also happens if the kills have left the logs with the NOOPs of different leaders.
    """
    token = skip_at(survivor, entry)
    assert "just start it" in survivor.call(SKIP, entry, "--survivor", token).error
    name, term, index, checksum = token.split(":")
    longer = f"{name}:{term}:{index}0:{checksum}"
    left = [member for member in members if member is not survivor]
    while left:
        member = left.pop(0)
        for wrong in (entry, "--survivor", longer), (f"{entry}0", "--survivor", token):
            assert "printed this --survivor value" in member.call(SKIP, *wrong).error
        result = member.call(SKIP, entry, "--survivor", token)
        if result.code != 0:
            assert "Make this member the survivor" in result.error
            left.append(survivor)
            survivor, token = member, skip_at(member, entry)


def finish(members: list[MemberProcess], survivor: MemberProcess, entry: str) -> list[str]:
    """Skip the entry, start all members, write, and return the words that all of them have."""
    skip_everywhere(members, survivor, entry)
    for member in members:
        member.program = members[-1].program
        member.start_without_waiting()
    for member in members:
        member.run("wait")
    members[0].run("propose", '"after"')
    (state,) = {member.run("state") for member in members}
    words: list[str] = json.loads(state)["words"]
    return words


def test_a_command_that_only_the_leader_knows_is_skipped_and_later_writes_stay(
    new_cluster: Cluster, members: list[MemberProcess]
) -> None:
    leader, behind, complete = members
    leader.run("propose", "1")
    entry = named_entry(behind)
    behind.kill()
    leader.run("propose", '"later"')
    leader.run("snapshot")
    assert "stop it first" in complete.call(SKIP, entry, "--yes").error
    new_cluster.kill()
    assert "applied in the snapshot" in leader.call(SKIP, entry, "--yes").error
    assert "pass --yes" in behind.call(SKIP, entry).error

    refused = complete.call(SKIP, entry, "--survivor", skip_at(behind, entry))
    assert (refused.code, "would be LOST" in refused.error) == (1, True)
    assert finish(members, complete, entry) == ["before", "later", "after"]


def test_a_command_that_kills_its_leader_and_then_each_next_one_is_skipped(
    new_cluster: Cluster, members: list[MemberProcess]
) -> None:
    leader = members[0]
    assert leader.call("propose", '"die"').code != 0
    wait_until(lambda: len(new_cluster.running) <= 1)
    new_cluster.kill()
    for member in members:
        member.start_without_waiting()
    wait_until(lambda: len(new_cluster.running) <= 1)
    new_cluster.kill()
    died = [member for member in members if "--skip" in member.call("status").error]
    stuck = next(member for member in died if member.events("StuckEntry"))
    assert finish(members, stuck, named_entry(stuck)) == ["before", "after"]


def test_a_command_that_recurses_is_skipped_after_restarts(
    new_cluster: Cluster, members: list[MemberProcess]
) -> None:
    assert members[0].call("propose", '"recurse"').code == ExitCode.OUTCOME_UNKNOWN
    new_cluster.kill()
    for member in members:
        member.start_without_waiting()
    wait_until(lambda: all("none can apply" in member.call("status").out for member in members))
    entry = named_entry(members[1])
    new_cluster.kill()
    assert finish(members, members[1], entry) == ["before", "after"]


def test_two_survivors_take_no_write_until_one_of_them_is_chosen(
    new_cluster: Cluster, members: list[MemberProcess]
) -> None:
    first, second, third = members
    first.run("propose", "1")
    entry = named_entry(second)
    named_entry(third)
    new_cluster.kill()
    skip_at(second, entry)
    third.run(SKIP, entry, "--survivor", skip_at(first, entry))
    first.start()
    second.start()
    third.start()
    wait_until(lambda: bool(first.status["peers"]["other_clusters"]))
    for survivor in first, second:
        assert survivor.call("propose", '"lost"', "--timeout", "0.5").code != 0
    for member in second, third:  # The third one may have joined either survivor.
        member.stop()
    for member in second, third:
        shutil.rmtree(member.directory)
        member.start()
    first.run("propose", '"after"', "--timeout", "60")
    second.run("wait")
    assert json.loads(second.run("state"))["words"] == ["before", "after"]
