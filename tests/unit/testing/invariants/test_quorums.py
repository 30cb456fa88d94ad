import pytest

from tests.unit.testing.invariants.support import (
    ABC,
    NOTHING,
    FakeMember,
    durable,
    entry,
    leader,
    log,
    wrote,
)
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.log import Log, Snapshot
from wraft.core._types import CONFIGURATION, Entry
from wraft.testing import InvariantViolated
from wraft.testing._invariants.base import Durable
from wraft.testing._invariants.quorums import Quorums

of = Configuration.of


def quorums(*states: Durable) -> Quorums:
    return Quorums({state.node_id: state for state in states})


def change(configuration: Configuration, index: int) -> Entry:
    return entry(index, 2, encode_configuration(configuration), CONFIGURATION)


# --- elections ------------------------------------------------------------------------------------


@pytest.mark.parametrize("voters", ["a", "axyz"], ids=["a minority", "learners and non-members"])
def test_a_leader_needs_the_durable_votes_of_a_quorum(voters: str) -> None:
    states = [durable(name, term=2, vote="a") for name in voters]
    states += [durable(name, term=1) for name in "bc"]
    configuration = of("abc", "x")
    invariant = quorums(*states)
    invariant.started(FakeMember(configuration=configuration), states[0])
    with pytest.raises(InvariantViolated, match="becomes leader of term 2"):
        invariant.stepped(leader("a", 2, configuration=configuration), NOTHING)


# --- commits --------------------------------------------------------------------------------------


def commit(on: str, configuration: Configuration, *, term: int = 2) -> None:
    """The leader "a" of term 2 commits entry 2, which is durable on these members."""
    states = [
        durable(name, *((1, term) if name in on else (1,)), term=2, vote="a") for name in "abcdef"
    ]
    invariant = quorums(*states)
    invariant.started(FakeMember(configuration=configuration), states[0])
    for commit_index in (0, 2):
        invariant.stepped(
            leader(
                "a",
                2,
                log=log(1, term),
                configuration=configuration,
                commit_index=commit_index,
            ),
            NOTHING,
        )


def test_a_committed_entry_is_durable_on_each_majority() -> None:
    joint = of("ade", (), "abc")
    commit("ab", ABC)
    commit("abd", joint)
    for on, configuration in (("a", ABC), ("ade", ABC), ("ab", joint), ("ade", joint)):
        with pytest.raises(InvariantViolated, match="not durable on a quorum"):
            commit(on, configuration)


def test_an_entry_of_an_older_term_is_not_committed_by_counting() -> None:
    with pytest.raises(InvariantViolated, match="figure 8"):
        commit("abc", ABC, term=1)


# --- configurations -------------------------------------------------------------------------------


def leave_joint(*, compacted: bool) -> None:
    """The leader "a" leaves the joint configuration of entry 1, which "b" and "c" lack."""
    joint = of("c", (), "abc")
    states = [durable(name, 2, 2, 2, term=2, vote="a") for name in "abc"]
    for state in states[1:]:
        state.entries[0] = entry(1, 1)
    entries = [entry(index, 2) for index in (1, 2, 3)]
    own_log = Log(entries[2:], base_index=2, base_term=2) if compacted else Log(entries)
    if compacted:
        states[0].snapshot = Snapshot(2, 2, 1, joint, b"")
    else:
        states[0].entries[0] = change(joint, 1)
    invariant = quorums(*states)
    invariant.started(FakeMember(configuration=joint), states[0])
    invariant.stepped(leader("a", 2, log=own_log, configuration=joint), NOTHING)
    after = leader("a", 2, log=own_log, configuration=of("c", "ab"), commit_index=3)
    invariant.stepped(after, NOTHING)


def test_a_leader_leaves_a_joint_configuration_that_both_majorities_have() -> None:
    with pytest.raises(InvariantViolated, match="before its entry 1 is durable on both"):
        leave_joint(compacted=False)
    leave_joint(compacted=True)  # It was checked when it was committed.


@pytest.mark.parametrize("commit_index", [0, 1])
def test_a_change_starts_when_the_one_before_is_committed(commit_index: int) -> None:
    first, second = change(of("a"), 1), change(of("b"), 2)
    invariant = quorums(*(durable(name, 2, term=2, vote="a") for name in "abc"))
    invariant.started(FakeMember(), durable("a"))
    invariant.stepped(leader("a", 2, log=Log([first]), configuration=of("a")), wrote(first))
    both = Log([first, second])
    after = leader("a", 2, log=both, configuration=of("b"), commit_index=commit_index)
    if commit_index:
        invariant.stepped(after, wrote(second))
    else:
        with pytest.raises(InvariantViolated, match="while that of entry 1 is not committed"):
            invariant.stepped(after, wrote(second))


def test_the_latest_configuration_in_the_log_is_in_force() -> None:
    invariant = quorums(durable("a"))
    invariant.started(FakeMember(), durable("a"))
    first = change(of("a"), 1)
    with pytest.raises(InvariantViolated, match="the latest configuration in its log is"):
        invariant.stepped(FakeMember(log=Log([first]), configuration=ABC), wrote(first))
