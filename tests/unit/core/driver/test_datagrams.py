"""Datagrams reach each member once, or never, and leave time for the algorithm."""

from tests.unit.core.rig import Rig
from wraft.core import NodeId
from wraft.core._consensus.effects import PeersChanged
from wraft.core._driver.peers.datagrams import MAX_WAITING, MAX_WAITING_BYTES, DatagramRouter
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._wire.messages import MAX_DATAGRAM_BYTES, Datagram, Datagrams


class Member:
    """The datagrams of the member "a", which is connected to these peers."""

    def __init__(self, rig: Rig, peers: str = "bc") -> None:
        rig.driver.put(PeersChanged(frozenset(peers)))
        self._sent: list[tuple[NodeId, tuple[Datagram, ...]]] = []
        self.received: list[tuple[NodeId, bytes]] = []
        self.dropped = DroppedMessages("a")
        self.router = DatagramRouter(
            rig.raft,
            self.dropped,
            self._transmit,
            lambda sender, data: self.received.append((sender, data)),
        )

    def _transmit(self, peer: NodeId, message: Datagrams) -> None:
        self._sent.append((peer, message.datagrams))

    def sent(self) -> list[tuple[NodeId, tuple[Datagram, ...]]]:
        """Return what was sent to each peer since the last call."""
        sent, self._sent = sorted(self._sent, key=lambda item: item[0]), []
        return sent

    def take(self, peer: NodeId, *datagrams: Datagram, now: float = 1.0) -> None:
        self.router.on_datagrams(peer, Datagrams(datagrams), now)


def leader(peers: str = "bc") -> Member:
    return Member(Rig("abc").lead(), peers)


def follower(peers: str = "bc") -> Member:
    """Make a follower of "b"."""
    return Member(Rig("abc").follow(), peers)


# --- the way ------------------------------------------------------------------------------------


def test_a_datagram_to_one_goes_through_the_leader_only_if_they_are_not_connected() -> None:
    for peers, way in (("bc", ("c", (Datagram(b"x"),))), ("b", ("b", (Datagram(b"x", to="c"),)))):
        member = follower(peers)
        member.router.send(b"x", "c", 1.0)
        assert member.sent() == [way]


def test_without_a_leader_the_connected_members_get_it_and_nobody_else() -> None:
    member = Member(Rig("abc"), "cx")
    member.router.send(b"x", "", 1.0)
    member.router.send(b"y", "b", 2.0)
    assert member.sent() == [("c", (Datagram(b"x"),))]


def test_a_leader_passes_on_what_is_for_one() -> None:
    member = leader()
    member.take("b", Datagram(b"x", to="c"), Datagram(b"y", to="a"), Datagram(b"z", to="gone"))
    assert member.received == [("b", b"y")]
    assert member.sent() == [("c", (Datagram(b"x", "b"),))]


def test_a_member_that_no_longer_leads_passes_on_only_to_its_peers() -> None:
    member = follower()
    member.take("b", Datagram(b"x", to=""))
    assert member.sent() == [("c", (Datagram(b"x", "b"),))]


# --- the limits ---------------------------------------------------------------------------------


def test_what_is_sent_quickly_leaves_together() -> None:
    member = leader("b")
    for number in range(4):
        member.router.send(b"%d" % number, "", 1.0)
    assert member.sent() == [("b", (Datagram(b"0"),))]
    assert 1.0 < member.router.deadline < 1.01
    member.router.due(1.0)
    assert member.sent() == []
    member.router.due(member.router.deadline)
    assert member.sent() == [("b", (Datagram(b"1"), Datagram(b"2"), Datagram(b"3")))]


def test_if_too_much_waits_the_oldest_is_dropped() -> None:
    for data, kept in (
        (b"x", MAX_WAITING),
        (b"x" * MAX_DATAGRAM_BYTES, MAX_WAITING_BYTES // MAX_DATAGRAM_BYTES),
    ):
        member = leader("b")
        for _ in range(kept + 4):
            member.router.send(data, "", 1.0)
        member.router.send(b"last", "", 1.0)
        member.sent()
        member.router.due(2.0)
        ((_peer, datagrams),) = member.sent()
        assert (len(datagrams), datagrams[-1].data) == (kept, b"last")
        assert member.dropped.count == 4


def test_a_flood_leaves_time_for_other_messages() -> None:
    member = leader()
    size = 0
    for millisecond in range(1000):
        for _ in range(10):
            member.router.send(b"x" * 10_000, "", millisecond / 1000)
        size += sum(
            len(datagram.data) for _peer, datagrams in member.sent() for datagram in datagrams
        )
    assert 150_000 < size < 350_000


def test_a_peer_that_sends_too_much_is_ignored_for_a_while() -> None:
    member = follower()
    flood = [Datagram(b"x")] * 1000
    for _ in range(100):
        member.take("b", *flood)
    assert len(member.received) < 10_000
    member.received.clear()
    member.take("c", Datagram(b"y"))
    member.take("b", Datagram(b"z"), now=10.0)
    assert member.received == [("c", b"y"), ("b", b"z")]


def test_a_peer_may_send_as_much_as_a_member_sends() -> None:
    sender, receiver = leader("b"), follower()
    taken = 0
    for millisecond in range(5000):
        sender.router.send(b"x", "", millisecond / 1000)
        for _peer, datagrams in sender.sent():
            taken += len(datagrams)
            receiver.take("b", *datagrams, now=millisecond / 1000)
    assert len(receiver.received) == taken > 4900


def test_a_datagram_that_is_too_large_is_dropped() -> None:
    member = follower()
    member.take("b", Datagram(b"x" * (MAX_DATAGRAM_BYTES + 1)))
    assert (member.received, member.dropped.count) == ([], 1)


def test_the_limit_of_a_peer_ends_with_its_connection() -> None:
    member = follower()
    for _ in range(100):
        member.take("b", *[Datagram(b"x")] * 1000)
    member.received.clear()
    for peers in ("bc", "c"):
        member.router.peers_changed(frozenset(peers))
        member.take("b", Datagram(b"x"))
    assert member.received == [("b", b"x")]
