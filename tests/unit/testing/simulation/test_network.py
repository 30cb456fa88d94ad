from math import inf

from wraft.testing import Profile
from wraft.testing._simulation.network import Network
from wraft.testing._simulation.schedule import RandomEvents, Schedule


class Fixture:
    """A network between "a" and "b", which only store what they receive."""

    def __init__(self, **faults: float) -> None:
        self.schedule = Schedule()
        self.received: list[tuple[str, str, bytes]] = []
        self.events = RandomEvents(1, self.schedule)
        self.network = Network(
            self.schedule,
            Profile(name="test", **faults),  # type: ignore[arg-type]
            self.events,
            deliver=lambda *payload: self.received.append(payload),
            peers_changed=lambda _name, _peers: None,
            is_paused=lambda _name: False,
        )
        for name in "ab":
            self.network.start(name, 1)
        self.run()

    def run(self) -> None:
        while self.schedule.next_time < inf:
            self.schedule.run_next()

    def send(self, count: int) -> list[int]:
        """Send numbers from "a" to "b", and return those that arrive, in their order."""
        self.received.clear()
        for number in range(count):
            self.network.send("a", "b", str(number).encode())
        self.run()
        return [int(payload) for _, _, payload in self.received]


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
