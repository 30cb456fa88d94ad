"""The leader raises the version of the state; members that cannot apply an entry do not lead."""

import pytest
from msgspec.structs import replace

from tests.unit.core.changes import HEARTBEAT, connect
from tests.unit.core.support import (
    ABC,
    Member,
    leadership_of,
    sent,
)
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import ApplyFailed, HeaderReceived, Output
from wraft.core._types import CONFIGURATION
from wraft.core._wire.messages import (
    Header,
    RequestVote,
    TimeoutNow,
)

BLOCKED = Header(can_apply=False)


def leader(version: int = 2, config: Config | None = None, peers: str = "bc") -> Member:
    """Return the leader of "b" and "c", which can apply this version. The cluster uses 1."""
    configuration = replace(ABC, state_version=1)
    member = Member([1], configuration=configuration, config=config)
    member.raft.versions.own = version
    member.lead().settle()
    connect(member, peers)
    return member


def hear(member: Member, **versions: int) -> Output:
    """The peers say what they can apply."""
    return member.step(
        *(HeaderReceived(peer, Header(state_version=of)) for peer, of in versions.items())
    )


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
    assert not member.raft.versions.has_waited


def test_a_blocked_leader_hands_over_to_a_member_that_can_apply_the_log() -> None:
    member = leader()
    member.step(HeaderReceived("c", BLOCKED), HeaderReceived("b", Header(state_version=1)))
    assert leadership_of(member.raft).transfer is None
    out = member.step(ApplyFailed(1))
    assert [send.to for send in out.sends if isinstance(send.message, TimeoutNow)] == [("b",)]


@pytest.mark.parametrize("header", [BLOCKED, Header(state_version=0)])
def test_a_blocked_leader_steps_down_if_no_other_voter_can_lead(header: Header) -> None:
    member = leader(peers="b")
    member.step(HeaderReceived("b", header))
    assert member.step(ApplyFailed(1), after=HEARTBEAT).role is Role.FOLLOWER


def test_a_blocked_leader_steps_down_if_its_successor_is_not_elected() -> None:
    member = leader()
    hear(member, b=1, c=1)
    member.step(ApplyFailed(1))
    for _ in range(9):
        member.accept("b")
        member.step(after=HEARTBEAT)
    assert leadership_of(member.raft).transfer is not None
    member.accept("b")
    assert member.step(after=2 * HEARTBEAT).role is Role.FOLLOWER


# --- The leader raises the version of the state once every member can apply it -------------------


def raised(out: Output) -> list[int]:
    """Return the versions of the configurations that a step has appended."""
    entries = [] if out.write is None else out.write.entries
    return [
        decode_configuration(each.data).state_version
        for each in entries
        if each.kind == CONFIGURATION
    ]


def test_the_leader_raises_the_version_once_every_member_can_apply_it() -> None:
    member = leader(version=3)
    assert raised(hear(member, b=2)) == []
    assert raised(hear(member, c=1)) == []
    assert raised(hear(member, c=4)) == [2]
    assert raised(hear(member, b=3)) == [], "one change at a time"
    assert raised(member.accept("b")) == [3]
    member.settle()
    assert raised(hear(member, b=1)) == [], "it never goes down"
    assert member.raft.configuration == replace(ABC, state_version=3)


def test_learners_count_as_well() -> None:
    member = Member(configuration=Configuration.of("a", "b"))
    member.raft.versions.own = 2
    connect(member, "b")
    assert raised(member.step(after=HEARTBEAT)) == []
    assert raised(hear(member, b=1)) == [1]


def test_a_learner_that_could_not_lead_does_not_become_a_voter() -> None:
    configuration = replace(Configuration.of("ab", "c"), state_version=1)
    member = Member(configuration=configuration, config=Config(target_size=3))
    member.raft.versions.own = 1
    member.lead()
    connect(member, "bc")
    member.step(HeaderReceived("c", Header(state_version=0)))
    member.settle()
    assert "c" not in member.raft.configuration.voters
    member.step(HeaderReceived("c", Header(state_version=1)))
    assert "c" in member.raft.configuration.voters
