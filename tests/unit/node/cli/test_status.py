"""When `wraft wait` considers a cluster complete, and what `wraft status` exits with."""

import socket
import threading
from math import inf
from pathlib import Path
from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.cli import main
from wraft.node.cli.status import exit_code_of_status, is_complete
from wraft.node.errors import ExitCode
from wraft.node.service.control_socket import socket_address


@pytest.mark.parametrize(
    "changes, complete",
    [
        ({}, True),
        ({"leader": None}, False),
        ({"settled": False}, False),
        ({"lagging_members": ("c",)}, False),
        ({"connected": ("b",)}, False),
        ({"voters": ("a",), "connected": ()}, False),
        ({"voters": ("a",), "connected": (), "target_size": 1}, True),
        ({"node_id": "d", "learners": ("d",), "connected": ("a", "b", "c")}, True),
        ({"node_id": "d", "connected": ("a", "b", "c")}, False),
    ],
)
def test_a_complete_cluster_has_its_size_and_a_leader_and_is_reachable(
    changes: dict[str, Any], complete: bool
) -> None:
    assert is_complete(make_status(**changes)) is complete


@pytest.mark.parametrize(
    "changes, code",
    [
        ({}, ExitCode.DONE),
        ({"voters": ("a",), "target_size": 1, "fault_tolerance": 0}, ExitCode.DONE),
        ({"voters": ("a",), "fault_tolerance": 0}, ExitCode.DEGRADED),
        ({"connected": ("b",), "fault_tolerance": 0}, ExitCode.DEGRADED),
        ({"lagging_members": ("c",), "fault_tolerance": 0}, ExitCode.DEGRADED),
        ({"lagging_members": ("b", "c"), "fault_tolerance": 0}, ExitCode.NO_LEADER),
        ({"connected": (), "fault_tolerance": 0}, ExitCode.NO_LEADER),
        ({"leader": None, "target_size": 5}, ExitCode.NO_LEADER),
        ({"leader": None, "voters": ()}, ExitCode.NO_LEADER),
        ({"voters": ("a",), "awaits_voters": True}, ExitCode.NO_LEADER),
        ({"problem": "a bug"}, ExitCode.FAILED),
        ({"problem": "it was removed", "error_type": "Removed"}, ExitCode.REMOVED),
    ],
)
def test_the_exit_code_says_how_the_cluster_is(changes: dict[str, Any], code: ExitCode) -> None:
    assert exit_code_of_status(make_status(**changes)) is code


def test_wait_ends_with_its_timeout_at_a_frozen_member(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("wraft.node.client.command_connection._EXTRA_TIMEOUT", inf)
    monkeypatch.setattr("wraft.node.cli.status._SHORTEST_CHECK", 0.05)
    with socket.socket(socket.AF_UNIX) as frozen, socket_address(tmp_path) as address:
        frozen.bind(address)
        frozen.listen()
        reset = threading.Timer(60, frozen.close)  # Ends a command that would wait for ever.
        reset.start()
        code = main(["wait", "--data", str(tmp_path), "--timeout", "0.05"])
        reset.cancel()
    assert (code, "is frozen" in capsys.readouterr().err) == (ExitCode.NOT_RUNNING, True)
