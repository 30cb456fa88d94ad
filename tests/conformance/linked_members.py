"""Members that reach each other only through a third one, for the suite of `introducer_sockets.py`.

The introductions and the links are those of the product. The channels are in memory, and a greeting
takes the place of the signed signal with which the mesh answers a hint.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from random import Random
from typing import Any

import msgspec

from wraft.transport.common import LinkSettings
from wraft.transport.common.link import LEAVING, Link
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.mesh.introductions import Introductions, MemberRoute
from wraft.transport.webrtc.signalling.frames import SocketOwner

GREETING = {"kind": "greeting"}


class LinkedMember:
    """What `Introductions` needs of a member: its owner, its choice of peers, its introducers."""

    needed: frozenset[str] | None = None
    ice_servers: Sequence[IceServer] = ()
    other_ice_servers: Sequence[IceServer] = ()

    def __init__(self, member: str) -> None:
        self.member = member
        self.introducers: Any = self
        self.present: set[str] = set()
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None
        negotiator: Any = self
        self.introductions = Introductions(self, negotiator, clock=self._loop.time, rng=Random(0))

    def report(self, kind: str, **fields: object) -> None:
        """Tell the user what an introducer would say."""

    def make_link(self, peer: str, channel: Channel) -> Link:
        return Link(
            self.member,
            peer,
            channel,
            settings=LinkSettings(),
            clock=self._loop.time,
            deliver=lambda peer, payload: None,
            on_connected=self.on_connected,
            on_ended=lambda link, reason, detail: self.introductions.on_unlinked(link),
            on_incarnation_frame=lambda link, frame: None,
            on_introduction=self.introductions.on_introduction,
        )

    def on_connected(self, link: Link) -> None:
        self.introductions.on_linked(link)

    def schedule(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if (deadline := self.introductions.deadline) is not None:
            self._timer = self._loop.call_at(deadline, self._tick)

    def _tick(self) -> None:
        self.introductions.tick(self._loop.time())
        self.schedule()

    def on_hint(self, route: MemberRoute, peer: str) -> None:
        self._add(peer)
        route.signal(peer, GREETING)

    def on_relayed(self, route: MemberRoute, sender: str, body: object) -> None:
        self._add(sender)
        if body != GREETING:
            self.report("signal", sender=sender, body=body)

    def _add(self, peer: str) -> None:
        if peer not in self.present:
            self.present.add(peer)
            self.report("joined", member=peer)

    def remove_route(self, route: MemberRoute, peer: str) -> None:
        self.present.discard(peer)
        self.report("refused", code="unknown_peer", fatal=False)

    def on_disconnected(self, route: MemberRoute) -> None:
        self.present.clear()

    def forget_members(self, peer: str) -> None:
        self.present.discard(peer)

    def reaches(self, peer: str) -> bool:
        return peer in self.present

    def can_meet(self, one: str, other: str) -> bool:
        return False

    def needs(self, peer: str) -> bool:
        return True

    def accepts(self, peer: str) -> bool:
        return True

    def admit(self, now: float, peer: str) -> None:
        pass


class Channel:
    """A channel within this process. `receive` is the other end."""

    def __init__(self) -> None:
        self.receive: Callable[[bytes], None]

    def transmit(self, frame: bytes) -> bool:
        asyncio.get_running_loop().call_soon(self.receive, frame)
        return True

    def buffered(self) -> int:
        return 0


class LinkedSocket(LinkedMember):
    """A member that is linked to `introducer` only. Is a `Socket`."""

    def __init__(self, introducer: LinkedMember, owner: SocketOwner) -> None:
        super().__init__("")
        self._introducer = introducer
        self._owner = owner
        self._link: Link | None = None
        self._loop.call_soon(owner.on_opened)

    def report(self, kind: str, **fields: object) -> None:
        self._owner.on_received(msgspec.json.encode({"type": kind, **fields}).decode())

    def send(self, text: str) -> None:
        frame: dict[str, Any] = msgspec.json.decode(text)
        if frame["type"] == "join":
            self.member = frame["member"]
            self._link = self._connect()
        elif self._link is not None:
            MemberRoute(self._link).signal(frame["to"], frame["body"])

    def _connect(self) -> Link:
        here, there = Channel(), Channel()
        link = self.make_link(self._introducer.member, here)
        other = self._introducer.make_link(self.member, there)
        here.receive, there.receive = other.receive, link.receive
        link.on_opened()
        other.on_opened()
        return link

    def on_connected(self, link: Link) -> None:
        super().on_connected(link)
        self.report("welcome", members=[])

    def close(self) -> None:
        if self._link is not None:
            self._link.close(LEAVING)
