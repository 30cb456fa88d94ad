import pytest

from tests.unit.testing.invariants.generations import NEW, recovered
from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    leader,
    log,
)
from wraft.core.types import Role
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.logs import LeaderCompleteness


def started(*members: FakeMember) -> LeaderCompleteness:
    invariant = LeaderCompleteness({member.node_id: member for member in members})
    for member in members:
        invariant.started(member, durable(member.node_id))
    return invariant


def test_a_new_leader_has_all_committed_entries() -> None:
    a, b = leader("a", 1, log=log(1, 1), commit_index=2), FakeMember("b", log=log(1))
    invariant = started(a, b)
    invariant.stepped(a, NOTHING)
    b.role, b.term = Role.LEADER, 2
    with pytest.raises(InvariantViolated, match="lacks entry 2 of term 1"):
        invariant.stepped(b, NOTHING)


def test_an_entry_that_the_leader_of_a_later_term_lacks_is_not_committed() -> None:
    a, b = leader("a", 1, log=log(1, 1)), leader("b", 2, log=log(1, 2))
    invariant = started(a, b)
    invariant.stepped(a, NOTHING)
    invariant.stepped(b, NOTHING)
    a.commit_index = 2
    with pytest.raises(InvariantViolated, match="b, leader of term 2, lacks entry 2 of term 1"):
        invariant.stepped(a, NOTHING)


def test_one_entry_is_committed_at_an_index() -> None:
    a = FakeMember("a", log=log(1), commit_index=1)
    b = FakeMember("b", log=log(2), commit_index=1)
    invariant = started(a, b)
    invariant.stepped(a, NOTHING)
    with pytest.raises(InvariantViolated, match="the entry of term 1 is committed there"):
        invariant.stepped(b, NOTHING)


def test_a_leader_of_a_new_generation_has_all_entries_of_the_survivor() -> None:
    invariant = started(FakeMember("a"), FakeMember("d"))
    invariant.cluster_forced(recovered())
    invariant.stepped(leader("a", NEW + 1, log=log(1, 1, NEW)), NOTHING)
    with pytest.raises(InvariantViolated, match="lacks entry 3"):
        invariant.stepped(leader("d", NEW + 2, log=log(1, 1)), NOTHING)


def test_generations_have_their_own_committed_entries() -> None:
    invariant = started(FakeMember("b"), FakeMember("c"))
    invariant.stepped(leader("b", 1, log=log(1, 1, 1), commit_index=3), NOTHING)
    invariant.cluster_forced(recovered())
    invariant.stepped(leader("c", 2, log=log(1, 1, 1, 2)), NOTHING)
    with pytest.raises(InvariantViolated, match="lacks entry 3"):
        invariant.stepped(leader("c", 3, log=log(1, 1)), NOTHING)
    with pytest.raises(InvariantViolated, match="b commits entry 3 of term 1"):
        invariant.stepped(FakeMember("b", term=NEW, log=log(1, 1, 1), commit_index=3), NOTHING)
