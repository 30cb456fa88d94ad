"""What a member knows about lost records, its own and those of its peers."""

import pytest

from tests.unit.core.support import ABC, Member
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.extensions.amnesia import (
    own_incarnation,
    recovery_warning,
)
from wraft.core.wire.records import Incarnation

of = Configuration.of


@pytest.mark.parametrize(
    "configuration, incarnation",
    [
        (of("a"), Incarnation(1, True, 4)),
        (of("a", "b"), Incarnation(1, True, 1)),
        (ABC, Incarnation(1, True, 1)),
        (Configuration(), Incarnation(1, True, 1)),
    ],
    ids=["a configuration is lost", "a learner", "other voters", "a new member"],
)
def test_a_member_recovers_if_others_may_have_its_lost_records(
    configuration: Configuration, incarnation: Incarnation
) -> None:
    raft = Member([1], configuration=configuration, incarnation=incarnation).raft
    assert (raft.amnesia.recovering, raft.amnesia.recovered_alone) == (True, False)
    assert "it does not vote until a leader" in recovery_warning(raft)
    assert own_incarnation(raft) == incarnation


def test_a_member_that_never_had_a_cluster_has_lost_nothing() -> None:
    raft = Member(configuration=None, incarnation=Incarnation(1, True)).raft
    assert (raft.amnesia.recovering, raft.amnesia.recovered_alone) == (False, False)
