"""A released State that calls a library, and the versions of that library."""

import json
import os
import subprocess
import sys
from pathlib import Path

from tests.headless.processes import STEADY, TIMEOUT, Cluster, MemberProcess, Result
from tests.waiting import wait_until

STATE = "mailing:Mailing"
PLAIN, TAGGED = "you@example.org", "me+shop@example.org"

PROGRAM = """
from datetime import datetime

from msgspec import Struct

import addresses
from wraft.core import Refused, command, query


class Mailing(Struct):
    members: list[str] = []
    archive: str = ""
    sent_at: float = 0.0

    @command
    def add(self, address: str) -> None:
        if not addresses.is_valid(address):
            raise Refused("Check the address.")
        self.members.append(addresses.normalize(address))

    @query
    def last(self) -> list[str]:
        return self.members[-5:]

    @query
    def last_by_library(self) -> list[str]:
        return addresses.tail(self.members)  # This might modify the State, so it is guarded.

    @command
    def fill(self, size: int) -> None:
        self.archive = "x" * size

    @command
    def send(self, day: str) -> None:
        self.sent_at = datetime.fromisoformat(day).timestamp()
"""

_LIBRARY = """
def is_valid(address):
    return "@" in address and {}

def tail(items):
    return items[-5:]

def normalize(address):
    return {}
"""
_VERSIONS = {
    "lenient": ("1", "1", _LIBRARY.format("True", "address")),
    "strict": ("2", "1", _LIBRARY.format("'+' not in address", "address")),
    "untagging": ("2", "1", _LIBRARY.format("True", "address.replace('+shop', '')")),
    "harmless": ("2", "1", _LIBRARY.format("True", "address")),
    "unrelated": ("1", "2", _LIBRARY.format("True", "address")),
    "disguised": ("1", "1", _LIBRARY.format("'+' not in address", "address")),
}
"""The versions of the library and of an unrelated package, and the library's code."""


class Deployment:
    """The State in a folder, with an installation of each version beside it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.program = folder / "program"
        self.program.mkdir()
        (self.program / "mailing.py").write_text(PROGRAM)
        for name, (version, unrelated, code) in _VERSIONS.items():
            _install(folder / name, "addresses", version, code)
            _install(folder / name, "unrelated", unrelated, "")
        self.release()

    def environment(self, library: str, zone: str = "UTC0") -> dict[str, str]:
        return {"PYTHONPATH": str(self.folder / library), "TZ": zone}

    def release(self, *options: str) -> None:
        command = [sys.executable, "-m", "wraft", "release", STATE, *options]
        variables = os.environ | self.environment("lenient")
        subprocess.run(command, cwd=self.program, env=variables, check=True, timeout=TIMEOUT)

    def start(self, member: MemberProcess, library: str, zone: str = "UTC0") -> MemberProcess:
        variables = self.environment(library, zone)
        member.program = self.program
        member.host = ("env", *(f"{name}={value}" for name, value in variables.items()))
        member.start(*STEADY)
        return member

    def start_single(self, cluster: Cluster) -> MemberProcess:
        member = self.start(cluster.member("a", "--target-size", "1", state=STATE), "lenient")
        member.init(alone=True)
        member.run("wait")
        return member

    def start_three(self, cluster: Cluster, libraries: str) -> list[MemberProcess]:
        """Start a member with each library. The first one leads."""
        members = [cluster.member(name, state=STATE) for name in "abc"]
        for member, library in zip(members, libraries.split(), strict=True):
            self.start(member, library)
        members[0].init()
        for member in members:
            member.run("wait", "--timeout", str(TIMEOUT))
        members[0].run("transfer", members[0].node_id)
        return members


def _install(folder: Path, name: str, version: str, code: str) -> None:
    metadata = folder / f"{name}-{version}.dist-info"
    metadata.mkdir(parents=True)
    (metadata / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")
    (metadata / "RECORD").write_text(f"{name}.py,,\n")
    (folder / f"{name}.py").write_text(code)


def propose(member: MemberProcess, command: str, **arguments: object) -> Result:
    text = json.dumps({"type": command, **arguments})
    return member.call("propose", text, "--timeout", str(TIMEOUT))


def add(member: MemberProcess, *addresses: str) -> None:
    for address in addresses:
        result = propose(member, "add", address=address)
        assert result.code == 0, (result, member.log)


def served(member: MemberProcess) -> dict:
    """Return the state from the first linearizable read that succeeds."""
    results = []
    wait_until(lambda: results.append(member.call("state")) or results[-1].code == 0)
    return json.loads(results[-1].out)


def refusal(member: MemberProcess) -> str:
    """Wait until the member reports its replay, and check that it serves nothing."""
    wait_until(lambda: member.status["comparison"]["replay_differs"])
    assert member.call("state").code
    assert member.call("snapshot").code
    assert propose(member, "add", address="new@example.org").code
    assert member.call("doctor").code
    assert member.call("status").code
    error = member.status["state"]["error"]
    assert "The log is intact: undo that change" in error
    assert error in member.log
    return error
