"""Makes and takes connection codes.

- Whoever begins makes an offer, for anybody. Its reader makes an answer, which the first one takes.
  So there are two codes, whichever of the two members has the smaller id.
- Candidates cannot follow a code, so it is made when all of them are found, or after a limit.
- People need minutes to carry a code. Meanwhile a browser may report that the connection failed,
  and it recovers when the other side begins. So only a time limit ends an attempt.
- Once it is connected, such a connection is like any other.
"""

import asyncio
from contextlib import suppress
from typing import Final, NamedTuple

from wraft.transport.webrtc.connection_codes.code_format import ANYBODY, read_code, write_code
from wraft.transport.webrtc.errors import CodeFault, CodeRefused
from wraft.transport.webrtc.mesh.backend import Connection, Peering
from wraft.transport.webrtc.mesh.mesh import Mesh
from wraft.transport.webrtc.signalling.signal_bodies import Answer, Candidate, Offer

GATHERING: Final = 3.0
"""Seconds until a code is made with the candidates found so far: a STUN server may not answer."""
_ANSWER_TIME: Final = 900.0
"""Seconds that people have to carry an answer."""
_CONNECT_TIME: Final = 20.0
"""Seconds from the last step to a connected link. Chromium begins after three, if it has waited."""
_OFFERS: Final = 3
"""How many offers of this member can be answered: somebody may have read an earlier one."""
KEEP_TRYING: Final = 5.0
_NOBODY: Final = "candidate:{0} 1 udp 1 192.0.2.1 {0} typ host"
"""An address that nobody has (RFC 5737). Firefox gives up for good when it has tried all addresses
and gets no further one, but the peer does not answer before it has the code."""


class TakenCode(NamedTuple):
    """What became of a code."""

    peer: str
    """The member that made it."""
    answer: str | None
    """The code for that member; None if the code was an answer itself."""


class CodePeering(Peering):
    """A connection whose offer or answer people carry."""

    __slots__ = ("_lines", "gathered", "is_open")

    def __init__(self, mesh: Mesh, peer: str, offer: str) -> None:
        super().__init__(mesh, peer, offer)
        self.gathered = asyncio.Event()
        """All candidates are found."""
        self.is_open = False
        self._lines: list[str] = []

    @property
    def sdp(self) -> str:
        """The offer or answer, with the candidates found so far."""
        return "\r\n".join(self._lines)

    def on_local_description(self, sdp: str) -> None:
        """See `Peering`."""
        self._lines.insert(0, sdp.rstrip())

    def on_local_candidate(self, candidate: str, *_place: object) -> None:
        """See `Peering`."""
        self._lines.append(candidate)

    def on_gathered(self) -> None:
        """See `Peering`."""
        self.gathered.set()

    def on_opened(self) -> None:
        """See `Peering`."""
        self.is_open = True
        super().on_opened()

    def on_ended(self, detail: str) -> None:
        """See `Peering`. Before the connection is open, this says nothing about its future."""
        if self.is_open:
            super().on_ended(detail)


class CodeExchange:
    """The connection codes of the member of this mesh, which runs."""

    def __init__(self, mesh: Mesh) -> None:
        self._member = mesh.member
        self._mesh = mesh
        self._offers: dict[str, tuple[CodePeering, Connection]] = {}
        """Those that wait for an answer."""
        self._waiting: set[asyncio.Task[None]] = set()

    async def make_offer(self) -> str:
        """Make a code for somebody who is not connected yet.

        :raises OSError: no connection can be made; the message says why.
        """
        peering = CodePeering(self._mesh, "", self._mesh.new_offer_id())
        connection = self._mesh.open_connection(peering)
        self._offers[peering.offer] = peering, connection
        if len(self._offers) > _OFFERS:
            _, oldest = self._offers.pop(next(iter(self._offers)))
            oldest.close()
        connection.make_offer()
        return await self._write(peering, ANYBODY, Offer)

    async def take(self, code: str) -> TakenCode:
        """Take the code of another member: an offer, which gets an answer, or an answer.

        The link is reported as any other, or as failed after some time.

        :raises CodeRefused: the code cannot be used.
        :raises OSError: no connection can be made; the message says why.
        """
        try:
            sender, body = read_code(self._mesh.authenticator, code)
        except ValueError as error:
            raise CodeRefused(CodeFault.INCOMPLETE) from error
        if sender == self._member:
            raise CodeRefused(CodeFault.OWN)
        receiver = ANYBODY if isinstance(body, Offer) else self._member
        if not self._mesh.authenticator.verify(sender, body, receiver):
            raise CodeRefused(CodeFault.INCOMPLETE)
        if isinstance(body, Answer):
            self._take_answer(sender, body)
            return TakenCode(sender, None)
        return TakenCode(sender, await self._answer(sender, body))

    def close(self) -> None:
        """Close the connections whose offers wait. Idempotent."""
        for _, connection in self._offers.values():
            connection.close()
        self._offers.clear()
        for task in self._waiting:
            task.cancel()

    def _take_answer(self, sender: str, body: Answer) -> None:
        waiting = self._offers.pop(body.offer, None)
        if waiting is None:
            raise CodeRefused(CodeFault.OUTDATED)
        peering, connection = waiting
        peering.peer = sender
        if not self._mesh.adopt(peering, connection, body, within=_CONNECT_TIME):
            connection.close()
            raise CodeRefused(CodeFault.CONNECTED)
        connection.take_answer(body.sdp)

    async def _answer(self, sender: str, body: Offer) -> str:
        peering = CodePeering(self._mesh, sender, body.offer)
        connection = self._mesh.open_connection(peering)
        if not self._mesh.adopt(peering, connection, body, within=_ANSWER_TIME):
            connection.close()
            raise CodeRefused(CodeFault.CONNECTED)
        connection.make_answer(body.sdp)
        task = asyncio.get_running_loop().create_task(_keep_trying(peering))
        self._waiting.add(task)
        task.add_done_callback(self._waiting.discard)
        return await self._write(peering, sender, Answer)

    async def _write(self, peering: CodePeering, receiver: str, kind: type[Offer | Answer]) -> str:
        with suppress(TimeoutError):
            await asyncio.wait_for(peering.gathered.wait(), GATHERING)
        body = kind(peering.offer, peering.sdp)
        try:
            return write_code(self._mesh.authenticator, self._member, receiver, body)
        except ValueError as error:
            raise OSError(f"the connection was not described in time: {error}") from error


async def _keep_trying(peering: CodePeering) -> None:
    """Give the browser addresses to try until the connection is open."""
    end = asyncio.get_running_loop().time() + _ANSWER_TIME
    for port in range(1024, 65_536):
        if peering.is_open or asyncio.get_running_loop().time() > end:
            return
        peering.connection.take_candidate(Candidate(peering.offer, _NOBODY.format(port), "0", 0))
        await asyncio.sleep(KEEP_TRYING)
