"""What a member may expect of an introducer or a broker.

Subclass `SocketConformance` and implement `open_socket`.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from typing import Any

import msgspec

from wraft.transport.webrtc._signalling.frames import Socket, SocketOwner

KEY, OTHER_KEY = "0" * 32, "1" * 32
ONE, TWO, THREE = "1" * 16, "2" * 16, "3" * 16
TIMEOUT = 30.0
"""Seconds for a frame. Long enough for a busy machine."""


class Client:
    """A member that has joined its room, and the frames that it receives."""

    def __init__(self) -> None:
        self.socket: Socket
        self.opened = asyncio.Event()
        self.closed = asyncio.Event()
        self.frames: asyncio.Queue[dict[str, Any]] = asyncio.Queue()
        self.present: set[str] = set()
        """The others in the room, as far as `members` has read the frames."""

    def on_opened(self) -> None:
        self.opened.set()

    def on_received(self, text: str) -> None:
        self.frames.put_nowait(msgspec.json.decode(text))

    def on_closed(self) -> None:
        self.closed.set()

    def send(self, kind: str, **fields: object) -> None:
        self.socket.send(msgspec.json.encode({"type": kind, **fields}).decode())

    async def next(self, *kinds: str) -> dict[str, Any]:
        """Return the next frame of one of these kinds, and drop those before it."""
        async with asyncio.timeout(TIMEOUT):
            while (frame := await self.frames.get())["type"] not in kinds:
                pass
        return frame

    async def members(self, *expected: str) -> None:
        """Wait until the frames since the welcome say that these others are there."""
        while self.present != set(expected):
            frame = await self.next("joined", "left")
            change = self.present.add if frame["type"] == "joined" else self.present.discard
            change(frame["member"])


class SocketConformance(ABC):
    """The rules that introducers and brokers follow."""

    @abstractmethod
    def open_socket(self, cluster_key: str, owner: SocketOwner) -> Socket:
        """Open a socket, for a member with this cluster key."""

    async def join(self, member: str, *, key: str = KEY) -> Client:
        """Open a socket and join. The first frame that arrives is read by the caller."""
        client = Client()
        client.socket = self.open_socket(key, client)
        async with asyncio.timeout(TIMEOUT):
            await client.opened.wait()
        client.send("join", protocol=1, room=key * 2, member=member)
        return client

    async def enter(self, member: str, **options: Any) -> Client:
        """Join a room, and read the welcome."""
        client = await self.join(member, **options)
        client.present = set((await client.next("welcome"))["members"])
        return client

    async def test_members_learn_who_is_there_and_who_comes(self) -> None:
        one, two = await self.enter(ONE), await self.enter(TWO)
        await one.members(TWO)
        await two.members(ONE)
        three = await self.enter(THREE)
        await three.members(ONE, TWO)
        await one.members(TWO, THREE)
        await two.members(ONE, THREE)
        for client in one, two, three:
            client.socket.close()

    async def test_signals_arrive_unchanged_and_in_order_at_their_receiver_only(self) -> None:
        one, two, three = [await self.enter(member) for member in (ONE, TWO, THREE)]
        await one.members(TWO, THREE)
        bodies = [{"kind": "offer", "sdp": "é\n" * 10_000}, *({"number": n} for n in range(20))]
        for body in bodies:
            one.send("signal", to=TWO, body=body)
        one.send("signal", to=THREE, body={"last": None})
        for body in bodies:
            assert await two.next("signal") == {"type": "signal", "sender": ONE, "body": body}
        assert (await three.next("signal"))["body"] == {"last": None}
        for client in one, two, three:
            client.socket.close()

    async def test_a_ping_is_answered(self) -> None:
        one = await self.enter(ONE)
        one.send("ping")
        assert await one.next("pong") == {"type": "pong"}
        one.socket.close()

    async def test_a_signal_to_nobody_is_refused(self) -> None:
        one = await self.enter(ONE)
        one.send("signal", to=TWO, body={})
        refusal = await one.next("refused")
        assert (refusal["code"], refusal["fatal"]) == ("unknown_peer", False)
        one.socket.close()

    async def test_who_leaves_is_reported_and_can_come_back(self) -> None:
        one, two = await self.enter(ONE), await self.enter(TWO)
        await one.members(TWO)
        two.send("leave")
        two.socket.close()
        await one.members()
        two = await self.enter(TWO)
        assert two.present == {ONE}
        await one.members(TWO)
        two.socket.close()  # as when it was killed
        await one.members()
        one.socket.close()

    async def test_members_with_another_cluster_key_do_not_meet(self) -> None:
        one, other = await self.enter(ONE), await self.enter(TWO, key=OTHER_KEY)
        assert other.present == set()
        two = await self.enter(TWO)
        assert two.present == {ONE}
        await one.members(TWO)
        for client in one, two, other:
            client.socket.close()

    async def test_a_later_connection_with_the_same_id_replaces_the_earlier_one(self) -> None:
        one, newer = await self.enter(ONE), await self.enter(TWO)
        for _ in range(2):  # so who was replaced can come back
            older, newer = newer, await self.enter(TWO)
            refusal = await older.next("refused")
            assert (refusal["code"], refusal["fatal"]) == ("replaced", True)
            older.socket.close()
        await one.members(TWO)
        one.send("signal", to=TWO, body={"hello": 1})
        assert (await newer.next("signal"))["body"] == {"hello": 1}
        for client in one, newer:
            client.socket.close()

    async def test_a_closed_socket_reports_nothing(self) -> None:
        one, two = await self.enter(ONE), await self.enter(TWO)
        one.socket.close()
        one.socket.close()
        two.send("signal", to=ONE, body={})
        await two.members()
        assert one.frames.empty() or (await one.frames.get())["type"] == "joined"
        assert not one.closed.is_set()
        two.socket.close()
