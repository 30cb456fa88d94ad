"""A client that sends the frames of a keeper one by one. It encrypts nothing."""

import asyncio
from collections import deque
from collections.abc import Sequence
from typing import Any, Final, Self, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from websockets.asyncio.client import ClientConnection, connect

from wraft.core._types import COMMAND, Entry, EntryKind
from wraft.core._wire.codec import decode_message, encode_header, encode_message
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    FetchLog,
    FetchReply,
    Header,
    Message,
)
from wraft.transport.keeper import frames

T = TypeVar("T")

TIMEOUT: Final = 60.0
HEADER: Final = encode_header(Header("cluster"))


def room_key(number: int) -> Ed25519PrivateKey:
    """Return the same key for the same number."""
    return Ed25519PrivateKey.from_private_bytes(number.to_bytes(32))


class KeeperClient:
    """One connection, as an async context manager. Its block begins after `Challenge`.

    :param options: for `websockets.connect`
    """

    def __init__(self, port: int, room: int = 0, member: str = "ann", **options: Any) -> None:
        self.key = room_key(room)
        self.member = member
        self.url = f"ws://127.0.0.1:{port}{frames.PATH}?room={room}"
        self.keeper_id = "@" + "0" * 32
        self.term = 1
        self.last = (0, 0)
        """The index and the term of the entry after which `append` continues."""
        self.passed: deque[frames.KeeperFrame] = deque()
        """Frames that came while `expect` waited for another kind."""
        defaults = {"max_size": None, "ping_interval": None, "proxy": None}
        self._options: dict[str, Any] = {**defaults, **options}
        self.socket: ClientConnection
        self.nonce = b""

    async def __aenter__(self) -> Self:
        self.socket = await connect(self.url, open_timeout=TIMEOUT, **self._options)
        self.nonce = (await self.expect(frames.Challenge)).nonce
        return self

    async def __aexit__(self, *_: object) -> None:
        self.socket.transport.abort()
        await self.socket.wait_closed()

    async def send(self, frame: frames.MemberFrame) -> None:
        await self.socket.send(frames.encode_frame(frame))

    async def expect(self, kind: type[T]) -> T:
        """Return the next frame of this kind.

        :raises AssertionError: `Rejection` came instead
        """
        for frame in self.passed:
            if isinstance(frame, kind):
                self.passed.remove(frame)
                return frame
        async with asyncio.timeout(TIMEOUT):
            while True:
                frame = frames.decode_keeper_frame(await self.socket.recv(decode=False))
                if isinstance(frame, kind):
                    return frame
                if isinstance(frame, frames.Rejection):
                    raise AssertionError(frame)  # noqa: TRY004  not a type error
                self.passed.append(frame)

    def hello(self, token: str = "", host: str | None = None) -> frames.Hello:
        """Return a valid first frame."""
        host = host or frames.host_of(self.url)
        signature = self.key.sign(frames.signed_bytes(self.nonce, self.member, host))
        public_key = self.key.public_key().public_bytes_raw()
        return frames.Hello(public_key, signature, self.member, token, host)

    async def ask(self, frame: frames.MemberFrame) -> frames.Copy:
        """Send a frame whose answer is `Copy`."""
        await self.send(frame)
        copy = await self.expect(frames.Copy)
        self.keeper_id = copy.keeper_id or self.keeper_id
        return copy

    async def enter(self) -> frames.Copy:
        """Enter the room, and create its copy if there is none."""
        copy = await self.ask(self.hello())
        return copy if copy.keeper_id else await self.ask(frames.Create())

    async def watch(self) -> None:
        """Enter as a viewer."""
        await self.send(frames.Watch(self.key.public_key().public_bytes_raw()))

    async def fetch(self, after: int = 0, *, waits: bool = False) -> FetchReply:
        """Read as a viewer."""
        await self.send(frames.Fetch(after, 0, waits))
        return await self.reply(FetchReply)

    async def post(self, message: Message) -> None:
        """Send a Raft request."""
        await self.send(frames.Raft(self.keeper_id, encode_message(message, HEADER)))

    async def reply(self, kind: type[T]) -> T:
        """Return the next Raft reply, which must be of this kind."""
        reply = decode_message((await self.expect(frames.Raft)).payload)
        if not isinstance(reply, kind):
            raise AssertionError(reply)  # noqa: TRY004
        return reply

    def next_entries(self, items: Sequence[bytes], kind: EntryKind = COMMAND) -> AppendEntries:
        """Return the request that appends these entries, and commits those before."""
        index, term = self.last
        entries = [Entry(index + 1 + n, self.term, kind, data) for n, data in enumerate(items)]
        return AppendEntries(self.term, index, term, index, tuple(entries))

    async def append(self, *items: bytes, kind: EntryKind = COMMAND) -> None:
        """Append entries as a leader does, and wait for the acknowledgement."""
        await self.post(self.next_entries(items, kind))
        reply = await self.reply(AppendReply)
        if not reply.accepted:
            raise AssertionError(reply)
        self.last = (reply.match_index, self.term if items else self.last[1])

    async def read(self, after: int = 0) -> list[bytes]:
        """Return the data of all later entries. `append` then continues after them."""
        items: list[bytes] = []
        while True:
            await self.post(FetchLog(after + len(items), 1 << 20))
            reply = await self.reply(FetchReply)
            if not reply.entries:
                self.last = (reply.last_index, reply.last_term)
                return items
            items += [entry.data for entry in reply.entries]
