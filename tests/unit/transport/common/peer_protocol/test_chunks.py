"""Large messages in chunks."""

import struct

import msgspec
import pytest

from wraft.transport.common.framing import (
    MAX_CHUNK,
    Assembler,
    Chunk,
    FrameError,
    decode,
    split,
)


def chunks_of(payload: bytes, *, size: int = MAX_CHUNK) -> list[Chunk]:
    chunks = [decode(frame) for frame in split(payload, size=size)]
    assert all(isinstance(chunk, Chunk) for chunk in chunks)
    return chunks  # type: ignore[return-value]


def test_a_chunk_has_the_bytes_of_the_protocol() -> None:
    (frame,) = split(b"abc")
    assert frame == b"\x02" + struct.pack(">II", 0, 3) + b"abc"


FIRST, SECOND, THIRD = chunks_of(bytes(30), size=10)


@pytest.mark.parametrize(
    "chunks,error",
    [
        ([FIRST, THIRD], "a chunk at offset 20 instead of 10"),
        ([FIRST, FIRST], "a chunk at offset 0 instead of 10"),
        ([msgspec.structs.replace(FIRST, length=5)], "longer than its 5 bytes"),
        ([chunks_of(bytes(101), size=1)[0]], "101 bytes, but the limit is 100"),
        ([Chunk(0, 0, b"")], "offset 0"),
    ],
    ids=["missing", "mixed", "longer than announced", "over the limit", "empty"],
)
def test_invalid_chunks_are_rejected(chunks: list[Chunk], error: str) -> None:
    assembler = Assembler(100)
    *valid, invalid = chunks
    assert not any(map(assembler.add, valid))
    with pytest.raises(FrameError, match=error):
        assembler.add(invalid)
