"""Members that run from an older copy of their journal, and the leader that detects them."""

import pytest

from tests.unit.core.support import Member, leadership_of, sent
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import (
    CloneDetected,
    ReadRequested,
    Received,
    SnapshotTaken,
    Write,
)
from wraft.core.consensus.extensions.amnesia import own_incarnation
from wraft.core.types import Role
from wraft.core.wire.messages import (
    Acknowledged,
    AppendEntries,
    AppendReply,
    Recovered,
    RequestVote,
)
from wraft.core.wire.records import Incarnation

NONCES = ("d" * 16, "0000002222222222")
STARTED = Incarnation(0, False, 1, start=5, nonces=NONCES)
EPOCH = 8
"""The memory epoch of a clone after ``STARTED``: one more than the start, plus 2 by the nonce."""


def follower(incarnation: Incarnation = STARTED, config: Config | None = None) -> Member:
    """Return a follower of "b" in term 1, in its fifth start."""
    member = Member([1, 1], incarnation=incarnation, config=config)
    member.follow()
    return member


def clone(incarnation: Incarnation = STARTED) -> Member:
    """Return a member that was told that it is a clone."""
    member = follower(incarnation)
    member.step(CloneDetected())
    return member


# --- the clone ----------------------------------------------------------------------------------


def test_a_clone_starts_a_new_memory_epoch_and_stores_it() -> None:
    out = follower().step(CloneDetected())
    assert isinstance(out.write, Write)
    assert out.write.sync
    assert out.write.incarnation == Incarnation(EPOCH, True, 1, 5, nonces=NONCES, cloned=True)


def test_two_clones_of_one_journal_have_different_memory_epochs() -> None:
    """Otherwise a leader would count what only one of them has."""
    epochs = {
        clone(Incarnation(0, False, 1, start=5, nonces=(digit * 16,))).raft.amnesia.memory_epoch
        for digit in "0123456789abcdef"
    }
    assert len(epochs) == 16


def test_the_memory_epoch_of_a_clone_is_higher_than_any_that_a_leader_knows() -> None:
    for member in (follower(), clone()):
        member.receive("b", Acknowledged(1, 0, 0, EPOCH + 100))
        epoch = member.raft.amnesia.memory_epoch
        assert (epoch > EPOCH + 100, member.raft.amnesia.cloned) == (True, True)
        member.receive("b", Acknowledged(1, 0, 0, EPOCH + 100), Acknowledged(1, 0, 0, epoch))
        assert member.raft.amnesia.memory_epoch == epoch


def test_a_clone_sends_no_message_that_it_prepared_before_its_detection() -> None:
    member = Member([1, 1], incarnation=STARTED)
    assert member.step(Received("b", RequestVote(2, 9, 1, False)), CloneDetected()).sends == []


def test_a_leader_that_is_a_clone_steps_down() -> None:
    member = Member([1, 1]).lead()
    member.step(CloneDetected())
    assert (member.raft.role, member.raft.leader) == (Role.FOLLOWER, None)


def test_repeated_detections_change_nothing() -> None:
    member = clone()
    assert member.step(CloneDetected()).write is None
    assert member.raft.amnesia.memory_epoch == EPOCH


def test_a_clone_of_a_clone_starts_another_memory_epoch() -> None:
    """Its journal may lack what it wrote as a clone."""
    member = clone(Incarnation(EPOCH, True, 1, 6, cloned=True))
    assert member.raft.amnesia.memory_epoch == EPOCH + 1
    assert member.step(CloneDetected()).write is None


def test_a_single_member_that_is_a_clone_does_not_recover_alone() -> None:
    """The original may have added members."""
    member = Member([1], configuration=Configuration.of("a"), incarnation=STARTED)
    member.step()
    assert member.raft.role is Role.LEADER
    member.step(CloneDetected())
    assert (member.raft.role, member.raft.recovering) == (Role.FOLLOWER, True)
    stored = own_incarnation(member.raft)
    restarted = Member([1], configuration=Configuration.of("a"), incarnation=stored)
    assert restarted.raft.recovering


