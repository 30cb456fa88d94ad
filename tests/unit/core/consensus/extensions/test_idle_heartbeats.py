"""Idle leaders send fewer heartbeats, and their followers wait longer."""

from math import inf

from tests.unit.core.changes import connect, settled
from tests.unit.core.roles import follower
from tests.unit.core.support import Member, leadership_of, sent
from wraft.core import Config, Role
from wraft.core._consensus.effects import Proposed
from wraft.core._wire.messages import AppendEntries, TimeoutNow, VoteReply

HEARTBEAT = Config().heartbeat_interval
TIMEOUT = Config().election_timeout
IDLE_AFTER = Config().idle_after
IDLE = TIMEOUT


def rest(member: Member, seconds: float = IDLE_AFTER + HEARTBEAT) -> Member:
    """Nothing happens for a while, but all peers reply. Return the same member."""
    end = member.now + seconds
    while member.now < end:
        member.step(after=max(leadership_of(member.raft).heartbeat_deadline - member.now, 0.0))
        for peer in sorted(leadership_of(member.raft).progress):
            member.accept(peer, leadership_of(member.raft).progress[peer].match_index)
    return member


def idle_leader() -> Member:
    """Return an idle leader of "b", "c", and the learner "d"."""
    member = settled()
    connect(member, "bcd")
    rest(member)
    assert member.raft.idleness.is_idle
    return member


def next_heartbeat(member: Member) -> float:
    return round(leadership_of(member.raft).heartbeat_deadline - member.now, 6)


# --- leaders ------------------------------------------------------------------------------------


def test_a_leader_is_idle_when_nothing_has_happened_for_a_while() -> None:
    member = rest(settled(), IDLE_AFTER - HEARTBEAT)
    assert (member.raft.idleness.is_idle, next_heartbeat(member)) == (False, HEARTBEAT)
    rest(member, 2 * HEARTBEAT)
    assert (member.raft.idleness.is_idle, next_heartbeat(member)) == (True, IDLE)


def test_all_members_are_told_immediately() -> None:
    """Learners, too, which do not get each heartbeat."""
    for heartbeats in range(10, 14):
        member = settled(config=Config(idle_after=heartbeats * HEARTBEAT))
        out = member.out
        while not member.raft.idleness.is_idle:
            out = member.step(after=HEARTBEAT)
            member.accept("b")
        assert {peer for send in out.sends for peer in send.to} == {*"bcd"}
        assert all(message.idle for message in sent(out, AppendEntries))


def test_a_new_entry_ends_it_in_the_same_step() -> None:
    member = idle_leader()
    messages = sent(member.step(Proposed(7, b"x")), AppendEntries)
    assert [message.idle for message in messages] == [False]
    assert next_heartbeat(member) == HEARTBEAT


def test_a_new_connection_ends_it() -> None:
    member = idle_leader()
    connect(member, "bc")
    assert (member.raft.idleness.is_idle, next_heartbeat(member)) == (False, HEARTBEAT)


def test_the_end_does_not_delay_a_heartbeat_that_is_due_earlier() -> None:
    member = idle_leader()
    due = leadership_of(member.raft).heartbeat_deadline
    member.step(Proposed(7, b"x"), after=due - member.now - HEARTBEAT / 2)
    assert leadership_of(member.raft).heartbeat_deadline == due


def test_a_leader_is_not_idle_while_a_connected_peer_lacks_entries() -> None:
    member = settled()
    connect(member, "bcd")
    member.step(Proposed(7, b"x"))
    member.accept("b")
    assert not rest(member).raft.idleness.is_idle
    connect(member, "bd")
    member.accept("d")
    assert rest(member).raft.idleness.is_idle


def test_a_leader_is_not_idle_while_an_entry_is_not_committed() -> None:
    member = settled()
    member.step(Proposed(7, b"x"))
    assert not rest(member).raft.idleness.is_idle


def test_no_leader_is_idle_if_it_never_should_be() -> None:
    assert not rest(settled(config=Config(idle_after=inf))).raft.idleness.is_idle


def test_an_idle_leader_waits_longer_for_a_quorum() -> None:
    member = idle_leader()
    assert member.step(after=3 * TIMEOUT - 0.01).role is None
    assert member.step(after=IDLE).role is Role.FOLLOWER


def test_after_an_idle_time_peers_have_a_whole_timeout_to_reply() -> None:
    member = idle_leader()
    member.step(Proposed(7, b"x"), after=TIMEOUT)
    assert member.step(after=TIMEOUT - 0.01).role is None
    assert member.step(after=HEARTBEAT).role is Role.FOLLOWER


# --- followers ----------------------------------------------------------------------------------


def heartbeat(member: Member, *, idle: bool) -> None:
    log = member.raft.log
    member.receive("b", AppendEntries(3, log.last_index, log.last_term, 0, (), idle=idle))


def test_followers_of_an_idle_leader_wait_for_two_more_election_timeouts() -> None:
    member = follower()
    heartbeat(member, idle=True)
    assert member.raft.election_deadline - member.now >= 3 * TIMEOUT
    member.raft.now += 3 * TIMEOUT - 0.01
    assert member.raft.hears_leader()
    heartbeat(member, idle=False)
    assert member.raft.election_deadline - member.now <= 2 * Config().election_timeout


def test_candidates_do_not_wait_longer() -> None:
    member = follower()
    heartbeat(member, idle=True)
    member.become_pre_candidate()
    assert member.raft.election_deadline - member.now <= 2 * Config().election_timeout
    assert not member.raft.hears_leader()


def test_a_new_leader_is_not_idle() -> None:
    member = follower()
    heartbeat(member, idle=True)
    member.receive("b", TimeoutNow(3))
    member.receive("c", VoteReply(4, granted=True, pre=False))
    assert member.raft.role is Role.LEADER
    assert (member.raft.idleness.is_idle, next_heartbeat(member)) == (False, HEARTBEAT)
