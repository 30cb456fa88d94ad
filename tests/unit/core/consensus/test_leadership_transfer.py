"""A leader hands over to another voter."""

from tests.unit.core.changes import HEARTBEAT, change, connect, reply, settled
from tests.unit.core.roles import follower
from tests.unit.core.support import Member, leadership_of, sent
from wraft.core import NodeId, Role
from wraft.core._consensus.effects import (
    ApplyFailed,
    HeaderReceived,
    OperationRequested,
    Output,
    Proposed,
    Received,
    StepDown,
)
from wraft.core._consensus.state import LeadershipTransfer
from wraft.core._wire.messages import (
    REFUSED,
    TRY_AGAIN,
    AppendReply,
    Header,
    OperationReply,
    RequestVote,
    TimeoutNow,
    TransferRequest,
)


def leader(connected: str = "bc") -> Member:
    """Return a leader whose peers have all entries: the voters "b" and "c", and the learner "d"."""
    member = settled()
    connect(member, connected)
    return member


def transfer(
    member: Member, to: NodeId | None = None, *, name: str = "me.1", by: NodeId = ""
) -> Output:
    request = TransferRequest(name, 1, to)
    return member.step(Received(by, request) if by else OperationRequested(request))


def successors(out: Output) -> list[NodeId]:
    """Return the members that the leader tells to start an election."""
    return [peer for send in out.sends if isinstance(send.message, TimeoutNow) for peer in send.to]


# --- a transfer ---------------------------------------------------------------------------------


def test_without_a_name_the_connected_voter_with_the_longest_log_is_chosen() -> None:
    member = leader("bcd")
    member.step(Proposed(1, b"x"))
    member.accept("d")
    member.accept("c")
    assert successors(transfer(member)) == ["c"]
    member = leader()
    term, last = member.raft.term, member.raft.log.last_index
    member.receive("c", AppendReply(term, True, last, memory_epoch=1, recovering=True))
    assert successors(transfer(member)) == ["b"], "c recovers"


def test_a_transfer_to_the_leader_itself_does_nothing() -> None:
    out = transfer(leader(), "a")
    assert (out.replies, out.sends) == ((), [])


def test_there_is_one_transfer_at_a_time() -> None:
    member = leader()
    transfer(member, "c")
    for to in (None, "c"):
        assert transfer(member, to, name="me.2").replies == ()
    expected = OperationReply("me.3", 1, TRY_AGAIN, "leadership is already being transferred to c")
    assert transfer(member, "b", name="me.3").replies == [expected]


def test_a_leader_continues_if_the_successor_is_no_longer_a_voter() -> None:
    member = leader()
    transfer(member, "b")
    started = leadership_of(member.raft).transfer
    assert started is not None
    started.target = "d"
    assert reply(member.step()).reason == "d did not become leader: it is no longer a voter"


# --- a leader that is no longer a voter ---------------------------------------------------------


def removed_leader(connected: str) -> Member:
    """Return a leader that has committed its own removal."""
    member = leader(connected)
    change(member, add="d", remove="a")
    for peer in "bdbc":
        member.accept(peer)
    return member


def test_a_removed_leader_hands_over_to_a_connected_voter() -> None:
    member = removed_leader("bcd")
    assert (member.raft.role, member.raft.removed) == (Role.LEADER, False)
    assert successors(member.step(after=HEARTBEAT)) != []
    for _ in range(12):
        if member.raft.role is Role.LEADER:
            member.accept("b")
            member.accept("c")
            member.step(after=HEARTBEAT)
    assert (member.raft.role, member.raft.removed) == (Role.FOLLOWER, True)


def test_a_leader_that_became_a_voter_again_stays_leader() -> None:
    member = leader()
    leadership_of(member.raft).transfer = LeadershipTransfer("c", member.now, "", None)
    member.step()
    assert member.raft.role is Role.LEADER
    assert leadership_of(member.raft).transfer is None


# --- a leader that stops ------------------------------------------------------------------------


def test_a_member_without_all_committed_entries_is_no_successor() -> None:
    member = leader("c")
    member.step(Proposed(1, b"x"))
    member.accept("b")
    out = member.step(StepDown())
    assert (successors(out), out.role) == ([], None)


def test_a_successor_that_is_not_elected_asks_for_pre_votes_next() -> None:
    member = follower()
    member.receive("b", TimeoutNow(3))
    (request,) = sent(member.wait(), RequestVote)
    assert (request.pre, request.transfer) == (True, False)


def test_a_voter_that_cannot_apply_the_log_is_no_successor() -> None:
    member = leader()
    member.step(HeaderReceived("c", Header(can_apply=False)))
    answer = reply(transfer(member, "c"))
    assert (answer.status, answer.reason) == (REFUSED, "c cannot apply the log: update it first")
    assert successors(transfer(member)) == ["b"]


def test_the_next_voter_follows_if_the_successor_cannot_apply_the_log_either() -> None:
    member = leader()
    member.step(ApplyFailed(1))
    transfer = leadership_of(member.raft).transfer
    assert transfer is not None
    member.step(HeaderReceived(transfer.target, Header(can_apply=False)))
    assert member.raft.role is Role.LEADER
    (other,) = {*"bc"} - {transfer.target}
    assert successors(member.step(after=HEARTBEAT)) == [other]


def test_a_leader_that_cannot_apply_the_log_first_brings_its_successor_up_to_date() -> None:
    member = Member([1, 1]).lead()
    connect(member, "bc")
    member.step(HeaderReceived("b", Header(can_apply=False)))
    member.accept("b")
    member.step(ApplyFailed(1))
    assert (member.raft.role, leadership_of(member.raft).transfer) == (Role.LEADER, None)
    member.accept("c")
    assert successors(member.step(after=HEARTBEAT)) == ["c"]
