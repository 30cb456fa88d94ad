"""The leader switches to a newer release; members that cannot apply an entry do not lead."""

from msgspec.structs import replace

from tests.unit.core.changes import HEARTBEAT, connect
from tests.unit.core.support import (
    ABC,
    Member,
    leadership_of,
    sent,
)
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import ApplyFailed, HeaderReceived, Proposed, UpgradeOffered
from wraft.core._consensus.extensions.releases import blocking_members
from wraft.core._types import Release
from wraft.core._wire.messages import (
    Header,
    RequestVote,
    TimeoutNow,
)

BLOCKED = Header(can_apply=False)
ONE, TWO = Release(1, "a"), Release(2, "b")
OFFER = Header(upgrade=(ONE, TWO))


def leader(peers: str = "bc") -> Member:
    """Return the leader of "b" and "c", in a cluster that uses release 1."""
    member = Member([1], configuration=replace(ABC, release=ONE))
    member.lead().settle()
    connect(member, peers)
    return member


def hear(member: Member, **headers: Header) -> Release | None:
    """Receive these headers, and return the cluster's release."""
    member.step(*(HeaderReceived(peer, header) for peer, header in headers.items()))
    return member.raft.configuration.release


# --- members that cannot apply an entry ---------------------------------------------------------


def blocked(log: tuple[int, ...] = (1, 1)) -> Member:
    """Return a follower that can apply only its first entry."""
    member = Member(log)
    member.follow(commit=3)
    member.step(ApplyFailed(1))
    return member


def test_a_blocked_member_does_not_campaign() -> None:
    member = blocked()
    member.wait()
    member.step(after=100.0)
    assert (member.raft.role, member.raft.leader) == (Role.FOLLOWER, None)
    member.follow()
    assert sent(member.receive("b", TimeoutNow(1)), RequestVote) == []


def test_a_blocked_member_campaigns_for_another_one_that_does_not_win() -> None:
    """It may lack entries, and then nobody could win although a majority runs."""
    member = blocked()
    member.step(HeaderReceived("b", BLOCKED), HeaderReceived("c", Header()))
    connect(member, "bc")
    assert sent(member.wait(), RequestVote) == [], "the other one can win now"
    assert sent(member.wait(), RequestVote)
    member.follow()
    assert not member.raft.releases.has_waited


def test_a_blocked_leader_hands_over_to_a_member_that_can_apply_the_log() -> None:
    member = leader()
    member.step(HeaderReceived("c", BLOCKED), HeaderReceived("b", Header()))
    assert leadership_of(member.raft).transfer is None
    out = member.step(ApplyFailed(1))
    assert [send.to for send in out.sends if isinstance(send.message, TimeoutNow)] == [("b",)]


def test_a_blocked_leader_steps_down_if_no_other_voter_can_lead() -> None:
    member = leader(peers="b")
    member.step(HeaderReceived("b", BLOCKED))
    assert member.step(ApplyFailed(1), after=HEARTBEAT).role is Role.FOLLOWER


def test_a_blocked_leader_steps_down_if_its_successor_is_not_elected() -> None:
    member = leader()
    hear(member, b=Header(), c=Header())
    member.step(ApplyFailed(1))
    for _ in range(9):
        member.accept("b")
        member.step(after=HEARTBEAT)
    assert leadership_of(member.raft).transfer is not None
    member.accept("b")
    assert member.step(after=2 * HEARTBEAT).role is Role.FOLLOWER


# --- switching ----------------------------------------------------------------------------------


def test_the_leader_switches_once_every_member_offers_the_same_release() -> None:
    member = leader()
    member.step(UpgradeOffered(ONE, TWO))
    assert hear(member, b=OFFER) == ONE
    assert blocking_members(member.raft) == ("c",)
    assert hear(member, c=Header(upgrade=(ONE, Release(2, "fork")))) == ONE
    assert hear(member, c=OFFER) == TWO
    assert blocking_members(member.raft) == ()


def test_a_new_leader_switches_before_it_appends_a_command() -> None:
    member = Member([1], configuration=replace(ABC, release=ONE))
    member.follow(commit=2)
    connect(member, "bc")
    member.lead()
    offers = HeaderReceived("b", OFFER), HeaderReceived("c", OFFER), UpgradeOffered(ONE, TWO)
    member.step(*offers, Proposed(1, b"first"))
    assert member.raft.configuration.release == TWO
    assert member.raft.configuration_index == member.raft.log.last_index - 1


def test_the_leader_needs_the_release_itself() -> None:
    assert hear(leader(), b=OFFER, c=OFFER) == ONE


def test_an_offer_ends_with_its_connection() -> None:
    member = leader()
    member.step(UpgradeOffered(ONE, TWO))
    hear(member, b=OFFER)
    connect(member, "c")
    connect(member, "bc")
    assert hear(member, c=OFFER) == ONE
    assert hear(member, b=OFFER) == TWO


def test_the_offer_of_one_page_suffices() -> None:
    assert hear(leader(), b=replace(OFFER, switch_immediately=True)) == TWO


def test_learners_count_as_well() -> None:
    member = Member(configuration=replace(Configuration.of("a", "b"), release=ONE))
    connect(member, "b")
    member.step(UpgradeOffered(ONE, TWO), after=HEARTBEAT)
    assert hear(member, b=Header()) == ONE
    assert hear(member, b=OFFER) == TWO


def test_a_learner_that_could_not_lead_does_not_become_a_voter() -> None:
    configuration = Configuration.of("ab", "c")
    member = Member(configuration=configuration, config=Config(target_size=3))
    member.lead()
    connect(member, "bc")
    member.step(HeaderReceived("c", BLOCKED))
    member.settle()
    assert "c" not in member.raft.configuration.voters
    member.step(HeaderReceived("c", Header()))
    assert "c" in member.raft.configuration.voters
