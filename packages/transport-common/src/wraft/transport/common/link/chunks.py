"""Large messages in chunks: cuts them into frames, and puts them together again."""

import hashlib
from collections.abc import Iterator

from wraft.transport.common.link.framing import CHUNK, CHUNK_HEADER, MAX_FRAME, Chunk, FrameError

MAX_CHUNK = MAX_FRAME - CHUNK_HEADER.size
"""Bytes of a message in one chunk."""
_DIGEST_SIZE = 16


def digest_of(payload: bytes) -> bytes:
    """Return the digest that the chunks of a message carry."""
    return hashlib.blake2b(payload, digest_size=_DIGEST_SIZE).digest()


def split(message: int, payload: bytes, *, size: int = MAX_CHUNK) -> Iterator[bytes]:
    """Cut a message into frames with at most `size` bytes of it, in order.

    :param message: a number below 2**32 that tells the message from the one before.
    """
    digest = digest_of(payload)
    for offset in range(0, len(payload), size):
        head = CHUNK_HEADER.pack(CHUNK, message, offset, len(payload), digest)
        yield head + payload[offset : offset + size]


class Assembler:
    """Puts the chunks of messages of at most `max_message` bytes together.

    The channel keeps the order, and a sender completes a message before it begins the next one. So
    a chunk that does not continue where the last one ended is an error.
    """

    def __init__(self, max_message: int) -> None:
        self._max_message = max_message
        self._first: Chunk | None = None
        # One growing array: a list would let tiny chunks take many times their size in memory.
        self._parts = bytearray()

    def add(self, chunk: Chunk) -> bytes | None:
        """Add the next chunk. Return the message if this was its last one.

        :raises FrameError: the chunk does not continue the message, the message is too large, or it
            does not match its digest.
        """
        first = self._first
        if first is None:
            if chunk.length > self._max_message:
                raise FrameError(
                    f"a message of {chunk.length} bytes, but the limit is {self._max_message}"
                )
            first = self._first = chunk
        elif (chunk.message, chunk.length, chunk.digest) != (
            first.message,
            first.length,
            first.digest,
        ):
            raise FrameError(f"message {chunk.message} begins inside message {first.message}")
        if chunk.offset != len(self._parts) or not chunk.data:
            raise FrameError(f"a chunk at offset {chunk.offset} instead of {len(self._parts)}")
        self._parts += chunk.data
        if len(self._parts) < first.length:
            return None
        payload = bytes(self._parts)
        self._first = None
        self._parts = bytearray()
        if len(payload) != first.length or digest_of(payload) != first.digest:
            raise FrameError(f"message {first.message} does not match its length or digest")
        return payload
