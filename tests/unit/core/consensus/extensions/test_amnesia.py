"""Members that may have lost entries, and the leader that helps them to recover.

`test_election.py` has the votes of such a member.
"""

import pytest

from tests.unit.core.support import ABC, Member, append, leadership_of, sent
from wraft.core import NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Proposed, Write
from wraft.core._consensus.extensions.amnesia import own_incarnation, recovery_warning
from wraft.core._wire.messages import AppendReply, Recovered
from wraft.core._wire.records import Incarnation

RECOVERING = Incarnation(2, recovering=True, configuration_index=1)


# --- the recovering member ----------------------------------------------------------------------


def test_a_new_memory_epoch_is_durable_before_the_first_reply() -> None:
    member = Member([1, 1], incarnation=RECOVERING, slow=True)
    out = member.receive("b", append(1, 3, 1))
    assert isinstance(out.write, Write)
    assert (out.write.sync, out.write.incarnation) == (True, RECOVERING)
    (send,) = out.sends
    assert send.after == out.write.id
    assert send.message == AppendReply(1, True, 3, memory_epoch=2, recovering=True)


@pytest.mark.parametrize("memory_epoch, recovering", [(2, False), (1, True), (3, True)])
def test_a_member_recovers_when_the_leader_says_so(memory_epoch: int, recovering: bool) -> None:
    member = Member([1, 1], incarnation=RECOVERING)
    member.follow("b", term=3)
    out = member.receive("b", Recovered(3, memory_epoch))
    assert (member.raft.amnesia.recovering, member.raft.voted_for) == (recovering, None)
    if not recovering:
        assert isinstance(out.write, Write)
        assert out.write.incarnation == Incarnation(2, False, 1)


def test_a_recovered_member_ignores_further_messages() -> None:
    member = Member([1], incarnation=Incarnation(2, False, 1))
    member.follow("b", term=1)
    assert member.receive("b", Recovered(1, 2)).write is None


# --- the leader ---------------------------------------------------------------------------------


def leader() -> Member:
    """Return a leader whose peers have acknowledged its four entries."""
    return Member([1, 1]).lead().settle()


def reply(
    member: Member,
    match_index: int,
    epoch: int = 1,
    *,
    peer: NodeId = "b",
    accepted: bool = True,
    recovering: bool = True,
) -> list[Recovered]:
    """Receive the reply of a recovering peer, and return the `Recovered` messages."""
    term = member.raft.term
    message = AppendReply(term, accepted, match_index, memory_epoch=epoch, recovering=recovering)
    return sent(member.receive(peer, message), Recovered)


def test_a_peer_recovers_when_it_has_all_that_was_committed() -> None:
    member = leader()
    member.step(Proposed(1, b"x"))
    member.accept("b", 5)
    recovered = [Recovered(member.raft.term, 1)]
    assert reply(member, 5, accepted=False) == []
    assert reply(member, 4) == []
    assert reply(member, 5) == recovered
    assert reply(member, 5) == recovered, "the first message may be lost"
    assert reply(member, 5, recovering=False) == []
    assert member.raft.amnesia.recovering_members == set()


def test_the_memory_epoch_of_a_peer_is_still_known_in_the_next_term() -> None:
    member = leader()
    reply(member, 4, epoch=3)
    member.follow("c", term=member.raft.term + 1)
    progress = leadership_of(member.lead().raft).progress["b"]
    reply(member, 4, epoch=2, recovering=False)
    assert progress.match_index == 0
    reply(member, 4, epoch=3, recovering=False)
    assert progress.match_index == 4


# --- What a member knows about lost records, its own and those of its peers ----------------------


of = Configuration.of


@pytest.mark.parametrize(
    "configuration, incarnation",
    [
        (of("a"), Incarnation(1, True, 4)),
        (of("a", "b"), Incarnation(1, True, 1)),
        (ABC, Incarnation(1, True, 1)),
        (Configuration(), Incarnation(1, True, 1)),
    ],
    ids=["a configuration is lost", "a learner", "other voters", "a new member"],
)
def test_a_member_recovers_if_others_may_have_its_lost_records(
    configuration: Configuration, incarnation: Incarnation
) -> None:
    raft = Member([1], configuration=configuration, incarnation=incarnation).raft
    assert (raft.amnesia.recovering, raft.amnesia.recovered_alone) == (True, False)
    assert "it does not vote until a leader" in recovery_warning(raft)
    assert own_incarnation(raft) == incarnation


def test_a_member_that_never_had_a_cluster_has_lost_nothing() -> None:
    raft = Member(configuration=None, incarnation=Incarnation(1, True)).raft
    assert (raft.amnesia.recovering, raft.amnesia.recovered_alone) == (False, False)
