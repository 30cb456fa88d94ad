"""A simulated MQTT broker with its faults, and members that meet there."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from random import Random
from typing import Any

from tests.unit.transport.common.virtual_clock import VirtualClock
from tests.unit.transport.webrtc.simulated_introducer import Process
from tests.unit.transport.webrtc.simulated_member import KEY, SimulatedMember
from tests.unit.transport.webrtc.simulated_network import SimulatedNetwork
from wraft.transport.webrtc._mqtt.room import Action, BrokerRoom, Publish, RoomKeys
from wraft.transport.webrtc._signalling.frames import SocketOwner

KEYS = RoomKeys(KEY)


class SimulatedBroker:
    """A broker. The public attributes are faults, and may change any time."""

    def __init__(self, clock: VirtualClock, rng: Random) -> None:
        self.clock = clock
        self.rng = rng
        self.is_up = True
        self.loss = 0.0
        self.duplicates = 0.0
        self.inventions = 0.0
        """How often it repeats an old message, or forges a departure."""
        self.forgets_wills = False
        self.delay = (0.001, 0.001)
        """Unequal delays reorder messages."""
        self.connections: list[BrokerConnection] = []
        self.published: list[Publish] = []

    def kill(self) -> None:
        """Kill it. It publishes no last wills."""
        self.is_up = False
        connections, self.connections = self.connections, []
        for connection in connections:
            connection.break_off()

    def subscribe(self, connection: BrokerConnection) -> None:
        self.connections.append(connection)

    def end(self, connection: BrokerConnection, last_will: Publish) -> None:
        """A connection ended. Publish its last will."""
        if connection in self.connections:
            self.connections.remove(connection)
            if not self.forgets_wills:
                self.publish(last_will)

    def publish(self, message: Publish) -> None:
        self.published.append(message)
        messages = [message]
        if self.rng.random() < self.duplicates:
            messages.append(message)
        if self.rng.random() < self.inventions:
            old = self.rng.choice(self.published)
            messages.append(Publish(old.topic, self.rng.choice([old.payload, b""])))
        for delivered in messages:
            for connection in self.connections:
                self._deliver(connection, delivered)

    def _deliver(self, connection: BrokerConnection, message: Publish) -> None:
        if self.rng.random() >= self.loss and connection.has_subscribed(message.topic):
            self.clock.after(self.rng.uniform(*self.delay), lambda: connection.arrive(message))


class BrokerConnection:
    """What `BrokerSocket` is in reality: a `Socket`, with a room."""

    def __init__(self, broker: SimulatedBroker, process: Process, owner: SocketOwner) -> None:
        self.is_open = True
        self._broker = broker
        self._process = process
        self._owner = owner
        self._room: BrokerRoom | None = None
        broker.clock.after(0.001, self._open)

    def _open(self) -> None:
        if self.is_open:
            self._owner.on_opened()

    def send(self, text: str) -> None:
        if self.is_open and self._room is None:
            name = f"{self._broker.rng.getrandbits(64):016x}"
            self._room = BrokerRoom(text, KEYS, name)
            self._broker.clock.after(0.005, self._subscribe)
        elif self.is_open and self._room is not None:
            self._execute(self._room.on_frame(self._broker.clock.now, text))

    def _subscribe(self) -> None:
        if self.is_open and not self._broker.is_up:
            self.break_off()
        elif self.is_open and self._room is not None:
            self._broker.subscribe(self)
            self._execute(self._room.on_subscribed(self._broker.clock.now))

    def has_subscribed(self, topic: str) -> bool:
        """Whether the room has a filter for this topic."""
        filters = () if self._room is None else self._room.subscriptions
        return any(
            topic == pattern
            or (pattern.endswith("/+") and topic.rpartition("/")[0] == pattern[:-2])
            for pattern in filters
        )

    def arrive(self, message: Publish) -> None:
        self._when_awake(lambda room, now: room.on_message(now, message.topic, message.payload))

    def _when_awake(self, happens: Callable[[BrokerRoom, float], list[Action]]) -> None:
        if self._process.frozen:
            self._process.postpone(lambda: self._when_awake(happens))
        elif self.is_open and self._room is not None:
            self._execute(happens(self._room, self._broker.clock.now))

    def _execute(self, actions: Iterable[Action]) -> None:
        for action in actions:
            if not self.is_open:
                return
            if isinstance(action, Publish):
                self._broker.publish(action)
            else:
                self._owner.on_received(action.text)
        if self._room is not None and self._room.deadline is not None:
            self._broker.clock.at(self._room.deadline, self._tick)

    def _tick(self) -> None:
        deadline = None if self._room is None else self._room.deadline
        if deadline is not None and deadline <= self._broker.clock.now:
            self._when_awake(lambda room, now: room.tick(now))

    def close(self) -> None:
        if self.is_open:
            self.is_open = False
            if self._room is not None:
                self._broker.end(self, self._room.last_will)

    def break_off(self) -> None:
        """Break the connection. The member notices it."""
        if self.is_open:
            self.close()
            self._broker.clock.after(0.001, self._owner.on_closed)


class MemberAtBroker(SimulatedMember):
    """A member that meets the others at a broker."""

    def __init__(
        self, broker: SimulatedBroker, network: SimulatedNetwork, member: str, **options: Any
    ) -> None:
        self._broker = broker
        self._connection: BrokerConnection | None = None
        super().__init__(network, member, **options)

    def open_socket(self, address: str, owner: SocketOwner) -> Any:
        self._connection = BrokerConnection(self._broker, self, owner)
        return self._connection

    def lose_sockets(self) -> None:
        if self._connection is not None:
            if self.dead:
                self._connection.close()
            self._connection.break_off()
