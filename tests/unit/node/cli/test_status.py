"""When `wraft wait` considers a cluster complete, and what `wraft status` exits with."""

import socket
import threading
from math import inf
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from tests.unit.statuses import make_status
from wraft.cli import main
from wraft.core._observability.fault_tolerance import describe_fault_tolerance
from wraft.core.status import PeerStatus, StateStatus
from wraft.node._cli.status import exit_code_of_status, format_report, is_complete
from wraft.node._errors import ExitCode
from wraft.node._member.requests import Report
from wraft.node._service.control_socket import socket_address
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.webrtc import IntroducerState, IntroducerStatus


@pytest.mark.parametrize(
    "changes, complete",
    [
        ({}, True),
        ({"leader": None}, False),
        ({"settled": False}, False),
        ({"lagging_members": ("c",)}, False),
        ({"outdated_members": ("c",)}, False),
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
        ({"error": "a bug"}, ExitCode.FAILED),
        ({"error": "it was removed", "error_type": "Removed"}, ExitCode.REMOVED),
    ],
)
def test_the_exit_code_says_how_the_cluster_is(changes: dict[str, Any], code: ExitCode) -> None:
    assert exit_code_of_status(make_status(**changes)) is code


def test_wait_ends_with_its_timeout_at_a_frozen_member(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("wraft.node._client.command_connection._EXTRA_TIMEOUT", inf)
    monkeypatch.setattr("wraft.node._cli.status._SHORTEST_CHECK", 0.05)
    with socket.socket(socket.AF_UNIX) as frozen, socket_address(tmp_path) as address:
        frozen.bind(address)
        frozen.listen()
        reset = threading.Timer(60, frozen.close)  # Ends a command that would wait forever.
        reset.start()
        code = main(["wait", "--data", str(tmp_path), "--timeout", "0.05"])
        reset.cancel()
    assert (code, "is frozen" in capsys.readouterr().err) == (ExitCode.NOT_RUNNING, True)


def test_wait_fails_at_its_first_check_if_the_member_cannot_apply_the_log(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    status = replace(make_status(), state=StateStatus(error="the State was edited"))
    monkeypatch.setattr("wraft.node._cli.status.find_member", Mock())
    monkeypatch.setattr(
        "wraft.node._cli.status.call_member", Mock(side_effect=[Mock(status=status)])
    )
    assert main(["wait"]) == ExitCode.FAILED
    assert "the State was edited" in capsys.readouterr().err


# --- The table that `wraft status` prints --------------------------------------------------------


def printed(changes: dict[str, Any] | None = None, **fields: Any) -> str:
    status = make_status(**(changes or {}))
    report: dict[str, Any] = {
        "status": status,
        "safety": describe_fault_tolerance(status).message,
        "state": "m:S",
        "pid": 7,
        "uptime": 3725.0,
        "connections": {"b": PeerStats(PeerState.CONNECTED, 0, 0.0123)},
        "storage_bytes": 2048,
    }
    return format_report(Report(**{**report, **fields}))


def row(text: str, first: str) -> list[str]:
    return next(line.split() for line in text.splitlines() if line.split()[:1] == [first])


def test_a_leader_shows_the_log_of_each_member() -> None:
    text = printed({"progress": {"b": PeerStatus(8, 9, 0, "replicate")}})
    assert text.splitlines()[0].strip() == describe_fault_tolerance(make_status()).message
    assert "a (leader), process 7, up 1 h 2 min" in text
    assert "9 in the log, 7 committed, 7 applied" in text
    assert row(text, "storage") == ["storage", "2.0", "KiB"]
    assert row(text, "b") == ["b", "voter", "connected", "12.3", "ms", "8", "(replicate)"]
    assert row(text, "c") == ["c", "voter", "connected"]  # known from the status alone
    assert row(text, "a") == ["a", "leader", "this", "member"]


def test_without_a_majority_the_status_says_what_an_operator_can_do() -> None:
    text = printed({"leader": None, "connected": ()})
    assert "Start b, c again." in text
    assert "run `wraft force-new-cluster`" in text
    assert "force-new-cluster" not in printed({"leader": None, "connected": ("b",)})


def test_the_members_that_block_an_update_are_named() -> None:
    text = printed({"release": 1, "releases": {"a": 2, "b": 2, "c": 1}, "blocking_members": ("c",)})
    assert "1 is in use; release 2 is waiting until these members run it or are removed: c" in text


def test_a_migration_that_failed_at_the_switch_is_shown_with_its_remedy() -> None:
    assert "it failed. Correct `migrate`" in printed({"migration_error": "it failed"})


def test_changes_and_problems_are_shown() -> None:
    text = printed(
        {
            "outgoing": ("a", "d"),
            "learners": ("e",),
            "settled": False,
            "error": "the disk is full",
            "snapshot_index": 5,
            "term": 2**52 + 1,
            "incompatible": {"c": "it has version 9"},
        },
        introducers=(IntroducerStatus("ws://i/v1", IntroducerState.LOST, "It cannot be reached."),),
    )
    for part in (
        "up to 5",
        " 1 of generation 1",
        "the disk is full",
        "changing",
        "It cannot be reached.",
        "c: it has version 9",
    ):
        assert part in text
    assert row(text, "d")[1] == "leaving"
    assert row(text, "e")[1] == "learner"
    assert "introducer" not in printed()
