"""What a running member does with the headers of its peers."""

import pytest
from msgspec.structs import replace

from tests.unit.core.rig import Rig, command
from tests.unit.core.support import append, configured, entry
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import PeersChanged
from wraft.core.driver.peer_headers import OtherCluster
from wraft.core.errors import Removed
from wraft.core.wire.codec import decode_header, encode_message
from wraft.core.wire.messages import (
    AppendEntries,
    Greeting,
    Header,
    Removal,
    TimeoutNow,
    VoteReply,
)


def clustered(*, replaced: tuple[str, ...] = (), config: Config | None = None) -> Rig:
    """Return a member of the cluster "c1"."""
    configuration = replace(Configuration.of("abc"), cluster="c1", replaced_clusters=replaced)
    return Rig(configuration=configuration, config=config)


def test_messages_of_another_cluster_are_ignored_and_answered_with_a_greeting() -> None:
    rig = clustered()
    rig.deliver("b", append(9, 1, 1), Header("c2"))
    assert rig.raft.term == 1
    assert rig.raft.leader is None
    assert rig.to("b") == [Greeting(3, rig.raft.commit_index)]
    assert rig.driver.dropped.count == 1


def test_a_greeting_says_what_the_other_cluster_has() -> None:
    rig = clustered()
    rig.deliver("b", Greeting(5, 99), Header("c2"))
    assert rig.driver.peer_headers.other_clusters == {"b": OtherCluster("c2", 5, 99)}
    assert rig.to("b") == [Greeting(3, 0)], "the peer may not know yet that this cluster exists"
    rig.deliver("b", Greeting(5, 99), Header("c2"))
    assert rig.to("b") == [], "two greetings must not follow each other for ever"
    rig.driver.put(PeersChanged(frozenset("c")))
    assert rig.driver.peer_headers.other_clusters == {}


def test_another_cluster_is_told_what_this_one_has_but_not_all_the_time() -> None:
    rig = clustered().lead()
    rig.deliver("x", Greeting(5, 99), Header("c2"))
    rig.to("x")
    for _ in range(3):
        rig.submit()
        rig.accept()
        rig.wait(rig.config.heartbeat_interval)
    assert len(rig.to("x")) == 1
    rig.wait(rig.config.election_timeout / 2)
    rig.accept()
    rig.wait(rig.config.election_timeout / 2)
    assert rig.to("x") == [Greeting(3, 5, has_data=True)]


def test_all_peers_are_told_a_new_header() -> None:
    """They may have taken this member for one of another cluster, and ignored it."""
    rig = Rig("")
    rig.driver.put(PeersChanged(frozenset("bc")))
    entry = configured(1, 1, replace(Configuration.of("abc"), cluster="c1"))
    rig.deliver("b", AppendEntries(1, 0, 0, 0, (entry,)), Header("c1"))
    assert rig.to("c") == [Greeting(3, 0)]
    assert decode_header(rig.payloads[-1]) == Header("c1")


def test_members_of_the_same_cluster_and_new_members_are_heard() -> None:
    rig = clustered()
    rig.deliver("b", append(2, 1, 1), Header("c1"))
    assert rig.raft.leader == "b"
    rig.deliver("b", append(2, 1, 1), Header("c1"))
    rig.deliver("c", VoteReply(3, granted=False, pre=False), Header())
    assert rig.raft.term == 3
    assert rig.raft.headers == {"b": Header("c1")}


def test_new_peers_are_greeted_with_the_header_of_this_member() -> None:
    rig = clustered()
    rig.driver.put(PeersChanged(frozenset("bc")))
    assert rig.to("b") == rig.to("c") == [Greeting(3, 0)]
    assert decode_header(rig.payloads[-1]) == Header("c1")
    rig.driver.put(PeersChanged(frozenset("bcd")))
    assert rig.to("b") == []


