"""The leader raises the version of the state once every member can apply it."""

from msgspec.structs import replace

from tests.unit.core.changes import HEARTBEAT, connect
from tests.unit.core.support import ABC, Member
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration, decode_configuration
from wraft.core.consensus.effects import HeaderReceived, Output
from wraft.core.types import CONFIGURATION
from wraft.core.wire.messages import Header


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
