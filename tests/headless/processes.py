"""Members in processes of their own, controlled by the command `wraft`."""

from __future__ import annotations

import asyncio
import io
import json
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stderr, redirect_stdout, suppress
from pathlib import Path
from typing import Any, NamedTuple

from tests.waiting import wait_until
from tools.harness.ports import free_ports
from wraft.cli import main
from wraft.node._client.command_connection import call_member
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.requests import GetStatus, Init
from wraft.node._service.control_socket import LocalConnector

TIMEOUT = 90.0
"""Seconds after which a test fails. Long enough for a busy machine."""
STEADY = ("--election-timeout", "6")
"""With these options a leader stays although a busy machine pauses it."""
_WAIT_FOR_A_LEADER = {"backup", "delete", "get", "propose", "put", "state", "token"}
"""After a restart, a busy machine can take longer than their default timeout."""


class Result(NamedTuple):
    """The exit code and the output of a command."""

    code: int
    out: str
    error: str


def wraft(*arguments: str | Path, stdin: str = "") -> Result:
    """Run a command in this process, which is faster than a new one."""
    out, error = io.StringIO(), io.StringIO()
    original, sys.stdin = sys.stdin, io.TextIOWrapper(io.BytesIO(stdin.encode()), "utf-8")
    try:
        with redirect_stdout(out), redirect_stderr(error):
            code = _without_a_loop([*map(str, arguments)])
    finally:
        sys.stdin = original
    return Result(code, out.getvalue(), error.getvalue())


