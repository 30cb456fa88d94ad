"""The network between the members: each message is delayed, and may be lost."""

from collections.abc import Iterable
from random import Random
from typing import Final

from msgspec import Struct

from wraft.core import NodeId
from wraft.core._wire.messages import Message

LATENCY: Final = 0.014
"""Seconds to the next member on the circle. To the one after that it takes longer."""
SLOWER: Final = 5
"""How many times longer the messages of a slow member take."""


class Flight(Struct):
    """A message in flight."""

    number: int
    sender: NodeId
    receiver: NodeId
    message: Message
    sent: float
    arrives: float
    lost_at: float | None = None
    """When it gets lost; None: it will arrive."""

    @property
    def ends(self) -> float:
        return self.arrives if self.lost_at is None else self.lost_at

    def progress(self, now: float) -> float:
        """Return how far it has travelled, from 0 to 1."""
        return min(max((now - self.sent) / (self.arrives - self.sent), 0.0), 1.0)


class Network:
    """Carries messages in order on each link. Messages between separated members get lost.

    :param members: in the order in which they stand on the circle
    """

    def __init__(self, members: Iterable[NodeId], rng: Random) -> None:
        self.members = tuple(members)
        self.flights: list[Flight] = []
        """In the order in which they were sent."""
        self.isolated: set[NodeId] = set()
        """Members that are cut off from all others."""
        self.group: frozenset[NodeId] = frozenset()
        """The members on one side, while the network is cut in two."""
        self.slow: set[NodeId] = set()
        self._rng = rng
        self._count = 0
        self._latest: dict[tuple[NodeId, NodeId], float] = {}
        """When the last message of a link arrives."""

    def connects(self, one: NodeId, other: NodeId) -> bool:
        """Whether messages between two members arrive."""
        return not {one, other} & self.isolated and (one in self.group) == (other in self.group)

    def send(self, now: float, sender: NodeId, receiver: NodeId, message: Message) -> None:
        """Send a message."""
        distance = abs(self.members.index(sender) - self.members.index(receiver))
        distance = min(distance, len(self.members) - distance)
        latency = LATENCY * (0.7 + 0.3 * distance) * self._rng.uniform(0.95, 1.25)
        if {sender, receiver} & self.slow:
            latency *= SLOWER
        link = sender, receiver
        arrives = max(now + latency, self._latest.get(link, 0.0) + LATENCY / 10)
        self._latest[link] = arrives
        lost_at = None if self.connects(sender, receiver) else now + (arrives - now) / 2
        self._count += 1
        self.flights.append(Flight(self._count, sender, receiver, message, now, arrives, lost_at))

    def next_time(self) -> float:
        """Return when the next message arrives or gets lost; `inf`: there is none."""
        return min((flight.ends for flight in self.flights), default=float("inf"))

    def take(self, now: float) -> Flight:
        """Remove the first message that has arrived, or was lost, by `now`."""
        flight = min(self.flights, key=lambda packet: (packet.ends, packet.number))
        assert flight.ends <= now  # noqa: S101  (the caller knows the time of the next message)
        self.flights.remove(flight)
        return flight

    def cut(self, now: float) -> None:
        """Drop the messages whose link has just been cut."""
        for flight in self.flights:
            if flight.lost_at is None and not self.connects(flight.sender, flight.receiver):
                flight.lost_at = now

    def lose(self, now: float, number: int) -> None:
        """Lose one message."""
        for flight in self.flights:
            if flight.number == number and flight.lost_at is None:
                flight.lost_at = now
