from wraft.core.wire.codec import encode_message
from wraft.core.wire.messages import AppendReply, Message, VoteReply
from wraft.testing.simulation.network import Network
from wraft.testing.simulation.profiles import Profile
from wraft.testing.simulation.random_events import RandomEvents
from wraft.testing.simulation.schedule import Schedule


class Fixture:
    """A network between "a" and "b", which only store what they receive."""

    def __init__(self, **faults: float) -> None:
        self.schedule = Schedule()
        self.received: list[tuple[str, str, bytes]] = []
        self.peers: list[tuple[str, list[str]]] = []
        self.paused: set[str] = set()
        self.events = RandomEvents(1, self.schedule)
        self.network = Network(
            self.schedule,
            Profile(name="test", **faults),  # type: ignore[arg-type]
            self.events,
            deliver=lambda *payload: self.received.append(payload),
            peers_changed=lambda name, peers: self.peers.append((name, sorted(peers))),
            is_paused=self.paused.__contains__,
        )
        for name in "ab":
            self.network.start(name, 1)
        self.run()

    def run(self) -> None:
        while len(self.schedule):
            self.schedule.run_next()

    def send(self, count: int) -> list[int]:
        """Send numbers from "a" to "b", and return those that arrive, in their order."""
        self.received.clear()
        for number in range(count):
            self.network.send("a", "b", str(number).encode())
        self.run()
        return [int(payload) for _, _, payload in self.received]


def test_running_members_are_connected_and_messages_arrive_in_order() -> None:
    fixture = Fixture()
    assert fixture.peers == [("a", ["b"]), ("b", ["a"])]
    assert fixture.send(100) == list(range(100))


def test_messages_are_lost_refused_duplicated_and_reordered() -> None:
    assert 0 < len(Fixture(loss=0.5).send(100)) < 100
    assert 0 < len(Fixture(full=0.5).send(100)) < 100
    assert 100 < len(Fixture(duplicate=0.5).send(100)) < 200
    for fixture in (Fixture(reorder=0.5), Fixture(slow=0.5)):
        arrived = fixture.send(100)
        assert sorted(arrived) == list(range(100))
        assert arrived != list(range(100))
    fixture = Fixture(full=1.0)
    assert not fixture.network.send("a", "b", b"x")
    assert fixture.network.counts["full"] == 1


def test_a_blocked_link_loses_all_messages_and_both_ends_notice_it_later() -> None:
    fixture = Fixture()
    fixture.network.send("a", "b", b"sent before")
    fixture.network.block([("a", "b")])
    assert fixture.network.send("a", "b", b"x")
    assert fixture.network.send("b", "a", b"y")
    fixture.run()
    assert fixture.received == [("a", "b", b"y")]
    assert fixture.peers[2:] == [("a", []), ("b", [])]
    assert not fixture.network.send("a", "b", b"x")
    fixture.network.unblock([("a", "b")])
    fixture.run()
    assert fixture.send(3) == [0, 1, 2]


def test_a_restarted_member_is_a_new_connection() -> None:
    fixture = Fixture()
    fixture.network.stop("b")
    fixture.network.start("b", 2)
    fixture.run()
    assert ("a", []) in fixture.peers[2:]
    assert ("a", ["b"]) in fixture.peers[2:]
    assert fixture.send(1) == [0]


def test_a_healed_network_has_no_faults() -> None:
    fixture = Fixture(loss=0.5, duplicate=0.3)
    fixture.network.block([("a", "b"), ("b", "a")])
    fixture.events.stop()
    fixture.network.heal()
    fixture.run()
    assert fixture.send(50) == list(range(50))


# --- clones ---------------------------------------------------------------------------------------

REPLY = AppendReply(1, True, 4)


def arrives(message: Message, *, to: str = "a", connected: bool = False) -> bool:
    """Whether a message from or to "b" arrives if "b" is replaced by a clone meanwhile."""
    fixture = Fixture()
    fixture.network.send("b" if to == "a" else "a", to, encode_message(message))
    fixture.network.stop("b")
    fixture.network.clone("b")
    fixture.network.start("b", 2)
    if connected:
        fixture.network._notify("a", "b")
    fixture.run()
    return bool(fixture.received)


def test_a_message_of_the_original_arrives_before_its_receiver_connects_to_the_clone() -> None:
    assert arrives(REPLY)
    assert not arrives(REPLY, connected=True)
    assert not arrives(REPLY, to="b")


def test_a_vote_of_the_original_does_not_arrive() -> None:
    assert not arrives(VoteReply(1, granted=True, pre=False))
    assert arrives(VoteReply(1, granted=False, pre=False))


def test_a_paused_member_connects_to_no_clone() -> None:
    fixture = Fixture()
    fixture.paused.add("a")
    fixture.network.stop("b")
    fixture.network.clone("b")
    fixture.network.start("b", 2)
    fixture.peers.clear()
    fixture.schedule.after(1.0, fixture.paused.clear)
    while fixture.paused:
        fixture.schedule.run_next()
        assert ("b", ["a"]) not in fixture.peers
    fixture.run()
    assert fixture.peers[-2:] == [("a", ["b"]), ("b", ["a"])]