def test_a_new_member_adopts_the_cluster_of_its_first_leader() -> None:
    rig = Rig("")
    rig.driver.put(PeersChanged(frozenset("bc")))
    assert rig.sent == [], "it has nothing to say"
    entry = configured(2, 2, replace(Configuration.of("b"), cluster="c1"))
    rig.deliver("b", AppendEntries(2, 1, 1, 0, (entry,)), Header("c1"))
    assert decode_header(rig.payloads[-1]) == Header("c1")
    rig.deliver("c", append(9, 0, 0), Header("c2"))
    assert rig.raft.leader == "b"


def test_a_member_of_a_replaced_cluster_that_connects_is_told_and_stops() -> None:
    rig = clustered(replaced=("c0",)).lead()
    rig.deliver("x", Greeting(3, 9), Header("c0"))
    _, removal = rig.to("x")
    assert isinstance(removal, Removal)
    other = clustered()
    other.deliver("x", replace(removal, replaced_clusters=("c0",), precedence=1), Header("c2"))
    assert other.driver.problem is None
    other.deliver("x", replace(removal, replaced_clusters=("c1",), precedence=1), Header("c2"))
    assert "the cluster c2 goes on in place of" in str(other.driver.problem)
    with pytest.raises(Removed, match="the cluster c2 goes on"):
        other.submit()


def test_members_of_a_cluster_without_data_are_told_to_join_this_one() -> None:
    rig = clustered().lead()
    rig.driver.put(PeersChanged(frozenset("bcxyz")))
    for peer in "xy":  # "y" does not lead, so it does not know
        rig.deliver(peer, Greeting(3, 2, has_data=False if peer == "x" else None), Header("c0"))
        assert isinstance(rig.to(peer)[-1], Removal)
    rig.deliver("x", Greeting(3, 2, has_data=True), Header("c0"))
    rig.deliver("z", Greeting(3, 2), Header("c0"))
    assert not any(isinstance(message, Removal) for message in rig.to("z"))


def test_this_cluster_goes_on_in_place_of_an_empty_one_once_it_has_data() -> None:
    rig = clustered().lead()
    rig.deliver("x", Greeting(3, 2, has_data=False), Header("c2"))
    assert not any(isinstance(message, Removal) for message in rig.to("x"))
    rig.submit()
    rig.accept()
    rig.wait(rig.config.election_timeout / 2)
    rig.accept()
    rig.wait(rig.config.election_timeout / 2)
    assert any(isinstance(message, Removal) for message in rig.to("x"))


def test_of_the_messages_of_another_cluster_only_its_choice_removes_members() -> None:
    rig = clustered()
    rig.deliver("b", Removal(99, 99), Header("c2"))
    assert rig.driver.problem is None


def test_a_message_without_a_readable_header_is_dropped() -> None:
    rig = clustered()
    rig.driver.deliver("b", b"\x02\xff")
    rig.driver.deliver("b", encode_message(TimeoutNow(9), b"\x02\x01\x05"))
    assert rig.driver.dropped.count == 2


def test_a_new_member_that_has_left_another_cluster_is_new_again() -> None:
    """It names the cluster of its leader only while it has one."""
    rig = clustered()
    for header in (Header(), Header("c2"), Header()):
        rig.deliver("x", Greeting(0, 0), header)
    assert rig.driver.peer_headers.other_clusters == {}
    assert rig.raft.headers["x"] == Header()


def test_the_last_of_several_headers_before_a_step_counts() -> None:
    rig = clustered()
    blocked, able = Header("c1", can_apply=False), Header("c1")
    rig.deliver("b", append(1, 1, 1), able)

    def change_twice(_command: object, _result: object) -> None:
        rig.deliver("b", append(1, 2, 1), blocked)
        rig.deliver("b", append(1, 2, 1), able)

    rig.machine.on_applied = change_twice  # The pump runs, so it takes no step meanwhile.
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, command("c", 1, "k")),)), able)
    assert rig.state.items == {"k": "v"}
    assert rig.raft.headers["b"] == able
