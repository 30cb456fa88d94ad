"""The table that `wraft status` prints."""

from typing import Any

from tests.unit.statuses import make_status
from wraft.core.observability.fault_tolerance import describe_fault_tolerance
from wraft.core.observability.status import PeerStatus
from wraft.node.cli.status import format_report
from wraft.node.member.requests import Report
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.webrtc import IntroducerState, IntroducerStatus


def printed(changes: dict[str, Any] | None = None, **fields: Any) -> str:
    status = make_status(**(changes or {}))
    report: dict[str, Any] = {
        "status": status,
        "safety": describe_fault_tolerance(status).sentence,
        "cluster_name": "1" * 16,
        "state": "m:S",
        "pid": 7,
        "uptime": 3725.0,
        "links": {"b": PeerStats(PeerState.CONNECTED, 0, 0.0123)},
        "storage_bytes": 2048,
    }
    return format_report(Report(**{**report, **fields}))


def row(text: str, first: str) -> list[str]:
    return next(line.split() for line in text.splitlines() if line.split()[:1] == [first])


def test_a_leader_shows_the_log_of_each_member() -> None:
    text = printed({"progress": {"b": PeerStatus(8, 9, 0, "replicate")}})
    assert text.splitlines()[0].strip() == describe_fault_tolerance(make_status()).sentence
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


def test_changes_and_problems_are_shown() -> None:
    text = printed(
        {
            "outgoing": ("a", "d"),
            "learners": ("e",),
            "settled": False,
            "problem": "the disk is full",
            "snapshot_index": 5,
            "term": 2**32 + 1,
            "incompatible": {"c": "it has version 9"},
        },
        introducers=(IntroducerStatus("ws://i/v1", IntroducerState.LOST, "It cannot be reached."),),
    )
    for part in (
        "up to 5",
        "generation 1",
        "the disk is full",
        "changing",
        "It cannot be reached.",
        "c: it has version 9",
    ):
        assert part in text
    assert row(text, "d")[1] == "leaving"
    assert row(text, "e")[1] == "learner"
    assert "introducer" not in printed()
