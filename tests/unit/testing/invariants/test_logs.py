from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.testing.invariants.generations import NEW, recovered
from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    entry,
    leader,
    log,
    wrote,
)
from wraft.core import Role
from wraft.core._consensus.effects import Output
from wraft.core._consensus.log import Log
from wraft.core._types import Entry
from wraft.testing import InvariantViolated
from wraft.testing._invariants.logs import (
    LeaderAppendOnly,
    LeaderCompleteness,
    LogMatching,
    StateMachineSafety,
)


def started() -> LogMatching:
    """Members "a" and "b" have empty logs."""
    invariant = LogMatching()
    for name in "ab":
        invariant.started(FakeMember(name), durable(name))
    return invariant


def test_index_and_term_determine_the_entry() -> None:
    invariant = started()
    one, other = entry(1, 1, b"one"), entry(1, 1, b"other")
    invariant.stepped(FakeMember("a", log=Log([one])), wrote(one))
    with pytest.raises(InvariantViolated, match="entry 1 of term 1"):
        invariant.stepped(FakeMember("b", log=Log([other])), wrote(other))


def test_index_and_term_determine_the_term_of_the_entry_before() -> None:
    invariant = LogMatching()
    invariant.started(FakeMember("a", log=log(1, 3)), durable("a", 1, 3))
    with pytest.raises(InvariantViolated, match="entry 2 of term 3 follows term 2"):
        invariant.started(FakeMember("b", log=log(2, 3)), durable("b", 2, 3))


def test_the_writes_must_be_complete() -> None:
    with pytest.raises(InvariantViolated, match="its writes end with entry 0"):
        started().stepped(FakeMember("a", log=log(1)), NOTHING)
    with pytest.raises(InvariantViolated, match="a gap or a rewrite"):
        started().stepped(FakeMember("a", log=log(1, 1)), wrote(entry(2, 1)))


@pytest.mark.parametrize(
    "after,output,error",
    [
        (log(1), NOTHING, "had entry 2 of term 2"),
        (log(1, 1), NOTHING, "had entry 2 of term 2"),
        (log(1, 2), wrote(entry(2, 2), truncate_from=2), "truncates its journal from entry 2"),
    ],
)
def test_a_leader_does_not_truncate(after: Log, output: Output, error: str) -> None:
    invariant = LeaderAppendOnly()
    invariant.stepped(leader("a", 2, log=log(1)), NOTHING)
    invariant.stepped(leader("a", 2, log=log(1, 2)), NOTHING)
    with pytest.raises(InvariantViolated, match=error):
        invariant.stepped(leader("a", 2, log=after), output)


def watching(*members: FakeMember) -> LeaderCompleteness:
    invariant = LeaderCompleteness({member.node_id: member for member in members})
    for member in members:
        invariant.started(member, durable(member.node_id))
    return invariant


def test_a_new_leader_has_all_committed_entries() -> None:
    a, b = leader("a", 1, log=log(1, 1), commit_index=2), FakeMember("b", log=log(1))
    invariant = watching(a, b)
    invariant.stepped(a, NOTHING)
    b.role, b.term = Role.LEADER, 2
    with pytest.raises(InvariantViolated, match="lacks entry 2 of term 1"):
        invariant.stepped(b, NOTHING)


def test_an_entry_that_the_leader_of_a_later_term_lacks_is_not_committed() -> None:
    a, b = leader("a", 1, log=log(1, 1)), leader("b", 2, log=log(1, 2))
    invariant = watching(a, b)
    invariant.stepped(a, NOTHING)
    invariant.stepped(b, NOTHING)
    a.commit_index = 2
    with pytest.raises(InvariantViolated, match="b, leader of term 2, lacks entry 2 of term 1"):
        invariant.stepped(a, NOTHING)


def test_one_entry_is_committed_at_an_index() -> None:
    a = FakeMember("a", log=log(1), commit_index=1)
    b = FakeMember("b", log=log(2), commit_index=1)
    invariant = watching(a, b)
    invariant.stepped(a, NOTHING)
    with pytest.raises(InvariantViolated, match="the entry of term 1 is committed there"):
        invariant.stepped(b, NOTHING)


