"""The events of a member between two looks at it."""

from msgspec.structs import replace

from tests.unit.core.rig import Rig, alone
from tests.unit.core.support import append, configured
from wraft.core import Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import PeersChanged
from wraft.core._driver import control, inbound
from wraft.core._types import Release
from wraft.core._wire.messages import AppendEntries, AppendReply, Greeting, Header, Recovered
from wraft.core._wire.records import Incarnation
from wraft.core.events import (
    Changes,
    ConnectionsChanged,
    LeaderChanged,
    MemberOutdated,
    MemberRecovered,
    MemberRecovering,
    MembersChanged,
    MessagesDropped,
    NameShared,
    OtherClusterFound,
    PeerIncompatible,
    ReleaseActivated,
    RoleChanged,
    SnapshotStored,
    StorageSlow,
)


def follower() -> tuple[Rig, Changes]:
    rig = Rig("abc").follow()
    return rig, Changes(rig.driver)


def test_elections() -> None:
    rig = Rig("abc")
    changes = Changes(rig.driver)
    rig.driver.tick()
    rig.wait(rig.raft.election_deadline - rig.now)
    assert changes.poll() == [RoleChanged(Role.PRE_CANDIDATE, 1)]
    rig.lead()
    assert changes.poll() == [RoleChanged(Role.LEADER, 2), LeaderChanged("a", 2)]
    rig.deliver("b", append(3, 1, 1))
    assert changes.poll() == [RoleChanged(Role.FOLLOWER, 3), LeaderChanged("b", 3)]


def test_members() -> None:
    rig, changes = follower()
    entry = configured(2, 1, Configuration.of("ade", "x", "abc"))
    rig.deliver("b", AppendEntries(1, 1, 1, 0, (entry,)))
    assert changes.poll() == [MembersChanged(("a", "d", "e"), ("x",), ("a", "b", "c"))]


def test_peers_with_the_name_of_this_member() -> None:
    own, same, other = "b-00000001", "b-00000002", "c-00000002"
    rig = Rig("abc", node_id=own)
    changes = Changes(rig.driver)
    rig.driver.put(PeersChanged(frozenset((same, other))))
    assert changes.poll() == [ConnectionsChanged((same, other)), NameShared(same, "b")]
    rig.driver.put(PeersChanged(frozenset((same,))))
    assert changes.poll() == [ConnectionsChanged((same,))]


def test_snapshots() -> None:
    rig = alone()
    changes = Changes(rig.driver)
    rig.submit()
    control.request_snapshot(rig.driver)
    assert changes.poll() == [SnapshotStored(3)]


def test_peers_of_another_version_once_for_each_peer() -> None:
    rig, changes = follower()
    for _ in range(2):
        inbound.deliver(rig.driver, "b", b"\x03a later version")
    dropped, incompatible = changes.poll()
    assert dropped == MessagesDropped(2)
    assert isinstance(incompatible, PeerIncompatible)
    assert incompatible.peer == "b"
    inbound.deliver(rig.driver, "b", b"\x03a later version")
    assert changes.poll() == [MessagesDropped(1)]


def test_a_slow_storage_once_until_it_is_fast_again() -> None:
    rig, changes = follower()
    timeout = rig.config.election_timeout
    rig.slow = True
    rig.deliver("b", append(1, 1, 1, [1]))
    assert changes.poll() == []
    for expected in ([StorageSlow(timeout)], []):
        rig.now += timeout
        rig.deliver("b", append(1, 2, 1))
        assert changes.poll() == expected
    rig.persist()
    rig.deliver("b", append(1, 2, 1, [1]))
    assert changes.poll() == []
    rig.now += timeout
    rig.deliver("b", append(1, 3, 1))
    assert changes.poll() == [StorageSlow(timeout)]


def test_this_member_recovers() -> None:
    rig = Rig("abc", incarnation=Incarnation(1, recovering=True))
    changes = Changes(rig.driver)
    assert changes.poll() == [MemberRecovering("a")]
    rig.follow()
    rig.deliver("b", Recovered(1, 1))
    assert MemberRecovered("a") in changes.poll()


def test_the_only_member_recovers_immediately() -> None:
    changes = Changes(Rig("a", incarnation=Incarnation(1, True, 1)).driver)
    assert changes.poll() == [MemberRecovered("a")]
    assert changes.poll() == []


def test_a_leader_that_steps_down_does_not_know_whether_peers_have_recovered() -> None:
    rig = Rig("abc").lead()
    changes = Changes(rig.driver)
    rig.deliver("b", AppendReply(rig.raft.term, True, 2, memory_epoch=1, recovering=True))
    assert changes.poll() == [MemberRecovering("b")]
    rig.deliver("c", append(rig.raft.term + 1, 1, 1))
    assert not any(isinstance(event, MemberRecovered) for event in changes.poll())


def test_a_switch_to_a_release_that_this_member_lacks() -> None:
    first = replace(Configuration.of("abc"), release=Rig().machine.programs.own.release)
    rig = Rig(configuration=first).follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 1, ()))
    changes = Changes(rig.driver)
    entry = configured(2, 1, replace(Configuration.of("abc"), release=Release(2, "b")))
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry,)))
    events = changes.poll()
    assert ReleaseActivated(2) in events
    assert MemberOutdated("a", str(rig.driver.health.error)) in events
    assert changes.poll() == []


def test_a_peer_is_reported_as_outdated_only_when_it_says_so() -> None:
    rig = Rig("abc").follow()
    changes = Changes(rig.driver)
    rig.deliver("c", Greeting(3, 9), Header(voter_priority=1))
    entry = configured(2, 1, replace(Configuration.of("abc"), release=Release(2, "b")))
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry,)))
    assert MemberOutdated("c", "") not in changes.poll()
    rig.deliver("c", Greeting(3, 9), Header(voter_priority=1, can_apply=False))
    assert MemberOutdated("c", "") in changes.poll()


def test_peers_of_another_cluster() -> None:
    rig = Rig(configuration=replace(Configuration.of("abc"), cluster="c1"))
    changes = Changes(rig.driver)
    for _ in range(2):
        rig.deliver("b", Greeting(3, 9), Header("c2"))
    assert changes.poll() == [OtherClusterFound("b", "c2", 3, 9)]
