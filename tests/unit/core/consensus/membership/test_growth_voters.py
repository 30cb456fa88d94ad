"""Which members a leader makes voters, and when one takes the place of another."""

from collections.abc import Iterable

from msgspec.structs import replace

from tests.unit.core.changes import (
    HEARTBEAT,
    change,
    connect,
    members_of,
    of,
    settled,
    single_voter,
)
from tests.unit.core.support import Member, leadership_of
from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import HeaderReceived
from wraft.core._wire.messages import AppendReply, Header

CONFIG = Config(replacement_timeout=5.0, learner_timeout=1000.0, voter_priority=1)
AS_PROCESS = replace(CONFIG, voter_priority=2)
PHONE, WINDOW, STABLE = (Header(voter_priority=priority) for priority in range(3))


def windows(configuration: Configuration) -> Member:
    """Return the leader of a cluster of windows. All are connected."""
    member = settled(configuration, CONFIG)
    others = sorted(configuration.members - {"a"})
    member.step(*(HeaderReceived(peer, WINDOW) for peer in others))
    connect(member, others)
    return member


def run(member: Member, seconds: float, heard: Iterable[NodeId]) -> Configuration:
    """Let the time pass while these peers acknowledge everything. Return the members then."""
    for _ in range(round(seconds / HEARTBEAT)):
        for peer in heard:
            if member.raft.role is Role.LEADER and peer in leadership_of(member.raft).progress:
                member.accept(peer)
        if member.raft.role is Role.LEADER:
            member.step(after=HEARTBEAT)
    return members_of(member.raft.configuration)


def test_the_cluster_grows_by_the_members_with_the_highest_priority() -> None:
    member = single_voter("bcdef", CONFIG)
    priorities = {"b": 0, "c": 1, "d": 0, "e": 1, "f": 0}
    member.step(
        *(HeaderReceived(peer, Header(voter_priority=priorities[peer])) for peer in "bcdef")
    )
    assert run(member, 1.0, "bcdef").voters == ("a", "c", "e")


def test_of_these_the_ones_become_voters_that_have_been_there_longest() -> None:
    member = single_voter("bcde", CONFIG)
    member.step(after=1.0)
    connect(member, "de")
    member.step(after=1.0)
    connect(member, "bcde")
    assert run(member, 1.0, "bcde").voters == ("a", "d", "e")


def test_a_process_that_is_gone_is_replaced_unless_it_returns_soon() -> None:
    member = settled(of("abc", "de"), AS_PROCESS)
    connect(member, "bcde")
    connect(member, "bde")
    assert run(member, 4.8, "bde") == of("abc", "de"), "it may restart"
    assert run(member, 0.5, "bde") == of("abd", "ce")
    assert not member.raft.tombstones
    connect(member, "bcde")
    assert run(member, 20.0, "bcde") == of("abd", "ce"), "it returns as a learner"


def test_windows_can_be_closed_one_after_the_other() -> None:
    member = windows(of("abc", "def"))
    connect(member, "bdef")
    assert run(member, 3 * HEARTBEAT, "bdef") == of("abd", "cef")
    connect(member, "def")
    assert run(member, 3 * HEARTBEAT, "def") == of("ade", "bcf")
    connect(member, "bcdef")
    assert run(member, 20.0, "bcdef") == of("ade", "bcf"), "they return as learners"


def test_a_window_that_a_client_has_made_a_voter_may_return() -> None:
    member = windows(of("abc", "de"))
    change(member, add="d", demote="c")
    assert run(member, 1.0, "bcde") == of("abd", "ce")
    connect(member, "bce")
    assert run(member, 4.8, "bce") == of("abd", "ce")
    assert run(member, 0.5, "bce") == of("abe", "cd")


def test_the_windows_give_up_their_votes_once_a_process_has_been_here_for_a_while() -> None:
    member = windows(of("abc"))
    member.step(HeaderReceived("x", STABLE))
    connect(member, "bcx")
    assert run(member, 4.8, "bcx") == of("abc", "x")
    connect(member, "bc")
    connect(member, "bcx")
    assert run(member, 4.8, "bcx") == of("abc", "x"), "it was gone meanwhile"
    assert run(member, 0.5, "bcx") == of("x", "abc")


