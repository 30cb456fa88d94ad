"""What a member knows about lost records, its own and those of its peers."""

import pytest

from tests.unit.core.support import ABC, Member
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.extensions.amnesia import (
    note_recovering,
    own_incarnation,
    recovery_warning,
    reply_fields,
)
from wraft.core.wire.records import Incarnation

of = Configuration.of
CLONED = Incarnation(2, True, 1, start=6, cloned=True)


@pytest.mark.parametrize(
    "configuration, incarnation",
    [
        (of("a"), Incarnation(1, True, 4)),
        (of("a", "b"), Incarnation(1, True, 1)),
        (ABC, Incarnation(1, True, 1)),
        (Configuration(), Incarnation(1, True, 1)),
        (of("a"), CLONED),
    ],
    ids=["a configuration is lost", "a learner", "other voters", "a new member", "a clone"],
)
def test_a_member_recovers_if_others_may_have_its_lost_records(
    configuration: Configuration, incarnation: Incarnation
) -> None:
    raft = Member([1], configuration=configuration, incarnation=incarnation).raft
    assert (raft.recovering, raft.amnesia.recovered_alone) == (True, False)
    assert "it does not vote until a leader" in recovery_warning(raft)
    assert own_incarnation(raft) == incarnation


def test_a_member_that_never_had_a_cluster_has_lost_nothing() -> None:
    raft = Member(configuration=None, incarnation=Incarnation(1, True)).raft
    assert (raft.recovering, raft.amnesia.recovered_alone) == (False, False)
    assert Member(configuration=None, incarnation=CLONED).raft.recovering


def test_a_clone_that_restarts_is_still_a_clone() -> None:
    raft = Member([1], incarnation=CLONED).raft
    assert reply_fields(raft) == (2, True, True)


def test_a_reply_without_details_does_not_end_the_recovery_of_a_clone() -> None:
    """Replies to requests for votes do not distinguish clones."""
    raft = Member().raft
    raft.amnesia.clones.add("b")
    note_recovering(raft, "b", recovering=True)
    assert (raft.amnesia.recovering_members, raft.amnesia.clones) == ({"b"}, {"b"})


def test_a_recovered_clone_is_a_normal_member() -> None:
    raft = Member().raft
    raft.amnesia.clones.add("b")
    note_recovering(raft, "b", recovering=True)
    note_recovering(raft, "b", recovering=False)
    assert (raft.amnesia.recovering_members, raft.amnesia.clones) == (set(), set())
