"""What `wraft doctor` says about the cluster of a running member."""

from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.core.status import OtherCluster
from wraft.node._doctor.finding import check_cluster, check_versions
from wraft.node._member.requests import Report


def report(**changes: Any) -> Report:
    return Report(
        status=make_status(**changes),
        safety="",
        state="",
        pid=1,
        uptime=1.0,
        connections={},
        storage_bytes=0,
    )


@pytest.mark.parametrize(
    "changes, advice",
    [
        ({}, ""),
        ({"voters": ("a",), "connected": (), "target_size": 1, "fault_tolerance": 0}, ""),
        ({"connected": ("b",), "fault_tolerance": 0}, "Start c again"),
        ({"voters": ("a",), "connected": (), "fault_tolerance": 0}, "Start the other members"),
        (
            {"connected": (), "leader": None},
            "Start b, c again. If their disks are permanently lost",
        ),
        (
            {"voters": ("a",), "awaits_voters": True},
            "Start the other members. To continue with one",
        ),
        ({"lagging_members": ("c",)}, "Check the disk and the load of c"),
        (
            {"voters": (), "leader": None, "term": 0, "peers_in_cluster": ("b",)},
            "Run `wraft doctor` on b",
        ),
        ({"leader": None}, "Wait a few seconds"),
        ({"other_clusters": {"d": OtherCluster("x", 3, 1)}}, "Decide which cluster to keep"),
    ],
)
def test_an_incomplete_cluster_is_a_problem(changes: dict[str, Any], advice: str) -> None:
    finding = check_cluster(report(**changes))
    assert finding.advice.startswith(advice)
    assert finding.is_problem == bool(advice)


@pytest.mark.parametrize(
    "changes, text",
    [
        ({"incompatible": {"b": "it is too old"}}, "b: it is too old"),
        ({"outdated_members": ("b",)}, "b cannot apply all commands"),
        ({"state_error": "entry 7 cannot be applied"}, "entry 7 cannot be applied"),
    ],
)
def test_a_member_that_needs_an_update_is_a_problem(changes: dict[str, Any], text: str) -> None:
    assert not check_versions(report()).is_problem
    finding = check_versions(report(**changes))
    assert text in finding.text
    assert "pdate" in finding.advice
