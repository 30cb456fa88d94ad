"""What a running member does with the headers of its peers."""

from functools import partial

from msgspec.structs import replace

from tests.unit.core.rig import Rig, command
from tests.unit.core.support import append, configured, entry
from wraft.core import Config
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import PeersChanged
from wraft.core._driver import inbound
from wraft.core._driver.peers.versions import OWN_VERSION
from wraft.core._wire.codec import decode_header, encode_message
from wraft.core._wire.messages import (
    AppendEntries,
    Greeting,
    Header,
    Removal,
    TimeoutNow,
    VoteReply,
)
from wraft.core.status import OtherCluster

greeting = partial(Greeting, version=OWN_VERSION)


def clustered(*, config: Config | None = None) -> Rig:
    """Return a member of the cluster "c1"."""
    configuration = replace(Configuration.of("abc"), cluster="c1")
    return Rig(configuration=configuration, config=config)


def test_messages_of_another_cluster_are_ignored_and_answered_with_a_greeting() -> None:
    rig = clustered()
    rig.deliver("b", append(9, 1, 1), Header("c2"))
    assert rig.raft.term == 1
    assert rig.raft.leader is None
    assert rig.to("b") == [greeting(3, rig.raft.commit_index)]
    assert rig.driver.peers.dropped.count == 1


def test_a_greeting_says_what_the_other_cluster_has() -> None:
    rig = clustered()
    rig.deliver("b", Greeting(5, 99), Header("c2"))
    assert rig.driver.peers.headers.other_clusters == {"b": OtherCluster("c2", 5, 99)}
    assert rig.to("b") == [greeting(3, 0)], "the peer may not know yet that this cluster exists"
    rig.deliver("b", Greeting(5, 99), Header("c2"))
    assert rig.to("b") == [], "two greetings must not follow each other forever"
    rig.driver.put(PeersChanged(frozenset("c")))
    assert rig.driver.peers.headers.other_clusters == {}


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
    assert rig.to("x") == [greeting(3, rig.raft.commit_index)]


def test_all_peers_are_told_a_new_header() -> None:
    """They may have taken this member for one of another cluster, and ignored it."""
    rig = Rig("")
    rig.driver.put(PeersChanged(frozenset("bc")))
    entry = configured(1, 1, replace(Configuration.of("abc"), cluster="c1"))
    rig.deliver("b", AppendEntries(1, 0, 0, 0, (entry,)), Header("c1"))
    assert rig.to("c") == [greeting(0, 0), greeting(3, 0)]
    assert decode_header(rig.payloads[-1]) == Header("c1", release=1)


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
    assert rig.to("b") == rig.to("c") == [greeting(3, 0)]
    assert decode_header(rig.payloads[-1]) == Header("c1", release=1)
    rig.driver.put(PeersChanged(frozenset("bcd")))
    assert rig.to("b") == []


def test_a_new_member_adopts_the_cluster_of_its_first_leader() -> None:
    rig = Rig("")
    rig.driver.put(PeersChanged(frozenset("bc")))
    assert decode_header(rig.payloads[-1]) == Header(release=1)
    entry = configured(2, 2, replace(Configuration.of("b"), cluster="c1"))
    rig.deliver("b", AppendEntries(2, 1, 1, 0, (entry,)), Header("c1"))
    assert decode_header(rig.payloads[-1]) == Header("c1", release=1)
    rig.deliver("c", append(9, 0, 0), Header("c2"))
    assert rig.raft.leader == "b"


def test_another_cluster_removes_no_member() -> None:
    rig = clustered()
    rig.deliver("b", Removal(99, 99), Header("c2"))
    assert rig.driver.error is None


def test_a_message_without_a_readable_header_is_dropped() -> None:
    rig = clustered()
    inbound.deliver(rig.driver, "b", b"\x02\xff")
    inbound.deliver(rig.driver, "b", encode_message(TimeoutNow(9), b"\x02\x01\x05"))
    assert rig.driver.peers.dropped.count == 2


def test_a_new_member_that_has_left_another_cluster_is_new_again() -> None:
    """It names the cluster of its leader only while it has one."""
    rig = clustered()
    for header in (Header(), Header("c2"), Header()):
        rig.deliver("x", Greeting(0, 0), header)
    assert rig.driver.peers.headers.other_clusters == {}
    assert rig.raft.headers["x"] == Header()


def test_the_last_of_several_headers_before_a_step_counts() -> None:
    rig = clustered()
    blocked, able = Header("c1", can_apply=False), Header("c1")
    rig.deliver("b", append(1, 1, 1), able)

    def change_twice(_command: object, _result: object) -> None:
        rig.deliver("b", append(1, 2, 1), blocked)
        rig.deliver("b", append(1, 2, 1), able)

    rig.machine.observers.on_applied = change_twice  # The pump runs, so it takes no step meanwhile.
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, command("c", 1, "k")),)), able)
    assert rig.state.items == {"k": "v"}
    assert rig.raft.headers["b"] == able


def test_a_term_of_another_generation_than_the_header_says_is_dropped() -> None:
    rig = clustered()
    rig.deliver("b", append(2**60, 1, 1), Header("c1"))
    assert (rig.raft.term, rig.driver.peers.dropped.count) == (1, 1)