# --- what shows that a member is a clone --------------------------------------------------------


def test_a_member_without_an_entry_that_it_acknowledged_is_a_clone() -> None:
    member = follower()
    member.receive("b", Acknowledged(1, 4, 1))
    assert (member.raft.amnesia.cloned, member.raft.amnesia.memory_epoch) == (True, EPOCH)


def test_a_member_with_another_entry_there_is_a_clone() -> None:
    member = follower()
    member.receive("b", Acknowledged(1, 3, 2))
    assert member.raft.amnesia.cloned


def test_a_member_that_has_the_entry_is_no_clone() -> None:
    member = follower(Incarnation(7, False, 1, start=5))
    member.receive("b", Acknowledged(1, 3, 1), Acknowledged(1, 1, 1), Acknowledged(1, 0, 0, 7))
    assert not member.raft.amnesia.cloned


def test_a_member_that_has_compacted_the_entry_is_no_clone() -> None:
    member = follower(config=Config(trailing_entries=0))
    member.follow(commit=3)
    member.step(SnapshotTaken(3, b""))
    member.receive("b", Acknowledged(1, 2, 1))
    assert not member.raft.amnesia.cloned


def test_entries_of_earlier_leaders_may_be_truncated() -> None:
    member = follower()
    member.follow("b", term=3)
    member.receive("c", Acknowledged(2, 9, 2))
    assert not member.raft.amnesia.cloned


# --- the leader ---------------------------------------------------------------------------------


def leader() -> Member:
    """Return a leader in term 2, whose peers have acknowledged its four entries."""
    return Member([1, 1]).lead().settle()


def reply(match_index: int, *, accepted: bool = True, read_round: int = 0) -> AppendReply:
    """Return a reply of a clone."""
    return AppendReply(2, accepted, match_index, 0, 0, read_round, EPOCH, True, True)


def test_a_clone_recovers_when_others_have_committed_that_entry() -> None:
    member = leader()
    assert sent(member.receive("b", reply(5)), Recovered) == []
    assert member.raft.commit_index == 4, "entries on a clone do not count"
    member.accept("c", 5)
    assert member.raft.commit_index == 5
    assert sent(member.receive("b", reply(5)), Recovered) == [Recovered(2, EPOCH)]


def test_a_clone_does_not_recover_by_what_another_clone_acknowledged() -> None:
    """A virtual machine can be restored twice from one image."""
    member = leader()
    member.receive("b", reply(5))
    member.accept("c", 5)
    assert sent(member.receive("b", reply(5, accepted=False)), Recovered) == []
    assert sent(member.receive("b", reply(4)), Recovered) == []


def test_a_recovered_clone_that_is_cloned_again_is_another_clone() -> None:
    member = leader()
    member.receive("b", reply(5))
    member.accept("c", 5)
    member.receive("b", AppendReply(2, True, 5, memory_epoch=EPOCH))
    member.receive("b", reply(5, accepted=False))
    assert (
        leadership_of(member.raft).progress["b"].match_index,
        leadership_of(member.raft).progress["b"].goal,
    ) == (0, 6)


def test_a_clone_confirms_no_read() -> None:
    member = leader()
    member.receive("b", reply(5))
    (message,) = sent(member.step(ReadRequested(7)), AppendEntries)[:1]
    assert not member.receive("b", reply(5, read_round=message.read_round)).reads
    out = member.receive("c", AppendReply(2, True, 4, read_round=message.read_round))
    assert out.reads == [7]


@pytest.mark.parametrize(
    "refusal, acknowledged",
    [
        (AppendReply(2, False, 4, 2, 1), [Acknowledged(2, 4, 2)]),
        (AppendReply(2, False, 9, 4, 2), []),
    ],
    ids=["an acknowledged entry", "a later entry"],
)
def test_a_member_that_refuses_what_it_acknowledged_may_be_a_clone(
    refusal: AppendReply, acknowledged: list[Acknowledged]
) -> None:
    assert sent(leader().receive("b", refusal), Acknowledged) == acknowledged
