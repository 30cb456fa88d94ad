"""Leaders: what they do in each step, and with proposals."""

import pytest

from tests.unit.core.changes import change, settled
from tests.unit.core.roles import follower
from tests.unit.core.support import Member, indexes, leadership_of, lowered, only, sent
from wraft.core import Config, Role
from wraft.core._config import MAX_PROPOSAL_BYTES
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import (
    Applied,
    OperationRequested,
    PeersChanged,
    Proposed,
    SnapshotTaken,
)
from wraft.core._types import CLOSED
from wraft.core._wire.messages import (
    APPLIED,
    NOT_LEADER,
    OVERLOADED,
    Answer,
    AppendReply,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    MembersChange,
    Removal,
)

HEARTBEAT = Config().heartbeat_interval
TIMEOUT = Config().election_timeout


def leader(config: Config | None = None) -> Member:
    """Return a leader in term 3, whose four entries are committed."""
    return Member([1, 2], config=config).lead().settle()


# --- heartbeats and check-quorum ----------------------------------------------------------------


@pytest.mark.parametrize("reply", [AppendReply(3, True, 1), AppendReply(3, False, 9)])
def test_a_leader_needs_replies_of_a_quorum(reply: AppendReply) -> None:
    member = leader()
    for _ in range(30):
        member.receive("b", reply, after=HEARTBEAT)
    assert member.raft.role is Role.LEADER
    member.step(after=TIMEOUT - 0.01)
    assert member.raft.role is Role.LEADER
    member.step(after=HEARTBEAT)
    assert (member.raft.role, member.raft.leader) == (Role.FOLLOWER, None)


def test_replies_of_learners_are_not_sufficient() -> None:
    member = settled()
    for _ in range(20):
        member.accept("d")
        member.step(after=HEARTBEAT)
    assert member.raft.role is not Role.LEADER


def test_messages_that_arrive_during_a_pause_count_before_check_quorum() -> None:
    member = leader()
    assert member.receive("b", AppendReply(3, True, 4), after=3600.0).role is None
    assert member.step(after=3600.0).role is Role.FOLLOWER


def test_a_leader_with_a_stalled_storage_steps_down() -> None:
    member = leader()
    member.slow = True
    member.step(Proposed(1, b"x"))
    roles = []
    for _ in range(round(member.raft.config.storage_timeout / HEARTBEAT) + 2):
        member.accept("b", 4)
        member.step(after=HEARTBEAT)
        roles.append(member.raft.role)
    assert (roles[-5], roles[-1]) == (Role.LEADER, Role.FOLLOWER)
    alone = Member(configuration=Configuration.of("a"))
    alone.step()
    alone.slow = True
    alone.step(Proposed(1, b"x"))
    assert alone.step(after=10 * TIMEOUT).role is None, "nobody else could lead"


def test_a_leader_stays_while_it_stores_a_checkpoint() -> None:
    member = leader()
    member.slow = True
    member.step(SnapshotTaken(4, bytes(100)))
    for _ in range(round(2 * member.raft.config.storage_timeout / HEARTBEAT)):
        member.accept("b")
        member.step(after=HEARTBEAT)
    assert member.raft.role is Role.LEADER


def test_removed_members_are_notified_with_each_heartbeat() -> None:
    member = settled()
    change(member, remove="d")
    member.settle()
    assert sent(member.step(after=HEARTBEAT), Removal) == []
    member.step(PeersChanged(frozenset("bcd")))
    for _ in range(2):
        out = member.step(after=HEARTBEAT)
        assert [send.to for send in out.sends if isinstance(send.message, Removal)] == [("d",)]


@pytest.mark.parametrize("connected", ["", "b"])
def test_a_leader_sends_nothing_after_it_has_stepped_down(connected: str) -> None:
    member = settled()
    member.step(PeersChanged(frozenset(connected)))
    change(member, demote="a")
    out = member.out
    for peer in "bc" * 20:
        if out.role is None:
            member.now += HEARTBEAT / 2
            out = member.accept(peer)
    assert (out.role, out.sends) == (Role.FOLLOWER, [])


# --- proposals ----------------------------------------------------------------------------------


