"""When `wraft wait` considers a cluster complete."""

from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.node.cli.status import is_complete


@pytest.mark.parametrize(
    "changes, complete",
    [
        ({}, True),
        ({"leader": None}, False),
        ({"settled": False}, False),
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
