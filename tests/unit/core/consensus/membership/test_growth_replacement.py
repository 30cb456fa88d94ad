"""Members that have lost their storages and return under a new id with the same name."""

from tests.unit.core.changes import (
    HEARTBEAT,
    change,
    connect,
    members_of,
    of,
    settled,
)
from tests.unit.core.support import Member, leadership_of
from wraft.core import Config, NodeId

OLD, NEW = "b-00000001", "b-00000002"
CONFIG = Config(replacement_timeout=5.0)


def run(member: Member, seconds: float, *heard: NodeId) -> None:
    """Let the time pass while these peers acknowledge everything."""
    for _ in range(round(seconds / HEARTBEAT)):
        member.step(after=HEARTBEAT)
        for peer in heard:
            if peer in leadership_of(member.raft).progress:
                member.accept(peer)


def without_old() -> Member:
    """Return the leader of three voters. "b" was killed and returns as a new member."""
    member = settled(of(["a", OLD, "c"]), CONFIG)
    connect(member, [NEW, "c"])
    return member


def test_a_member_that_lost_its_storage_returns_to_its_place() -> None:
    member = without_old()
    run(member, 4.8, NEW, "c")
    assert members_of(member.raft.configuration) == of(["a", OLD, "c"], [NEW])
    run(member, 0.5, NEW, "c")
    assert members_of(member.raft.configuration) == of(["a", NEW, "c"])
    assert member.raft.tombstones == {OLD}
    connect(member, [OLD, NEW, "c"])
    run(member, 1.0, NEW, "c")
    assert members_of(member.raft.configuration) == of(["a", NEW, "c"]), "it can never return"


def test_a_voter_that_is_connected_or_was_heard_keeps_its_place() -> None:
    member = without_old()
    run(member, 20.0, OLD, NEW, "c")
    assert OLD in member.raft.configuration.voters
    connect(member, [OLD, NEW, "c"])
    run(member, 20.0, NEW, "c")
    assert OLD in member.raft.configuration.voters


def test_a_learner_that_has_not_caught_up_replaces_nobody() -> None:
    member = without_old()
    run(member, 20.0, "c")
    assert members_of(member.raft.configuration) == of(["a", OLD, "c"], [NEW])


def test_an_operators_change_comes_first() -> None:
    member = without_old()
    run(member, 4.8, NEW, "c")
    change(member, remove=[OLD])
    run(member, 20.0, NEW, "c")
    assert members_of(member.raft.configuration) == of("ac", [NEW])


def test_a_learner_that_lost_its_storage_is_dropped_early() -> None:
    config = Config(replacement_timeout=5.0, learner_timeout=30.0)
    member = settled(of("abc", [OLD, "d"]), config)
    connect(member, [NEW, "b", "c"])
    run(member, 6.0, NEW, "b", "c")
    assert members_of(member.raft.configuration) == of("abc", [NEW, "d"])


def test_a_learner_does_not_vote_beside_a_member_that_it_may_replace() -> None:
    member = settled(of(["a", OLD, "c", "d"]), Config(target_size=5))
    connect(member, [OLD, NEW, "c", "d"])
    run(member, 2.0, NEW, "c", "d")
    assert member.raft.configuration.learners == (NEW,), "the old one may be dead"
    run(member, 1.0, OLD, NEW, "c", "d")
    assert member.raft.configuration.voters == ("a", OLD, NEW, "c", "d"), "both run"


def test_a_member_whose_name_is_not_unique_removes_nobody() -> None:
    """Machines can have the same host name. One that restarts late must be able to return."""
    member = settled(of(["a", OLD, "b-00000003"], [NEW]), CONFIG)
    connect(member, [NEW, "b-00000003"])
    run(member, 20.0, NEW, "b-00000003")
    assert OLD not in member.raft.configuration.voters
    assert not member.raft.tombstones


def test_a_member_with_the_name_of_the_leader_need_not_wait_for_a_lost_one() -> None:
    configuration = of(["b-00000003", OLD, "c"], [NEW])
    member = (
        Member([1], node_id="b-00000003", configuration=configuration, config=CONFIG)
        .lead()
        .settle()
    )
    connect(member, [NEW, "c"])
    run(member, 20.0, NEW, "c")
    assert members_of(member.raft.configuration) == of(["b-00000003", NEW, "c"])
