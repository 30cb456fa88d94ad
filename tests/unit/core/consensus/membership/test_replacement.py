"""One cluster that goes on in place of another one."""

from msgspec.structs import replace

from tests.unit.core.changes import HEARTBEAT
from tests.unit.core.support import Member, append, sent
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import (
    HeaderReceived,
    OperationRequested,
    Output,
    PeersChanged,
    SnapshotTaken,
)
from wraft.core.consensus.membership.other_clusters import has_data, notice_for_empty
from wraft.core.types import NodeId
from wraft.core.wire.messages import ForwardedChange, Header, MembersChange, Removal
from wraft.core.wire.records import Incarnation


def member(*, replaced: str = "", precedence: int = 0, voters: str = "a") -> Member:
    """Return a member of the cluster "c5" whose peer "x" is one of "c7"."""
    configuration = replace(
        Configuration.of(voters),
        cluster="c5",
        replaced_clusters=(replaced,) if replaced else (),
        precedence=precedence,
    )
    member = Member(configuration=configuration)
    member.step(PeersChanged(frozenset("x")), HeaderReceived("x", Header("c7")))
    return member


def notices(out: Output) -> list[NodeId]:
    return [peer for send in out.sends if isinstance(send.message, Removal) for peer in send.to]


def choose(member: Member, precedence: int = 1) -> Output:
    change = MembersChange(replace_clusters=("c7",), precedence=precedence)
    return member.step(OperationRequested(ForwardedChange("me.1", 1, change, "")))


def test_a_committed_choice_stops_the_members_of_the_other_cluster() -> None:
    chosen = member()
    chosen.slow = True
    assert notices(choose(chosen)) == []
    assert notices(chosen.step(after=HEARTBEAT)) == [], "the choice is not durable yet"
    (notice,) = sent(chosen.persist(), Removal)
    assert notice == Removal(3, chosen.raft.term, ("c7",), 1)
    assert notices(chosen.step(after=HEARTBEAT)) == ["x"], "it may have missed the first one"


def test_a_follower_tells_them_too_once_it_knows_that_the_choice_is_committed() -> None:
    follower = member(replaced="c7", precedence=1, voters="abc")
    assert notices(follower.out) == []
    assert notices(follower.receive("b", append(1, 1, 1, commit=1))) == ["x"]


def test_a_member_with_a_higher_precedence_is_not_told() -> None:
    chosen = member(replaced="c7", precedence=1)
    chosen.step(HeaderReceived("x", Header("c7", precedence=2)))
    assert notices(chosen.step(after=HEARTBEAT)) == []


def test_of_two_clusters_that_replace_each_other_one_goes_on() -> None:
    """The higher precedence decides, and then the id, committed or not."""
    for own, theirs, sender, stops in (
        (0, 1, "c1", True),
        (1, 1, "c7", True),
        (1, 1, "c1", False),
        (2, 1, "c7", False),
        (1, 2, "c1", True),
    ):
        replaced = member(replaced=sender, precedence=own, voters="abc")
        replaced.step(HeaderReceived("x", Header(sender, precedence=theirs)))
        replaced.receive("x", Removal(9, 9, ("c5",), theirs))
        assert (replaced.raft.removed, replaced.raft.replaced_by) == (stops, sender * stops)


def test_an_empty_cluster_gives_way_unless_it_has_priority() -> None:
    for log, precedence, stops in (([], 0, True), ([1], 0, False), ([], 1, False)):
        configuration = replace(Configuration.of("abc"), cluster="c5", precedence=precedence)
        empty = Member(log, configuration=configuration)
        empty.step(PeersChanged(frozenset("x")), HeaderReceived("x", Header("c1")))
        empty.receive("x", Removal(9, 9, ("c5",), 9, if_empty=True))
        assert empty.raft.removed == stops


def test_a_cluster_with_data_or_the_higher_id_goes_on_in_place_of_an_empty_one() -> None:
    empty, higher, chosen = Header("c4"), Header("c6"), Header("c4", precedence=1)
    for log, peer, told in (
        ([], empty, True),
        ([], higher, False),
        ([1], higher, True),
        ([1], chosen, False),
    ):
        configuration = replace(Configuration.of("a"), cluster="c5")
        leader = Member(log, configuration=configuration)
        leader.wait()
        assert (notice_for_empty(leader.raft, peer) is not None) == told


def test_only_a_leader_knows_that_there_is_no_data() -> None:
    follower = Member([1])
    assert has_data(follower.raft) is None
    follower.follow(commit=2)
    assert has_data(follower.raft) is True
    assert has_data(Member().raft) is None
    leader = Member(configuration=Configuration.of("a"))
    leader.wait()
    assert has_data(leader.raft) is False
    leader.step(SnapshotTaken(2, b""))
    assert has_data(leader.raft) is True, "the snapshot may have some"


def test_a_survivor_heeds_a_member_that_its_recovery_removed() -> None:
    """Both may be survivors, and the other one was chosen."""
    configuration = replace(Configuration.of("a"), cluster="c5", tombstones=("x",))
    survivor = Member(configuration=configuration)
    survivor.step(PeersChanged(frozenset("x")), HeaderReceived("x", Header("c7")))
    assert survivor.raft.tombstones == {"x"}
    survivor.receive("x", Removal(1, 1, ("c5",), 1))
    assert survivor.raft.replaced_by == "c7"


def test_a_choice_is_made_once() -> None:
    chosen = member()
    choose(chosen)
    index = chosen.raft.configuration_index
    choose(chosen)
    assert chosen.raft.configuration_index == index
    assert chosen.raft.configuration.replaced_clusters == ("c7",)
    again = MembersChange(replace_clusters=("c7",), precedence=2)
    chosen.step(OperationRequested(ForwardedChange("me.2", 1, again, "me.1")))
    assert chosen.raft.configuration.precedence == 2


def test_a_member_that_may_have_lost_a_command_does_not_give_way_as_empty() -> None:
    """Its cluster may have committed that command with its help."""
    configuration = replace(Configuration.of("abc"), cluster="c5")
    lossy = Member(configuration=configuration, incarnation=Incarnation(1, recovering=True))
    assert lossy.raft.recovering
    lossy.step(PeersChanged(frozenset("x")), HeaderReceived("x", Header("c7")))
    lossy.receive("x", Removal(9, 9, ("c5",), 9, if_empty=True))
    assert not lossy.raft.removed
