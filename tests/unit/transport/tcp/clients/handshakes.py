"""Both ends of a token's handshake: a member with a fixed verdict, and a scripted client."""

import asyncio
import hashlib
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from tests.unit.transport.tcp.clients.echo import Echo
from tests.unit.transport.tcp.members import KEY, TIMEOUT, Member
from wraft.transport.common.client_token import Admission, ClientToken, Verdict, Verifier, new_token
from wraft.transport.tcp import ClientConnection
from wraft.transport.tcp._control_frames import CONTROL, LENGTH, PeerIdentity, Prover
from wraft.transport.tcp._tls import anonymous_tls
from wraft.transport.tcp.client import verifier_of

TOKEN = ClientToken(new_token())
VERIFIER = verifier_of(TOKEN)
NAME = "c" * 16


def serve(member: Member, verdict: Verdict, verifier: Verifier | None) -> list[Echo]:
    """Let a member find this for each token. Return its clients."""
    served: list[Echo] = []

    def serve(link: ClientConnection) -> Echo:
        served.append(Echo(link))
        return served[-1]

    async def admit(_token: str) -> Admission:
        return Admission(verdict, verifier)

    member.transport.serve_clients(serve, admit)
    return served


class Stranger:
    """A connection without a certificate, which sends what a test likes."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        tls: ssl.SSLObject = writer.get_extra_info("ssl_object")
        handshake = tls.get_channel_binding("tls-unique") or b""
        certificate = tls.getpeercert(binary_form=True) or b""
        self.ends = (
            b"client" + hashlib.sha256(b"").digest() + handshake,
            b"server" + hashlib.sha256(certificate).digest() + handshake,
        )

    def send(self, frame: bytes) -> None:
        self.writer.write(LENGTH.pack(CONTROL | len(frame)) + frame)

    async def frame(self) -> bytes:
        (size,) = LENGTH.unpack(await self.reader.readexactly(LENGTH.size))
        return await self.reader.readexactly(size ^ CONTROL)

    async def rest(self) -> bytes:
        """Return all that comes until the member closes the connection."""
        with suppress(OSError):
            return await self.reader.read()
        return b""


@asynccontextmanager
async def stranger(member: Member) -> AsyncIterator[Stranger]:
    async with asyncio.timeout(TIMEOUT):
        tls = anonymous_tls().client
        streams = await asyncio.open_connection("127.0.0.1", member.transport.port, ssl=tls)
        try:
            yield Stranger(*streams)
        finally:
            streams[1].transport.abort()


def as_member(ends: tuple[bytes, bytes], key: str = KEY) -> bytes:
    return Prover(key).encode(PeerIdentity(member=NAME, process=NAME, connection=NAME), *ends)