def test_a_leader_of_a_new_generation_has_all_entries_of_the_survivor() -> None:
    invariant = watching(FakeMember("a"), FakeMember("d"))
    invariant.cluster_forced(recovered())
    invariant.stepped(leader("a", NEW + 1, log=log(1, 1, NEW)), NOTHING)
    with pytest.raises(InvariantViolated, match="lacks entry 3"):
        invariant.stepped(leader("d", NEW + 2, log=log(1, 1)), NOTHING)


def test_generations_have_their_own_committed_entries() -> None:
    invariant = watching(FakeMember("b"), FakeMember("c"))
    invariant.stepped(leader("b", 1, log=log(1, 1, 1), commit_index=3), NOTHING)
    invariant.cluster_forced(recovered())
    invariant.stepped(leader("c", 2, log=log(1, 1, 1, 2)), NOTHING)
    with pytest.raises(InvariantViolated, match="lacks entry 3"):
        invariant.stepped(leader("c", 3, log=log(1, 1)), NOTHING)
    with pytest.raises(InvariantViolated, match="b commits entry 3 of term 1"):
        invariant.stepped(FakeMember("b", term=NEW, log=log(1, 1, 1), commit_index=3), NOTHING)


def applied(*entries: Entry) -> Output:
    return Output(inf, apply=entries)


def two_replicas() -> StateMachineSafety:
    invariant = StateMachineSafety()
    for name in "ab":
        invariant.started(FakeMember(name), durable(name))
    return invariant


def member(name: str, index: int = 1) -> FakeMember:
    """A member that may apply entries up to `index`."""
    return FakeMember(name, commit_index=index, durable_index=index)


def test_all_members_apply_the_same_entry_at_an_index() -> None:
    invariant = two_replicas()
    invariant.stepped(member("a"), applied(entry(1, 1, b"one")))
    with pytest.raises(InvariantViolated, match="another member has applied"):
        invariant.stepped(member("b"), applied(entry(1, 1, b"other")))


def test_a_member_applies_each_entry_once_after_each_start() -> None:
    invariant = two_replicas()
    invariant.stepped(member("a"), applied(entry(1, 1)))
    with pytest.raises(InvariantViolated, match="applies entry 1 instead of 2"):
        invariant.stepped(member("a", 2), applied(entry(1, 1)))
    with pytest.raises(InvariantViolated, match="applies entry 2 instead of 1"):
        invariant.stepped(member("b", 2), applied(entry(2, 1)))
    invariant.started(FakeMember("a"), durable("a"))
    invariant.stepped(member("a"), applied(entry(1, 1)))


@pytest.mark.parametrize(
    "early,error",
    [
        (FakeMember("a", commit_index=0, durable_index=1), "its commit index is 0"),
        (FakeMember("a", commit_index=1, durable_index=0), "its last durable one is 0"),
    ],
)
def test_applied_entries_are_committed_and_durable(early: FakeMember, error: str) -> None:
    with pytest.raises(InvariantViolated, match=error):
        two_replicas().stepped(early, applied(entry(1, 1)))


def test_generations_apply_their_own_entries() -> None:
    invariant = StateMachineSafety()
    invariant.cluster_forced(recovered())
    old = FakeMember("b", log=log(1, 1, 2), commit_index=3, durable_index=3)
    invariant.started(old, durable("b"))
    invariant.stepped(old, applied(entry(1, 1), entry(2, 1), entry(3, 2)))
    moved = replace(old, term=NEW, log=log(1, 1, 2, 2), commit_index=4, durable_index=4)
    with pytest.raises(InvariantViolated, match="b comes from another generation"):
        invariant.stepped(moved, applied(entry(4, 2)))
    new = FakeMember("d", term=NEW, log=log(1, 2), commit_index=2, durable_index=2)
    invariant.started(new, durable("d"))
    with pytest.raises(InvariantViolated, match="another member has applied"):
        invariant.stepped(new, applied(recovered().entries[0], entry(2, 2)))
