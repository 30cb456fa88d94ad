from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.testing.invariants.generations import NEW, recovered
from tests.unit.testing.invariants.support import FakeMember, durable, entry, log
from wraft.core.consensus.effects import Output
from wraft.core.types import Entry
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.logs import StateMachineSafety


def applied(*entries: Entry) -> Output:
    return Output(inf, apply=entries)


def started() -> StateMachineSafety:
    invariant = StateMachineSafety()
    for name in "ab":
        invariant.started(FakeMember(name), durable(name))
    return invariant


def member(name: str, index: int = 1) -> FakeMember:
    """A member that may apply entries up to ``index``."""
    return FakeMember(name, commit_index=index, durable_index=index)


def test_all_members_apply_the_same_entry_at_an_index() -> None:
    invariant = started()
    invariant.stepped(member("a"), applied(entry(1, 1, b"one")))
    with pytest.raises(InvariantViolated, match="another member has applied"):
        invariant.stepped(member("b"), applied(entry(1, 1, b"other")))


def test_a_member_applies_each_entry_once_after_each_start() -> None:
    invariant = started()
    invariant.stepped(member("a"), applied(entry(1, 1)))
    with pytest.raises(InvariantViolated, match="applies entry 1 instead of 2"):
        invariant.stepped(member("a", 2), applied(entry(1, 1)))
    with pytest.raises(InvariantViolated, match="applies entry 2 instead of 1"):
        invariant.stepped(member("b", 2), applied(entry(2, 1)))
    invariant.started(FakeMember("a"), durable("a"))
    invariant.stepped(member("a"), applied(entry(1, 1)))


@pytest.mark.parametrize(
    "early,problem",
    [
        (FakeMember("a", commit_index=0, durable_index=1), "its commit index is 0"),
        (FakeMember("a", commit_index=1, durable_index=0), "its last durable one is 0"),
    ],
)
def test_applied_entries_are_committed_and_durable(early: FakeMember, problem: str) -> None:
    with pytest.raises(InvariantViolated, match=problem):
        started().stepped(early, applied(entry(1, 1)))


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
