"""Members that run from an older copy of their journal, and the leader that detects them."""

import pytest

from tests.unit.core.support import Member, sent
from wraft.core import Config
from wraft.core._consensus.effects import SnapshotTaken
from wraft.core._wire.messages import Acknowledged, AppendReply
from wraft.core._wire.records import Incarnation
from wraft.core.errors import Superseded

EPOCH = 7


def follower(config: Config | None = None) -> Member:
    """Return a follower of "b" in term 1, with three entries."""
    member = Member([1, 1], incarnation=Incarnation(EPOCH, False, 1), config=config)
    member.follow()
    return member


# --- what shows that a member is a clone --------------------------------------------------------


def test_a_member_with_another_entry_there_is_a_clone() -> None:
    with pytest.raises(Superseded):
        follower().receive("b", Acknowledged(1, 3, 2, EPOCH))


def test_a_member_that_lacks_a_memory_epoch_is_a_clone() -> None:
    with pytest.raises(Superseded):
        follower().receive("b", Acknowledged(1, 0, 0, EPOCH + 1))


def is_spared(member: Member, sender: str, message: Acknowledged) -> bool:
    try:
        member.receive(sender, message)
    except Superseded:
        return False
    return True


def test_a_member_that_has_the_entry_is_no_clone() -> None:
    for index, term in (3, 1), (1, 1), (0, 0):
        assert is_spared(follower(), "b", Acknowledged(1, index, term, EPOCH))


def test_a_member_that_has_compacted_the_entry_is_no_clone() -> None:
    member = follower(Config(trailing_entries=0))
    member.follow(commit=3)
    member.step(SnapshotTaken(3, b""))
    assert is_spared(member, "b", Acknowledged(1, 2, 1, EPOCH))


def test_a_member_that_has_lost_the_entry_in_a_crash_is_no_clone() -> None:
    """The message was delayed, and the member has restarted with amnesia meanwhile."""
    assert is_spared(follower(), "b", Acknowledged(1, 4, 1, EPOCH - 1))


def test_only_the_leader_can_stop_a_member_as_a_clone() -> None:
    """Entries of earlier leaders may have been truncated."""
    assert is_spared(follower(), "c", Acknowledged(1, 9, 1, EPOCH))
    member = follower()
    member.follow("b", term=3)
    assert is_spared(member, "b", Acknowledged(2, 9, 2, EPOCH))


# --- the leader ---------------------------------------------------------------------------------


def leader() -> Member:
    """Return a leader in term 2, whose peers have acknowledged its four entries."""
    return Member([1, 1]).lead().settle()


def test_a_member_in_an_earlier_memory_epoch_may_be_a_clone() -> None:
    member = leader()
    member.receive("b", AppendReply(2, True, 4, memory_epoch=EPOCH))
    out = member.receive("b", AppendReply(2, True, 4))
    assert sent(out, Acknowledged) == [Acknowledged(2, 0, 0, EPOCH)]


def test_a_member_that_refuses_what_it_acknowledged_may_be_a_clone() -> None:
    out = leader().receive("b", AppendReply(2, False, 4, 2, 1))
    assert sent(out, Acknowledged) == [Acknowledged(2, 4, 2)]
    assert sent(leader().receive("b", AppendReply(2, False, 9, 4, 2)), Acknowledged) == []
