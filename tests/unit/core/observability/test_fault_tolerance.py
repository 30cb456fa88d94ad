"""The sentence for users in each situation of a member."""

from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.core._observability.fault_tolerance import Level, describe_fault_tolerance
from wraft.core.status import OtherCluster

FIVE = ("a", "b", "c", "d", "e")
KEPT = dict.fromkeys(("voters", "connected"), ("@0", "@1", "@2"))


@pytest.mark.parametrize(
    "changes, level, sentence",
    [
        ({}, Level.SAFE, "3 of 3 members here: any one may fail."),
        (
            {"voters": ("a",), "fault_tolerance": 0, "voter_priorities": {"a": 2, "b": 1, "c": 0}},
            Level.FRAGILE,
            "Only members that keep running vote, and 1 of 3 is here.",
        ),
        (
            {"connected": ("b",), "fault_tolerance": 0},
            Level.FRAGILE,
            "2 of 3 members here: if one more fails, writes wait.",
        ),
        (
            {"connected": (), "fault_tolerance": 0, "leader": None},
            Level.HALTED,
            "1 of 3 members here: writes wait until 2 are.",
        ),
        (
            # A leader that has lost the others and has not stepped down yet.
            {"connected": (), "fault_tolerance": 0},
            Level.HALTED,
            "1 of 3 members here: writes wait until 2 are.",
        ),
        (
            {"leader": None},
            Level.HALTED,
            "3 of 3 members here: electing a leader, writes wait.",
        ),
        (
            {"voters": FIVE, "connected": FIVE[1:], "fault_tolerance": 2, "target_size": 5},
            Level.SAFE,
            "5 of 5 members here: any two may fail.",
        ),
        (
            {"voters": ("a",), "connected": (), "fault_tolerance": 0},
            Level.FRAGILE,
            "1 of 3 members here: waiting for two more.",
        ),
        (
            {"voters": ("a",), "connected": ("b", "c"), "fault_tolerance": 0},
            Level.FRAGILE,
            "3 of 3 members here: two of them join now.",
        ),
        (
            {
                "voters": ("a",),
                "connected": ("b", "c", "x"),
                "incompatible": {"b": "update it"},
                "other_clusters": {"x": OtherCluster("c2", 3, 9)},
                "fault_tolerance": 0,
            },
            Level.FRAGILE,
            "2 of 3 members here: waiting for one more.",
        ),
        (
            {"voters": ("a",), "connected": (), "fault_tolerance": 0, "target_size": 1},
            Level.FRAGILE,
            "A cluster of one: if this member fails, writes stop.",
        ),
        (
            {"recovering": True, "leader": "b", "recovering_members": ("a",)},
            Level.FRAGILE,
            "This member may have lost its latest data: the leader brings it up to date.",
        ),
        (
            {"recovering": True, "leader": None, "recovering_members": ("a",), "voters": ()},
            Level.HALTED,
            (
                "This member may have lost its latest data: it waits for a leader. If no others "
                "return, a person must choose the member to continue with."
            ),
        ),
        (
            {"leader": None, "recovering_members": ("b", "c")},
            Level.HALTED,
            (
                "Two of 3 may have lost their latest data: nobody can be elected. If no others "
                "return, a person must choose the member to continue with."
            ),
        ),
        (
            {"leader": None, "recovering_members": ("b",)},
            Level.HALTED,
            "3 of 3 members here: electing a leader, writes wait.",
        ),
        (
            {"voters": (), "leader": None, "fault_tolerance": 0},
            Level.FRAGILE,
            "Not in a cluster yet: waiting for a leader.",
        ),
        (
            {"node_id": "d", "learners": ("d",), "connected": ("a", "b", "c")},
            Level.SAFE,
            "Three members decide; this one follows.",
        ),
        (
            {"node_id": "d", "learners": ("d",), "connected": ("a", "b"), "fault_tolerance": 0},
            Level.FRAGILE,
            "Three members decide; this one follows. If one more fails, writes wait.",
        ),
        (
            {"lagging_members": ("c",), "fault_tolerance": 0},
            Level.FRAGILE,
            "3 of 3 members here, but c does not keep up: if one more fails, writes wait.",
        ),
        (
            {"lagging_members": ("b", "c"), "fault_tolerance": 0},
            Level.HALTED,
            "3 of 3 members here, but b, c do not keep up: writes wait.",
        ),
        (
            {"voters": FIVE, "connected": FIVE[1:], "lagging_members": ("c",)},
            Level.SAFE,
            "5 of 5 members here, but c does not keep up: one more may fail.",
        ),
        (
            {"node_id": "d", "learners": ("d",), "connected": (), "leader": None},
            Level.HALTED,
            "No leader: writes wait.",
        ),
        (
            {"error": "the storage is full"},
            Level.HALTED,
            "This member has stopped: the others continue without it.",
        ),
        (
            # Other connected members do not count.
            {"connected": ("x", "y"), "fault_tolerance": 0, "leader": None},
            Level.HALTED,
            "1 of 3 members here: writes wait until 2 are.",
        ),
        (KEPT, Level.SAFE, "3 of 3 keepers here: any one may fail."),
        (
            {**KEPT, "connected": ("@0", "@1"), "fault_tolerance": 0},
            Level.FRAGILE,
            "2 of 3 keepers here: if a keeper fails, writes wait.",
        ),
        (
            {**KEPT, "connected": ("@0",), "leader": None},
            Level.HALTED,
            "1 of 3 keepers here: too few, writes wait.",
        ),
        (
            {"leader": None, "outdated_members": ("a", "b", "c")},
            Level.HALTED,
            "3 of 3 members here: none can apply the log, writes wait.",
        ),
        (
            {"voters": ("a",), "connected": (), "awaits_voters": True},
            Level.HALTED,
            "1 of 3 members here: waiting for two more. Writes wait until the others vote.",
        ),
    ],
)
def test_safety(changes: dict[str, Any], level: Level, sentence: str) -> None:
    assert describe_fault_tolerance(make_status(**changes)) == (level, sentence)