def test_they_do_so_also_while_one_of_them_is_closed() -> None:
    member = windows(of("abc"))
    member.step(HeaderReceived("x", STABLE))
    connect(member, "bx")
    assert run(member, 1.0, "bx") == of("x", "abc")


def test_the_votes_go_only_to_a_process_that_answers() -> None:
    member = windows(of("abc"))
    run(member, 2.0, "c")
    member.step(HeaderReceived("b", STABLE))
    assert run(member, 20.0, "c") == of("abc")
    assert run(member, 0.5, "bc") == of("b", "ac")


def test_a_voter_that_was_never_heard_does_not_count_as_a_process() -> None:
    member = settled(of("abc", "d"), CONFIG)
    member.step(HeaderReceived("b", WINDOW), HeaderReceived("d", WINDOW))
    connect(member, "bd")
    assert run(member, 6.0, "bd") == of("abd", "c")


def test_a_volatile_member_does_not_replace_a_window() -> None:
    member = windows(of("abc"))
    member.step(HeaderReceived("x", Header(is_volatile=True)))
    connect(member, "bx")
    assert run(member, 20.0, "bx") == of("abc", "x")


def test_a_volatile_voter_does_not_count_as_a_process_among_windows() -> None:
    member = windows(of("abc"))
    member.step(HeaderReceived("c", Header(is_volatile=True)))
    assert run(member, 20.0, "bc") == of("abc")


def test_volatile_members_replace_a_voter_that_was_never_heard() -> None:
    member = settled(of("abc", "d"), replace(AS_PROCESS, is_volatile=True))
    member.step(*(HeaderReceived(peer, Header(is_volatile=True)) for peer in "bd"))
    connect(member, "bd")
    assert run(member, 6.0, "bd") == of("abd", "c")


def test_a_cluster_of_a_process_grows_only_by_processes() -> None:
    member = single_voter("bcx", AS_PROCESS)
    member.step(HeaderReceived("b", WINDOW), HeaderReceived("c", WINDOW))
    assert run(member, 20.0, "bcx") == of("a", "bcx")
    connect(member, "bcxy")
    assert run(member, 1.0, "bcxy") == of("axy", "bc")
    connect(member, "bcx")
    assert run(member, 20.0, "bcx") == of("axy", "bc"), "no window takes the place of a process"


def test_windows_vote_beside_a_process_if_a_client_chooses_so() -> None:
    member = single_voter("bc", AS_PROCESS)
    member.step(HeaderReceived("b", WINDOW), HeaderReceived("c", WINDOW))
    run(member, 1.0, "bc")
    change(member, add="b")
    assert run(member, 20.0, "bc") == of("abc")
    change(member, target_size=0, name="me.2", after="me.1")
    assert run(member, 1.0, "bc") == of("a", "bc")


def with_phone() -> Member:
    """Return the leader of "b" and the phone "c". A window has been connected for long enough."""
    member = windows(of("abc"))
    member.step(HeaderReceived("c", PHONE), HeaderReceived("x", WINDOW))
    connect(member, "bcx")
    assert run(member, 4.8, "cx") == of("abc", "x")
    return member


def test_a_voter_gives_its_place_when_all_voters_are_connected() -> None:
    assert run(with_phone(), 0.5, "bcx") == of("abx", "c")


def test_a_voter_gives_its_place_only_while_all_voters_reply() -> None:
    assert run(with_phone(), 20.0, "cx") == of("abc", "x")


def test_a_voter_gives_its_place_only_while_no_voter_recovers() -> None:
    member = with_phone()
    for _ in range(20):
        reply = AppendReply(member.raft.term, True, 1, memory_epoch=1, recovering=True)
        member.receive("b", reply)
        assert run(member, HEARTBEAT, "cx") == of("abc", "x")


def test_the_leader_keeps_the_roles_that_a_client_has_chosen() -> None:
    member = windows(of("abc", "x"))
    member.step(HeaderReceived("x", STABLE))
    change(member, demote="x")
    assert run(member, 20.0, "bcx") == of("abc", "x")
    change(member, target_size=0, name="me.2", after="me.1")
    assert run(member, 1.0, "bcx") == of("x", "abc")
