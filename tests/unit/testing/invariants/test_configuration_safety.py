from collections.abc import Sequence
from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.testing.invariants.generations import ALONE, NEW, recovered
from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    leader,
    wrote,
)
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import Checkpoint, Output, Send
from wraft.core._consensus.log import Snapshot
from wraft.core._types import CONFIGURATION, Entry
from wraft.core._wire.messages import AppendReply, Message, Removal, VoteReply
from wraft.testing import InvariantViolated
from wraft.testing._invariants.membership import ConfigurationSafety

of = Configuration.of


def change(index: int, configuration: Configuration) -> Entry:
    return Entry(index, 1, CONFIGURATION, encode_configuration(configuration))


def with_log(*configurations: Configuration) -> ConfigurationSafety:
    """ "a" has these configurations in its log."""
    invariant = ConfigurationSafety()
    invariant.started(FakeMember(), durable("a"))
    invariant.stepped(FakeMember(), wrote(*map(change, range(1, 9), configurations, strict=False)))
    return invariant


# --- changes --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "changes,error",
    [
        ([of("a"), of("abc")], "majorities do not overlap"),
        ([of("abc"), of("cde", "", "ab")], "majorities do not overlap"),
        ([of("abc", "", "a"), of("abcde", "", "abc")], "majorities do not overlap"),
        ([of("abc", "", "a"), of("a")], "majorities do not overlap"),
        ([replace(of("ab"), tombstones=("c",)), of("ab")], "lacks tombstones"),
        ([replace(of("abc"), tombstones=("c",))], "has tombstones of its own members"),
        ([of("abc"), of("abd", "", "abc"), of("abd")], r"\['c'\] leave .* without tombstones"),
        (
            [replace(of("a"), change=name) for name in ("x.1", "y.1", "x.1")],
            "the change x.1 is made twice",
        ),
    ],
)
def test_other_changes_are_not(changes: Sequence[Configuration], error: str) -> None:
    with pytest.raises(InvariantViolated, match=error):
        with_log(*changes)


def test_a_checkpoint_starts_with_the_configuration_of_its_snapshot() -> None:
    invariant = with_log(of("a"))
    snapshot = Snapshot(7, 1, 5, of("xyz"), b"")
    checkpoint = Checkpoint(2, 1, None, snapshot, 7, 1, (change(8, of("x", "", "xyz")),), 7)
    invariant.stepped(FakeMember(), Output(inf, checkpoint))
    with pytest.raises(InvariantViolated, match="majorities"):
        invariant.stepped(FakeMember(), wrote(change(9, of("z"))))


# --- removed members ------------------------------------------------------------------------------

WITHOUT_C = replace(of("ab"), tombstones=("c",))
JOINT = replace(of("ab", "", "abc"), tombstones=("c",))


def removal(*more: Configuration) -> ConfigurationSafety:
    """A leader has committed the removal of "c" in entry 3, and may have appended more."""
    invariant = with_log(of("abc"), JOINT, WITHOUT_C, *more)
    in_force = more[-1] if more else WITHOUT_C
    invariant.stepped(leader("a", 1, commit_index=3, configuration=in_force), wrote())
    return invariant


def test_a_removal_counts_when_a_leader_has_committed_it() -> None:
    with pytest.raises(InvariantViolated, match="considers itself removed"):
        with_log(of("abc")).stepped(FakeMember(removed=True), wrote())
    joint = with_log(of("abc"), JOINT)
    joint.stepped(leader("a", 1, commit_index=2, configuration=JOINT), wrote())
    for invariant in (with_log(of("abc")), joint):
        with pytest.raises(InvariantViolated, match="removed before a leader has committed it"):
            invariant.stepped(FakeMember(tombstones=frozenset("c")), wrote())
    for invariant in (removal(), removal(replace(WITHOUT_C, learners=("d",)))):
        invariant.started(FakeMember("c"), durable("c"))
        invariant.stepped(FakeMember("c", removed=True), wrote())


def test_a_leader_may_commit_a_removal_and_resign_in_one_step() -> None:
    after = FakeMember("a", commit_index=3, configuration=WITHOUT_C, tombstones=frozenset("c"))
    with pytest.raises(InvariantViolated, match="removed before"):
        with_log(of("abc"), JOINT, WITHOUT_C).stepped(after, wrote())
    invariant = with_log(of("abc"), JOINT, WITHOUT_C)
    invariant.stepped(leader("a", 1, commit_index=2, configuration=WITHOUT_C), wrote())
    invariant.stepped(after, wrote())


@pytest.mark.parametrize(
    "message,allowed",
    [(VoteReply(1, True, False), False), (AppendReply(1, True, 1), False), (Removal(1), True)],
)
def test_a_removed_member_is_notified_and_gets_no_replies(message: Message, allowed: bool) -> None:
    invariant = removal()
    member = FakeMember(tombstones=frozenset("c"))
    output = Output(inf, sends=[Send(("c",), message)])
    if allowed:
        invariant.stepped(member, output)
        return
    invariant.stepped(replace(member, leader="c"), output)  # A removed leader still leads.
    with pytest.raises(InvariantViolated, match="replies to removed members"):
        invariant.stepped(member, output)


# --- generations ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "wrong",
    [
        replace(ALONE, tombstones=("b",)),
        replace(ALONE, voters=("a", "b"), tombstones=("c",)),
        replace(ALONE, learners=("d",)),
    ],
)
def test_a_recovery_removes_all_members_but_the_survivor(wrong: Configuration) -> None:
    ConfigurationSafety().cluster_forced(recovered())
    with pytest.raises(InvariantViolated, match="must remove all others"):
        ConfigurationSafety().cluster_forced(recovered(wrong))


def test_members_of_an_older_generation_may_consider_themselves_removed() -> None:
    invariant = ConfigurationSafety()
    for name in "bd":
        invariant.started(FakeMember(name), durable(name))
    with pytest.raises(InvariantViolated, match="b considers itself removed"):
        invariant.stepped(FakeMember("b", removed=True), NOTHING)
    invariant.cluster_forced(recovered())
    invariant.stepped(FakeMember("b", removed=True), NOTHING)
    with pytest.raises(InvariantViolated, match="d considers itself removed"):
        invariant.stepped(FakeMember("d", term=NEW, removed=True), NOTHING)
