"""The rows of the status panel."""

import pytest

from tests.unit.statuses import make_status
from wraft.core import PeerStatus
from wraft.transport.common.cluster_key import Durability
from wraft.transport.webrtc import IntroducerState, IntroducerStatus
from wraft.web.notices.status_panel import (
    MemberRow,
    member_rows,
    members_text,
    status_rows,
    storage_text,
    term_text,
)


def test_each_fact_has_a_row() -> None:
    rows = status_rows(
        make_status(),
        durability=Durability.DISK,
        storage=(3072, 5 << 20),
        introducer="lost",
        introducers=(),
    )
    assert {row.name: row.value for row in rows} == {
        "fault-tolerance": "3 of 3 members here: any one may fail.",
        "node-id": "a",
        "role": "leader",
        "leader": "a",
        "term": "2",
        "voted-for": "a",
        "last-log-index": "9",
        "last-log-term": "2",
        "durable-index": "8",
        "commit-index": "7",
        "applied-index": "7",
        "snapshot-index": "0",
        "durability": "on disk: a browser crash loses nothing",
        "storage-used": "3.0 KB of 5.0 MB",
        "state-version": "0",
        "introducer-state": "offline (only newcomers need it)",
    }
    assert storage_text(3072, None) == "3.0 KB"


def test_unknown_facts_have_a_text() -> None:
    rows = status_rows(
        make_status(leader=None, voted_for=None, state_version=2, state_versions={"a": 1}),
        durability=Durability.BROWSER,
        storage=(0, None),
        introducer="new",
        introducers=(),
    )
    values = {row.name: row.value for row in rows}
    assert (values["leader"], values["voted-for"]) == ("none", "none")
    assert values["state-version"] == "2; this device knows 1"
    assert values["introducer-state"] == "new"


def introducer_texts(best: str, *introducers: IntroducerStatus) -> list[str]:
    rows = status_rows(
        make_status(),
        durability=Durability.DISK,
        storage=(0, None),
        introducer=best,
        introducers=introducers,
    )
    return [row.value for row in rows if row.name.startswith("introducer-")]


def test_each_of_several_introducers_is_shown() -> None:
    refused = IntroducerStatus("wss://c.example/v1", IntroducerState.REFUSED, "It is full.")
    texts = introducer_texts(
        "joined",
        IntroducerStatus("wss://a.example/v1", IntroducerState.LOST, "It cannot be reached."),
        IntroducerStatus("mqtts://b.example/mqtt", IntroducerState.JOINED),
        refused,
    )
    assert texts == [
        "connected (one is enough)",
        "a.example/v1: cannot be reached",
        "b.example/mqtt: connected",
        "c.example/v1: refuses this device: It is full.",
    ]
    assert introducer_texts("refused", refused) == ["refuses this device: It is full."]


def test_each_known_node_is_listed_once() -> None:
    status = make_status(
        outgoing=("a", "old"),
        learners=("new",),
        connected=("b", "new", "other"),
        progress={"b": PeerStatus(6, 7, 1, "replicate")},
        recovering_members=("b",),
    )
    b = ("recovers lost data", "has 6, next 7, 1 in flight")
    assert member_rows(status) == [
        MemberRow("a", "this device", "leader", "connected", "", ""),
        MemberRow("b", "", "voter", "connected", *b),
        MemberRow("c", "", "voter", "not connected", "", ""),
        MemberRow("old", "", "leaving", "not connected", "", ""),
        MemberRow("new", "", "learner", "connected", "", ""),
        MemberRow("other", "", "not a member yet", "connected", "", ""),
    ]


@pytest.mark.parametrize(
    "term, text",
    [(0, "0"), (7, "7"), (2**32, "0 of generation 1"), (2**33 + 5, "5 of generation 2")],
)
def test_a_term_after_a_recovery_names_its_generation(term: int, text: str) -> None:
    assert term_text(term) == text


@pytest.mark.parametrize(
    "changes, text",
    [
        ({}, "3 voters"),
        ({"voters": ("a",)}, "1 voter"),
        ({"outgoing": ("a",)}, "3 voters, changing"),
        ({"learners": ("x", "y")}, "3 voters, 2 learners"),
    ],
)
def test_members_are_counted(changes: dict[str, tuple[str, ...]], text: str) -> None:
    assert members_text(make_status(**changes)) == text