def test_the_results_of_proposals_go_to_the_members_that_made_them() -> None:
    member = leader()
    member.receive("b", Forward((ForwardedProposal(70, b"x"),)))
    member.step(Proposed(7, b"y"))
    out = member.accept("c")
    assert (indexes(out.apply), out.proposers) == (
        [5, 6],
        {5: ("b", 70), 6: ("", 7)},
    )
    answers = (("b", Answer(70, APPLIED)), ("x", Answer(9, APPLIED)), ("b", Answer(71, APPLIED)))
    out = member.step(Applied(answers))
    # "b" has acknowledged four entries, and the non-member "x" none.
    assert [(send.to, send.after, send.message) for send in out.sends] == [
        (("b",), 0, ForwardReply(3, 4, (Answer(70, APPLIED), Answer(71, APPLIED)))),
        (("x",), 0, ForwardReply(3, 0, (Answer(9, APPLIED),))),
    ]


def test_a_former_leader_still_sends_results() -> None:
    member = leader()
    member.follow("c", term=9)
    out = member.step(Applied((("b", Answer(70, APPLIED)),)))
    assert sent(out, ForwardReply) == [ForwardReply(9, 0, (Answer(70, APPLIED),))]


def test_large_results_need_several_messages() -> None:
    results = tuple(("b", Answer(number, APPLIED, bytes(60))) for number in range(3))
    out = leader(Config(max_append_bytes=100)).step(Applied(results))
    assert [len(reply.answers) for reply in sent(out, ForwardReply)] == [1, 1, 1]


def test_a_repeated_proposal_is_appended_once() -> None:
    member = leader()
    for _ in range(2):
        member.step(Proposed(7, b"x"))
    assert member.raft.log.last_index == 5
    member.receive("b", Forward((ForwardedProposal(7, b"x"),)))
    assert member.raft.log.last_index == 6, "another member has its own numbers"


@lowered(MAX_UNAPPLIED_BYTES=100)
def test_proposals_are_refused_above_the_limit_of_unapplied_bytes() -> None:
    member = leader()
    out = member.step(*(Proposed(number, bytes(40)) for number in range(3)), Proposed(9, bytes(20)))
    assert (member.raft.log.last_index, out.answers) == (7, [Answer(2, OVERLOADED)])
    out = member.receive("b", Forward((ForwardedProposal(70, b"x"),)))
    assert sent(out, ForwardReply) == [ForwardReply(3, 0, (Answer(70, OVERLOADED),))]
    member.accept("b")
    assert member.step(Proposed(10, bytes(100))).answers == ()


def test_a_new_leader_counts_the_unapplied_bytes_in_its_log() -> None:
    member = Member([1, 2, 2]).lead()
    assert leadership_of(member.raft).unapplied_bytes == len(member.raft.log.entry(1).data) + 3
    member.settle()
    assert leadership_of(member.raft).unapplied_bytes == 0


@pytest.mark.parametrize("size, last_index", [(MAX_PROPOSAL_BYTES, 5), (MAX_PROPOSAL_BYTES + 1, 4)])
def test_a_proposal_above_the_leaders_own_limit_is_refused(size: int, last_index: int) -> None:
    """It may be too large for the transport, and then it would stop every leader."""
    member = leader()
    member.receive("b", Forward((ForwardedProposal(70, bytes(size)),)))
    assert member.raft.log.last_index == last_index


def test_proposals_are_refused_as_soon_as_the_closing_is_in_the_log() -> None:
    """A command after it would be acknowledged, but missing from the cluster that follows."""
    member, closing = leader(), MembersChange(metadata=((CLOSED, b""),))
    member.step(OperationRequested(ForwardedChange("me.1", 1, closing, "", 0)))
    assert (member.raft.commit_index, member.raft.log.last_index) == (4, 5)
    assert member.step(Proposed(7, b"x")).answers == [Answer(7, NOT_LEADER)]
    assert member.settle().step(Proposed(8, b"x")).answers == [Answer(8, NOT_LEADER)]
    assert member.raft.log.last_index == 5


def test_only_a_leader_takes_forwarded_proposals() -> None:
    out = follower().receive("c", Forward((ForwardedProposal(7, b"x"),)))
    assert only(out, ForwardReply) == ForwardReply(3, 0, (Answer(7, NOT_LEADER),))
