"""The table that `wraft status` prints."""

from typing import Any

from rich.console import Console

from tests.unit.statuses import make_status
from wraft.core import PeerStatus, Role
from wraft.core.driver.peer_headers import OtherCluster
from wraft.core.observability.fault_tolerance import describe_fault_tolerance
from wraft.node.cli.status_table import report_table
from wraft.node.service.requests import Report
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.webrtc import IntroducerState, IntroducerStatus


def printed(changes: dict[str, Any] | None = None, **fields: Any) -> str:
    report: dict[str, Any] = {
        "status": make_status(**(changes or {})),
        "safety": "",
        "cluster_name": "1" * 16,
        "state": "m:S",
        "pid": 7,
        "uptime": 3725.0,
        "introducer": "joined",
        "introducer_problem": None,
        "links": {"b": PeerStats(PeerState.CONNECTED, 0, 0.0123)},
        "storage_bytes": 2048,
    }
    console = Console(width=120)
    with console.capture() as capture:
        console.print(report_table(Report(**{**report, **fields})))
    return capture.get()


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


def test_members_outside_the_configuration_are_listed() -> None:
    text = printed({"node_id": "x", "role": Role.LEARNER, "voters": (), "leader": None})
    assert row(text, "x") == ["x", "not", "a", "member", "this", "member"]
    assert row(text, "b") == ["b", "not", "a", "member", "connected", "12.3", "ms"]
    assert row(text, "leader") == ["leader", "none"]


def test_other_clusters_are_shown_with_what_they_have_and_how_to_choose() -> None:
    others = {"x": OtherCluster("c2", 1, 50), "y": OtherCluster("c2", 3, 60)}
    text = printed({"cluster": "c1", "other_clusters": others})
    assert "2 clusters have this key, and ignore each other:" in text
    assert row(text, "c1") == ["c1", "(this", "one)", "3", "7"]
    assert row(text, "c2") == ["c2", "3", "60", "x,", "y"]
    assert "`wraft replace-cluster c2`" in text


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
            "transfer": "b",
            "problem": "the disk is full",
            "snapshot_index": 5,
            "term": 2**32 + 1,
            "generation": 1,
            "incompatible": {"c": "it has version 9"},
        },
        introducer="lost",
        introducer_problem="It cannot be reached.",
    )
    for part in (
        "up to 5",
        "generation 1",
        "the disk is full",
        "to b",
        "changing",
        "not connected: it is needed only to find members",
        "It cannot be reached.",
        "c: it has version 9",
    ):
        assert part in text
    assert row(text, "d")[1] == "leaving"
    assert row(text, "e")[1] == "learner"
    assert "introducer" not in printed(introducer=None)


def test_each_of_several_introducers_is_shown() -> None:
    introducers = (
        IntroducerStatus("wss://a.example/v1", IntroducerState.JOINED),
        IntroducerStatus("wss://b.example/v1", IntroducerState.LOST, "It cannot be reached."),
    )
    text = printed(introducers=introducers)
    assert "wss://a.example/v1: connected" in text
    assert "wss://b.example/v1: It cannot be reached." in text


def test_an_update_shows_the_versions_of_the_members() -> None:
    versions = {"a": 2, "b": 1, "c": 2}
    text = printed(
        {"state_version": 1, "state_versions": versions, "state_problem": "entry 7 is too new"}
    )
    assert row(text, "versions")[1:] == ["1", "is", "used,", "a", "has", "2,", "c", "has", "2"]
    assert "answers no reads: entry 7 is too new" in text
    assert "versions" not in printed()


def test_sizes_and_times_have_readable_units() -> None:
    assert "100 bytes" in printed(storage_bytes=100)
    assert "3.0 MiB" in printed(storage_bytes=3 * 1024 * 1024)
    assert "up 59 s" in printed(uptime=59.9)
    assert "up 1 min 1 s" in printed(uptime=61)
