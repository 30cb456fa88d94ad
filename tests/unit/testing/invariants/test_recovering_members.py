import pytest

from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    entry,
    log,
)
from wraft.core import Role
from wraft.core._wire.messages import AppendReply, Message, RequestVote, VoteReply
from wraft.core._wire.records import Incarnation, Step
from wraft.testing import InvariantViolated
from wraft.testing._invariants.base import Durable
from wraft.testing._invariants.extensions import RecoveringMembers
from wraft.testing._invariants.logs import LeaderCompleteness


def committed(*terms: int) -> LeaderCompleteness:
    """Entries of these terms are committed, in term 2."""
    completeness = LeaderCompleteness({})
    witness = FakeMember("w", term=2, commit_index=len(terms), log=log(*terms))
    completeness.started(witness, durable("w"))
    completeness.stepped(witness, NOTHING)
    return completeness


def recovering(completeness: LeaderCompleteness | None = None) -> tuple[RecoveringMembers, Durable]:
    """ "a" is in term 3, and has lost the committed entries."""
    invariant = RecoveringMembers(completeness or committed(1, 2))
    state = durable("a", term=3)
    invariant.started(FakeMember("a", term=3, recovering=True, memory_epoch=1), state)
    return invariant, state


def test_a_member_recovers_when_it_has_all_entries_that_were_committed() -> None:
    invariant, state = recovering()
    invariant.stepped(FakeMember("a", term=3, recovering=True, memory_epoch=1), NOTHING)
    with pytest.raises(InvariantViolated, match="without entry 2 of term 2"):
        invariant.stepped(FakeMember("a", term=3, memory_epoch=1), NOTHING)
    invariant, state = recovering()
    state.add(Step(2, 3, None, 0, (entry(1, 1), entry(2, 2))))
    for _ in range(2):
        invariant.stepped(FakeMember("a", term=3, memory_epoch=1), NOTHING)


def test_a_memory_epoch_continues_after_a_clean_restart() -> None:
    completeness = committed(1)
    invariant, state = recovering(completeness)
    state.add(Step(2, 3, None, 0, (entry(1, 1),)))
    completeness.stepped(FakeMember("w", term=2, commit_index=2, log=log(1, 2)), NOTHING)
    invariant.started(FakeMember("a", term=3, recovering=True, memory_epoch=1), state)
    invariant.stepped(FakeMember("a", term=3, memory_epoch=1), NOTHING)
    invariant.started(FakeMember("a", term=3, recovering=True, memory_epoch=2), state)
    with pytest.raises(InvariantViolated, match="without entry 2"):
        invariant.stepped(FakeMember("a", term=3, memory_epoch=2), NOTHING)


@pytest.mark.parametrize("role", [Role.PRE_CANDIDATE, Role.CANDIDATE, Role.LEADER])
def test_a_recovering_member_is_a_follower(role: Role) -> None:
    invariant, _ = recovering()
    with pytest.raises(InvariantViolated, match="a is recovering, and is"):
        invariant.stepped(FakeMember("a", role, term=3, recovering=True, memory_epoch=1), NOTHING)


@pytest.mark.parametrize(
    "message,recovering,allowed",
    [
        (VoteReply(1, granted=True, pre=False), True, False),
        (VoteReply(1, granted=True, pre=True), True, False),
        (VoteReply(1, granted=False, pre=False), True, True),
        (VoteReply(1, granted=True, pre=False), False, True),
        (RequestVote(1, 1, 1, pre=False), True, False),
        (RequestVote(1, 1, 1, pre=True), True, True),
        (AppendReply(1, True, 1, memory_epoch=2, recovering=True), True, True),
        (AppendReply(1, True, 1, memory_epoch=2, recovering=False), True, False),
        (AppendReply(1, True, 1, memory_epoch=1, recovering=True), True, False),
        (AppendReply(1, True, 1, memory_epoch=3, recovering=True), True, False),
    ],
)
def test_a_recovering_member_reports_it_and_does_not_vote(
    message: Message, recovering: bool, allowed: bool
) -> None:
    invariant = RecoveringMembers(committed())
    sender = durable("a", 1)
    sender.add(Step(3, 1, None, 0, (), incarnation=Incarnation(2, recovering, 1)))
    if allowed:
        invariant.transmitted(sender, "b", message)
    else:
        with pytest.raises(InvariantViolated, match="recovering members"):
            invariant.transmitted(sender, "b", message)
