"""Random clients: what holds for every member and every limit, whatever the clients send."""

from typing import Any

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from tests.unit.introducer.simulated_server import (
    LEAVE,
    OTHER_ROOM,
    ROOM,
    SimulatedServer,
    join,
    receive,
    signal,
)
from wraft.introducer import Limits
from wraft.introducer._connection import ClientSocket

pytestmark = pytest.mark.slow

LIMITS = Limits(
    message_bytes=1024,
    room_members=3,
    connections=8,
    rate=4.0,
    burst=30,
    queue_frames=16,
    queue_bytes=32_768,
)

rooms = st.sampled_from([ROOM, OTHER_ROOM, "c" * 64])
members = st.sampled_from([digit * 16 for digit in "12345"])
indexes = st.integers(min_value=0, max_value=1 << 16)
invalid_frames = st.one_of(
    st.text(max_size=40),
    st.binary(max_size=40),
    st.just('{"type":"signal","to":"' + "1" * 16 + '","sender":"' + "2" * 16 + '","body":{}}'),
    st.just('{"type":"join"}'),
    st.just("x" * 1025),
)


class Client:
    """What a client knows from the frames that it has sent and received."""

    def __init__(self, connection: ClientSocket) -> None:
        self.connection = connection
        self.has_sent = False
        self.requested: tuple[str, str] | None = None
        """The room and member of its join, if that was its first frame."""
        self.joined: tuple[str, str] | None = None
        """The same, once it has received its welcome."""
        self.others: set[str] = set()
        """The other members of its room, according to the frames."""

    @property
    def is_open(self) -> bool:
        return self.connection.closing is None


class RandomClients(RuleBasedStateMachine):
    @initialize()
    def start(self) -> None:
        self.server = SimulatedServer(LIMITS)
        self.clients: list[Client] = []
        self.connected: list[Client] = []

    def choose(self, index: int) -> Client:
        return self.connected[index % len(self.connected)]

    def send(self, client: Client, frame: dict[str, Any] | str | bytes) -> None:
        client.has_sent = True
        self.server.send(client.connection, frame)

    # ------------------------------------------------------------------------------ what can happen

    @rule()
    def connect(self) -> None:
        client = Client(self.server.connect())
        self.clients.append(client)
        self.connected.append(client)

    @precondition(lambda self: self.connected)
    @rule(index=indexes, room=rooms, member=members)
    def join(self, index: int, room: str, member: str) -> None:
        client = self.choose(index)
        if not client.has_sent:
            client.requested = (room, member)
        self.send(client, join(member, room))

    @precondition(lambda self: self.connected)
    @rule(index=indexes, to=members, times=st.sampled_from([1, 1, 1, 5, 20]))
    def signal(self, index: int, to: str, times: int) -> None:
        client = self.choose(index)
        body = {"client": self.clients.index(client), "to": to, "sender": "9" * 16}
        for _ in range(times):
            self.send(client, signal(to, body))

    @precondition(lambda self: self.connected)
    @rule(index=indexes, frame=st.one_of(st.just(LEAVE), invalid_frames))
    def leave_or_send_an_invalid_frame(
        self, index: int, frame: dict[str, Any] | str | bytes
    ) -> None:
        self.send(self.choose(index), frame)

    @precondition(lambda self: self.connected)
    @rule(index=indexes)
    def answer_no_ping(self, index: int) -> None:
        self.server.introducer.on_pong_timeout(self.choose(index).connection)

    @precondition(lambda self: self.connected)
    @rule(index=indexes)
    def reach_the_join_timeout(self, index: int) -> None:
        self.server.introducer.on_join_timeout(self.choose(index).connection)

    @precondition(lambda self: self.connected)
    @rule(index=indexes)
    def disconnect(self, index: int) -> None:
        client = self.choose(index)
        self.connected.remove(client)
        self.server.introducer.on_closed(client.connection)

    @rule(seconds=st.floats(min_value=0, max_value=10))
    def wait(self, seconds: float) -> None:
        self.server.now += seconds

    @precondition(lambda self: self.connected)
    @rule(index=indexes)
    def receive(self, index: int) -> None:
        self.check_frames(self.choose(index))

    # ----------------------------------------------------------------------- what a client receives

    @rule()
    def all_members_of_a_room_know_each_other(self) -> None:
        for client in self.connected:
            self.check_frames(client)
        present = [client for client in self.connected if client.joined and client.is_open]
        for client in present:
            assert client.joined is not None
            room, member = client.joined
            others = {it.joined[1] for it in present if it.joined and it.joined[0] == room}
            assert client.others | {member} == others

    def check_frames(self, client: Client) -> None:
        for frame in receive(client.connection):
            match frame["type"]:
                case "welcome":
                    assert client.joined is None
                    assert client.requested is not None
                    client.joined = client.requested
                    client.others = set(frame["members"])
                case "joined":
                    assert frame["member"] not in client.others
                    client.others.add(frame["member"])
                case "left":
                    client.others.remove(frame["member"])
                case "signal":
                    self.check_signal(client, frame)
                case "refused":
                    assert frame["fatal"] == (frame["code"] != "unknown_peer")
                case other:
                    raise AssertionError(other)
            assert client.joined is not None or frame["type"] == "refused"
            assert client.joined is None or client.joined[1] not in client.others

    def check_signal(self, client: Client, frame: dict[str, Any]) -> None:
        sender = self.clients[frame["body"]["client"]]
        assert sender.requested is not None
        assert client.joined is not None
        assert sender.requested == (client.joined[0], frame["sender"])
        assert frame["body"]["to"] == client.joined[1]

    # ---------------------------------------------------------------------------- what always holds

    @invariant()
    def queues_have_limits(self) -> None:
        for client in self.clients:
            frames, size = client.connection.queued
            assert frames <= LIMITS.queue_frames
            assert size <= LIMITS.queue_bytes

    @invariant()
    def rooms_have_limits(self) -> None:
        joined = [
            (client.connection.room, client.connection.member)
            for client in self.clients
            if client.connection.room is not None
        ]
        assert len(set(joined)) == len(joined), "two connections for one member of a room"
        names = [room for room, _ in joined]
        counts = self.server.introducer.counts()
        assert counts.rooms == len(set(names)) <= LIMITS.connections
        assert counts.members == len(joined)
        assert all(names.count(name) <= LIMITS.room_members for name in names)
        assert counts.connections <= LIMITS.connections

    @invariant()
    def a_closing_connection_is_in_no_room(self) -> None:
        assert all(client.is_open or client.connection.room is None for client in self.clients)

    def teardown(self) -> None:
        if hasattr(self, "server"):
            for client in self.connected:
                self.server.introducer.on_closed(client.connection)
            counts = self.server.introducer.counts()
            assert (counts.rooms, counts.members, counts.connections) == (0, 0, 0)


TestRandomClients = RandomClients.TestCase
TestRandomClients.settings = settings(max_examples=100, stateful_step_count=60, deadline=None)
