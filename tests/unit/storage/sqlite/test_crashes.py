"""Wherever the process of a member is killed, the next one loads all acknowledged records."""

import os
import random
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import loaded, names
from tests.unit.storage.sqlite.victim import check

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

VICTIM = Path(__file__).with_name("victim.py")
KILLED = {-signal.SIGKILL, -signal.SIGXFSZ}


class Member:
    """A member that is killed and started again on one file."""

    def __init__(self, path: Path, outstanding: int) -> None:
        self.path = path
        self.acknowledged = 0
        self.deaths = 0
        self.process = subprocess.Popen(
            [sys.executable, VICTIM, path, str(outstanding)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            bufsize=1,
        )

    def run(self, when: str, count: int = 0, kill_after: int | None = None) -> None:
        """Run the member once; see `victim.py`. Kill it after so many acknowledgements."""
        assert self.process.stdin
        assert self.process.stdout
        self.process.stdin.write(f"{when} {count}\n")
        process = 0
        for line in self.process.stdout:
            match line.split():
                case ["run", number]:
                    process = int(number)
                case ["found", last]:
                    self.check(int(last), f"{when} {count}")
                case ["ack", number]:
                    self.acknowledged = int(number)
                    if kill_after is not None:
                        kill_after -= 1
                        if kill_after == 0:
                            os.kill(process, signal.SIGKILL)
                case ["over", status]:
                    assert int(status) in {0, *KILLED}, f"{when} {count}: exit status {status}"
                    self.deaths += status != "0"
                    return
        raise AssertionError("victim.py has stopped")

    def check(self, last: int, where: str) -> None:
        assert last >= self.acknowledged, (
            f"before {where}: record {self.acknowledged} was acknowledged, but {last} is the last"
        )
        self.acknowledged = last


@pytest.fixture(params=[5, 1])
def member(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Member]:
    """A member whose commits have several records, or one."""
    member = Member(tmp_path / "member.db", request.param)
    try:
        yield member
    finally:
        member.process.kill()
        member.process.communicate()


async def check_file(member: Member) -> None:
    member.check(check(await loaded(member.path)), "the end")


async def test_killed_before_or_after_a_commit(member: Member) -> None:
    for count in range(1, 8):
        member.run("before", count)
        member.run("after", count)
    assert member.deaths == 14
    await check_file(member)


async def test_killed_between_the_statements_of_a_checkpoint(member: Member) -> None:
    for count in range(1, 40, 2):
        member.run("statement", count)
    assert member.deaths == 20
    await check_file(member)


async def test_killed_inside_statements(member: Member) -> None:
    for count in (*range(1, 30, 3), *range(30, 900, 80)):
        member.run("inside", count)
    assert member.deaths > 18
    await check_file(member)


async def test_killed_while_a_page_is_written(member: Member) -> None:
    """A write beyond the limit is cut there, and the next one kills. So half a page remains."""
    for count in range(4096 * 10, 4096 * 22, 3001):
        member.run("byte", count)
    assert member.deaths > 5
    await check_file(member)


async def test_killed_at_any_time(member: Member) -> None:
    seed = random.randrange(10**9)
    print(f"seed {seed}")
    rng = random.Random(seed)
    for _ in range(15):
        member.run("any", kill_after=rng.randrange(1, 120))
    assert member.deaths == 15
    await check_file(member)


async def test_a_member_that_stops_leaves_no_write_ahead_log(member: Member) -> None:
    member.run("never")
    assert member.deaths == 0
    assert names(member.path.parent) == ["member.db", "member.db-lock"]
    await check_file(member)
