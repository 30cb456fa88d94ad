import pytest

from tests.unit.testing.invariants.support import NOTHING, FakeMember
from wraft.core.consensus.configuration import Configuration
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.membership import OneCluster


def in_cluster(node_id: str, cluster: str, durable_index: int = 1) -> FakeMember:
    configuration = Configuration(("a", "b"), cluster=cluster)
    return FakeMember(node_id, durable_index=durable_index, configuration=configuration)


def test_all_members_are_in_one_cluster() -> None:
    invariant = OneCluster()
    invariant.stepped(in_cluster("a", ""), NOTHING)
    invariant.stepped(in_cluster("a", "c1", durable_index=0), NOTHING)
    for member in "bab":
        invariant.stepped(in_cluster(member, "c2"), NOTHING)
    with pytest.raises(InvariantViolated, match="a is in cluster c1, not in c2"):
        invariant.stepped(in_cluster("a", "c1"), NOTHING)
