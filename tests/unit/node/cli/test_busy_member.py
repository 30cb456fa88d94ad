"""`wraft status` and `wraft doctor` at a member that begins an entry just as they ask it."""

import struct
from pathlib import Path

import pytest

from tests.unit.statuses import make_status
from wraft.cli import main
from wraft.node._data_directory import APPLYING
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.requests import Report

REPORT = Report(
    status=make_status(), safety="", state="", pid=4711, uptime=0.0, connections={}, storage_bytes=0
)


@pytest.mark.parametrize("subcommand", ["status", "doctor"])
@pytest.mark.parametrize(
    "timeouts, expected",
    [
        pytest.param([(0, 375)], "4711", id="it finishes the entry"),
        pytest.param([(4, 0)], "Entry 4 is not applied", id="it hangs in the entry"),
        pytest.param([(0, 0)], "no response", id="it is frozen"),
        pytest.param([(0, 375), (0, 750)], "no response", id="it stays overloaded"),
    ],
)
def test_an_unanswered_request_is_repeated_once_if_the_member_was_busy(
    *,
    subcommand: str,
    timeouts: list[tuple[int, int]],
    expected: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """`timeouts` has the member's entry and progress counter after each unanswered request."""
    remaining = iter(timeouts)

    def call_member(*_: object) -> Report:
        if progress := next(remaining, None):
            (tmp_path / APPLYING).write_bytes(struct.pack("QQ", *progress))
            raise RequestFailed(ExitCode.NOT_RUNNING, "NoAnswer", "no response")
        return REPORT

    monkeypatch.setattr(f"wraft.node._cli.{subcommand}.call_member", call_member)
    monkeypatch.setattr("wraft.node._stuck_entry.STUCK_AFTER", 0.05)
    main([subcommand, "--data", str(tmp_path), "--json"])
    assert expected in "".join(capsys.readouterr())