def _without_a_loop(arguments: list[str]) -> int:
    """A command starts its own event loop, so an async test must run it in another thread."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        pass
    else:
        with ThreadPoolExecutor(1) as thread:
            return thread.submit(main, arguments).result()
    return main(arguments)


def wraft_process(*arguments: str | Path) -> Result:
    """Run a command in a new process. `wraft run` needs one for its signal handlers."""
    process = subprocess.run(
        [sys.executable, "-m", "wraft", *map(str, arguments)],
        check=False,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
        stdin=subprocess.DEVNULL,
    )
    return Result(process.returncode, process.stdout, process.stderr)


def open_files() -> set[tuple[str, Path]]:
    """Return what this process has open: files, sockets and pipes."""
    found = set()
    for link in list(Path("/proc/self/fd").iterdir()):
        with suppress(FileNotFoundError):
            found.add((link.name, link.readlink()))
    return found


def init(directory: Path, *, alone: bool) -> None:
    """Found a cluster at the member in this directory, as soon as it runs. Prints nothing."""
    member = LocalConnector(directory)

    def runs() -> bool:
        with suppress(RequestFailed):
            return bool(call_member(member, GetStatus()))
        return False

    def found() -> None:
        wait_until(runs)
        call_member(member, Init(TIMEOUT, alone))

    with ThreadPoolExecutor(1) as thread:  # The test may have an event loop.
        thread.submit(found).result()


class MemberProcess:
    """`wraft run` with a data directory. It can be stopped and started again."""

    def __init__(self, directory: Path, *options: str | Path) -> None:
        self.directory = directory
        self.options = options
        self._log = directory.with_name(f"{directory.name}.log")
        self._forgotten_lines = 0
        self._process: subprocess.Popen[bytes] | None = None
        self.program: Path | None = None
        """The directory with the module of its State; None: it is installed."""
        self.host: tuple[str, ...] = ()
        """The start of a command that runs on its host."""

    def start(self, *options: str | Path) -> None:
        """Start the process, and wait until the member takes commands."""
        self.start_without_waiting(*options)
        wait_until(lambda: not self.is_running or bool(self.call("status").out))
        assert self.is_running, self.log

    def start_alone(self, *options: str | Path) -> None:
        """Start the process, and found a cluster that others join later."""
        self.start(*options)
        self.init(alone=True)

    def init(self, *, alone: bool = False) -> None:
        """Found the cluster, as `wraft init` does."""
        init(self.directory, alone=alone)

    def start_without_waiting(self, *options: str | Path) -> None:
        assert self._process is None
        given = _use_last_introducer([*map(str, self.options), *map(str, options)])
        command = ["run", "--data", str(self.directory), "--json", *given]
        with self._log.open("a") as log:
            self._process = subprocess.Popen(
                [*self.host, sys.executable, "-m", "wraft", *command],
                stdout=log,
                stderr=log,
                stdin=subprocess.DEVNULL,
                cwd=self.program,
            )

    @property
    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def log(self) -> str:
        return self._log.read_text()

    def events(self, kind: str) -> list[dict[str, Any]]:
        """Return the logged events of this kind, of all runs since `forget_events`."""
        complete = self.log.split("\n")[self._forgotten_lines : -1]
        lines = [json.loads(line) for line in complete]
        return [line for line in lines if line.get("event") == kind]

    def forget_events(self) -> None:
        """Hide what an earlier test has made this member log."""
        self._forgotten_lines = self.log.count("\n")

    def signal(self, number: signal.Signals) -> None:
        assert self._process is not None
        self._process.send_signal(number)

    def wait(self) -> int:
        """Wait until the process ends, and return its exit code."""
        assert self._process is not None
        code = self._process.wait(TIMEOUT)
        self._process = None
        return code

    def stop(self) -> int:
        self.signal(signal.SIGTERM)
        return self.wait()

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self.wait()

    # --- commands -------------------------------------------------------------------------------

    def call(self, command: str, *arguments: str | Path) -> Result:
        """Run a command like "get" or "members list" on this member."""
        return wraft(*command.split(), *arguments, "--data", self.directory)

    def run(self, command: str, *arguments: str | Path) -> str:
        """Run a command that must succeed, and return what it printed."""
        words = command.split()
        if words[0] in _WAIT_FOR_A_LEADER and "--timeout" not in (*words, *arguments):
            arguments = (*arguments, "--timeout", str(TIMEOUT))
        result = self.call(command, *arguments)
        assert result.code == 0, (command, arguments, result, self.log)
        return result.out

    def call_briefly(self, command: str, seconds: float) -> Result:
        """Run a command that waits in vain. Repeat it if the time was too short to connect."""
        end = time.monotonic() + TIMEOUT
        while True:
            result = self.call(command, "--timeout", str(seconds))
            if result.code != ExitCode.NOT_RUNNING or time.monotonic() >= end:
                return result

    @property
    def report(self) -> dict[str, Any]:
        """The output of `status --json`, whatever its exit code says about the cluster."""
        result = self.call("status", "--json")
        assert result.out, (result, self.log)
        report: dict[str, Any] = json.loads(result.out)
        return report

    @property
    def status(self) -> dict[str, Any]:
        status: dict[str, Any] = self.report["status"]
        return status

    @property
    def local_values(self) -> dict[str, str]:
        """The keys and values that this member has applied, without asking a leader."""
        values: dict[str, str] = json.loads(self.run("state", "--local"))["values"]
        return values

    @property
    def node_id(self) -> str:
        return str(json.loads((self.directory / "member.json").read_text())["node_id"])


def _use_last_introducer(options: list[str]) -> list[str]:
    """Leave out all introducers but the last one, which a test has given."""
    introducers = [place for place, option in enumerate(options) if option == "--introducer"]
    for place in reversed(introducers[:-1]):
        del options[place : place + 2]
    return options


class Cluster:
    """The members with one cluster key. Its processes run until `kill`.

    :param introducer: "": the members use TCP
    """

    def __init__(self, directory: Path, introducer: str) -> None:
        self.directory = directory
        self.introducer = introducer
        self.addresses: list[str] = []
        self.members: list[MemberProcess] = []
        self.key_file = directory / "cluster.key"
        assert wraft("new", "--out", self.key_file).code == 0

    @property
    def network(self) -> tuple[str, str]:
        """The options with which a new member finds the others."""
        if self.introducer:
            return ("--introducer", self.introducer)
        return ("--join", ",".join(self.addresses) or "127.0.0.1:9")

    @property
    def options(self) -> tuple[str | Path, ...]:
        """The options of a new member."""
        return ("--key-file", self.key_file, *self.network)

    @property
    def key(self) -> str:
        return self.key_file.read_text().strip()

    @property
    def token_file(self) -> Path:
        """A file with a token that has all rights. The first use creates it, and needs a leader."""
        file = self.directory / "client.token"
        if not file.exists():
            rights = ("--read", "--propose", "--admin")
            self.running[0].run("token create", *rights, "--out", file, "--timeout", str(TIMEOUT))
        return file

    @property
    def token(self) -> str:
        return self.token_file.read_text().strip()

    @property
    def running(self) -> list[MemberProcess]:
        return [member for member in self.members if member.is_running]

    def address_of(self, member: MemberProcess) -> str:
        """Return where a member accepts TCP connections."""
        return self.addresses[self.members.index(member)]

    def member(self, name: str, *options: str, state: str = "coordination") -> MemberProcess:
        """Return a new member that is not started."""
        if not self.introducer:
            (port,) = free_ports(1)
            self.addresses.append(f"127.0.0.1:{port}")
            options = ("--listen", self.addresses[-1], *options)
        member = MemberProcess(self.directory / name, *self.options, "--state", state, *options)
        self.members.append(member)
        return member

    def start_single(self, name: str, *, state: str = "coordination") -> MemberProcess:
        """Start a complete cluster of one member."""
        member = self.member(name, "--target-size", "1", state=state)
        member.start_alone()
        member.run("wait")
        return member

    def start_three(self) -> None:
        """Start a complete cluster of three members."""
        members = [self.member(name) for name in "abc"]
        members[0].start_alone()
        for member in members[1:]:
            member.start()
        for member in members:
            member.run("wait")

    def leader(self) -> MemberProcess:
        """Wait until all running members have the same leader, and return it."""
        leaders: list[MemberProcess] = []

        def agree() -> bool:
            ids = {member.status["leader"] for member in self.running}
            leaders[:] = [member for member in self.running if {member.node_id} == ids]
            return len(leaders) == 1

        wait_until(agree)
        return leaders[0]

    def kill(self) -> None:
        for member in self.members:
            member.kill()
