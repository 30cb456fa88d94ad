"""`wraft lock` runs a command while a lock is held."""

from __future__ import annotations

import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, Result, wraft
from wraft.node._errors import ExitCode

pytestmark = only_tcp


@pytest.fixture
def member(new_cluster: Cluster) -> MemberProcess:
    return new_cluster.start_single("a")


class Program:
    """A `wraft` process."""

    def __init__(self, *arguments: str | Path) -> None:
        self.process = subprocess.Popen(
            [sys.executable, "-m", "wraft", *map(str, arguments)],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,  # Without a terminal, as in cron.
        )

    def line(self) -> str:
        """Return the next line of its output."""
        assert self.process.stdout is not None
        return self.process.stdout.readline()

    def end(self) -> tuple[int, str]:
        """Wait for its end, and return its exit code and its errors."""
        _, error = self.process.communicate(timeout=TIMEOUT)
        return self.process.returncode, error


@pytest.fixture
def programs() -> Iterator[list[Program]]:
    started: list[Program] = []
    yield started
    for program in started:
        program.process.kill()
        program.process.communicate()


SLEEP = ("sh", "-c", "echo $WRAFT_LOCK_TOKEN; exec sleep 1000")
STUBBORN = 'trap "" TERM; echo started; sleep 20; echo survived'


def lock(programs: list[Program], member: MemberProcess, *options: str) -> Program:
    """Hold the lock "backup", and wait until its command runs."""
    program = Program("lock", "backup", "--data", member.directory, *options, "--", *SLEEP)
    programs.append(program)
    assert int(program.line()) > 0
    return program


def run(member: MemberProcess, *command: str) -> Result:
    """Run a command with the lock "backup", if it is free in time."""
    return wraft("lock", "backup", "--data", member.directory, "--wait", "5", "--", *command)


def test_the_exit_code_is_that_of_the_command(member: MemberProcess) -> None:
    assert run(member, "sh", "-c", "exit 7").code == 7
    assert run(member, "sh", "-c", "kill -TERM $$").code == 128 + signal.SIGTERM
    missing = run(member, "no-such-program", "--help")
    assert (missing.code, missing.error) == (
        127,
        "wraft: no-such-program: No such file or directory\n",
    )


def test_a_cluster_that_is_slower_than_the_wait_is_no_lock_that_is_held(
    member: MemberProcess,
) -> None:
    assert member.call("lock backup --wait 0.000001 true").code == 0


def test_one_program_at_a_time_has_the_lock(member: MemberProcess, programs: list[Program]) -> None:
    first = lock(programs, member)
    refused = member.call("lock backup --wait 0.1 true")
    assert refused.code == ExitCode.LOCK_HELD, "1 would be that of a command that failed"
    assert "the lock backup is held by " in refused.error

    assert member.call("lock backup --wait 0 true") == refused

    first.process.terminate()  # The command gets the signal.
    assert first.end() == (128 + signal.SIGTERM, "")
    assert member.call("lock backup --wait 0 true").code == 0


def test_a_signal_reaches_a_command_that_has_just_started(
    member: MemberProcess, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Terminated(subprocess.Popen[bytes]):
        def __init__(self, *arguments: Any, **options: Any) -> None:
            super().__init__(*arguments, **options)
            signal.raise_signal(signal.SIGTERM)

    monkeypatch.setattr(subprocess, "Popen", Terminated)
    assert run(member, "sleep", "1000") == Result(128 + signal.SIGTERM, "", "")


def test_a_lost_lock_ends_the_command(member: MemberProcess, programs: list[Program]) -> None:
    holder = lock(programs, member, "--ttl", "2")
    member.kill()
    code, error = holder.end()
    assert code == ExitCode.LOCK_LOST
    assert "the lock backup could not be renewed: sh was terminated" in error


def test_a_script_and_its_children_end_before_the_next_holder_starts(
    new_cluster: Cluster, member: MemberProcess, programs: list[Program], tmp_path: Path
) -> None:
    """The child survives SIGTERM, and has a file lock for as long as it runs."""
    learner = new_cluster.member("b", "--target-size", "1")
    learner.start()
    learner.run("put", "key", "value")
    file = tmp_path / "running"
    child = f'exec 9>{file}; flock 9; trap "echo warned" TERM; echo started; '
    script = ("sh", "-c", f"sh -c '{child} for i in $(seq 200); do sleep 0.1; done'; echo done")
    holder = Program("lock", "backup", "--data", learner.directory, "--ttl", "4", "--", *script)
    programs.append(holder)
    assert holder.line() == "started\n"
    learner.kill()
    is_alone = ("flock", "--nonblock", file, "true")
    assert wraft("lock", "backup", "--data", member.directory, "--", *is_alone).code == 0
    assert holder.line() == "warned\n"
    assert holder.end()[0] == ExitCode.LOCK_LOST


def test_after_a_signal_the_lock_is_held_while_the_children_of_a_script_clean_up(
    member: MemberProcess, programs: list[Program], tmp_path: Path
) -> None:
    job, done = tmp_path / "job.sh", tmp_path / "done"
    job.write_text(
        f"trap 'echo cleaning up; until [ -e {done} ]; do sleep 0.1; done; exit' TERM\n"
        "echo started; while true; do sleep 0.1; done\n"
    )
    script = ("sh", "-c", f"sh {job}; sleep 60")
    holder = Program("lock", "backup", "--data", member.directory, "--ttl", "100", "--", *script)
    programs.append(holder)
    assert holder.line() == "started\n"
    holder.process.terminate()
    assert holder.line() == "cleaning up\n"
    second = member.call("lock backup --wait 0.5 true")
    done.touch()
    assert second.code == ExitCode.LOCK_HELD
    assert holder.end()[0] == 128 + signal.SIGTERM


def test_a_command_that_ends_without_a_majority_keeps_its_exit_code(member: MemberProcess) -> None:
    """It had the lock to its end."""
    script = f"kill -KILL {member.report['pid']}; exit 17"
    options = ("--ttl", "3", "--timeout", "3")
    ended = wraft("lock", "backup", "--data", member.directory, *options, "--", "sh", "-c", script)
    assert (ended.code, ended.error) == (17, "")


def test_tokens_rise_after_each_restore_of_a_backup(member: MemberProcess, tmp_path: Path) -> None:
    def token() -> int:
        run(member, "sh", "-c", f"echo $WRAFT_LOCK_TOKEN > {tmp_path}/token")
        return int((tmp_path / "token").read_text())

    member.run("backup", tmp_path / "backup")
    tokens = [token()]
    for _ in range(2):
        member.kill()
        shutil.rmtree(member.directory)
        member.run("restore", tmp_path / "backup", "--state", "coordination")
        member.start()
        tokens.append(token())
    assert tokens[0] < tokens[1] < tokens[2]


def test_a_killed_program_takes_its_command_with_it(
    member: MemberProcess, programs: list[Program]
) -> None:
    """Nobody would renew its lock."""
    script = ("sh", "-c", f"sh -c '{STUBBORN}'; echo done")
    holder = Program("lock", "backup", "--data", member.directory, "--", *script)
    programs.append(holder)
    assert holder.line() == "started\n"
    holder.process.kill()
    assert holder.process.stdout is not None
    assert holder.process.stdout.read() == ""  # The command had the other end of the pipe.
