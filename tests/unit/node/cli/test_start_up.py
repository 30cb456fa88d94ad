"""The commands of clients start quickly: they load and compute only what they use."""

import hashlib
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from wraft.coordination import Coordination, _state
from wraft.core._files.sources import Sources
from wraft.core._release import catalog
from wraft.node.cli import ExitCode

OF_MEMBERS = [
    "aiortc",
    "anyio",
    "cryptography.x509",
    "sqlite3",
    "websockets",
    "wraft.core._api.node",
    "wraft.core._release.rules",
    "wraft.transport.tcp._transport",
]
OF_STATUS = [
    "wraft.core._consensus.state",
    "wraft.core._protection",
    "wraft.core._state_machine.state_machine",
    "wraft.transport.keeper",
    "wraft.transport.webrtc",
]
PROGRAM = f"""
import os, sys, wraft.cli
from wraft.core._release import catalog
catalog.extract = None
os.environ["WRAFT_TOKEN"] = "wraft_{"f" * 12}_{"f" * 64}"
code = wraft.cli.main()
print(*sys.modules)
sys.exit(code)
"""


@pytest.mark.parametrize(
    "command, unneeded",
    [
        ("get k", OF_MEMBERS + OF_STATUS),
        ("lock k true", OF_MEMBERS + OF_STATUS),
        ("query size", OF_MEMBERS + OF_STATUS),
        ("status", OF_MEMBERS),
    ],
)
def test_a_client_neither_loads_a_member_nor_analyzes_the_state(
    command: str, unneeded: list[str]
) -> None:
    name, *arguments = command.split()
    with socket.socket() as nobody:
        nobody.bind(("127.0.0.1", 0))
        options = ["--server", f"127.0.0.1:{nobody.getsockname()[1]}"]
        if name != "status":
            options += ["--timeout", "0.01"]
        process = subprocess.run(
            [sys.executable, "-c", PROGRAM, name, *options, *arguments],
            check=False,
            capture_output=True,
            text=True,
        )
    assert process.returncode == ExitCode.NOT_RUNNING, process.stderr
    modules = process.stdout.split()
    assert not set(unneeded).intersection(modules)


def test_the_declared_fingerprint_is_that_of_the_code(monkeypatch: pytest.MonkeyPatch) -> None:
    declared = catalog.Releases(Coordination)
    values = catalog._DECLARED["wraft.coordination._state:Coordination"]
    monkeypatch.setattr(catalog, "_DECLARED", {})
    computed = catalog.Releases(Coordination)
    assert computed.own is not None
    assert computed.code is not None
    digest = hashlib.sha256(Path(_state.__file__).read_bytes()).hexdigest()
    assert values == (digest, computed.own.hash), "update wraft/node/_cli/subcommand.py"
    assert [name for name, text in computed.code.files.items() if text] == [
        "wraft/coordination/_state.py"
    ]
    assert (declared.own, declared.usable) == (computed.own, computed.usable)
    assert declared.code == computed.code


def test_the_fingerprint_of_an_edited_state_is_computed(monkeypatch: pytest.MonkeyPatch) -> None:
    own = catalog.Releases(Coordination).own
    read = Sources.read
    monkeypatch.setattr(Sources, "read", lambda *args: read(*args).replace(b"+= 1", b"+= 2"))
    assert catalog.Releases(Coordination).own != own
