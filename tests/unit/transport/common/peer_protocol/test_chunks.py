"""Large messages in chunks."""

import struct

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.common.unstable.framing import (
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


@given(st.lists(st.binary(min_size=1, max_size=100), max_size=5), st.integers(1, 120))
def test_messages_are_put_together_again(payloads: list[bytes], size: int) -> None:
    assembler = Assembler(100)
    done = [assembler.add(chunk) for payload in payloads for chunk in chunks_of(payload, size=size)]
    assert [payload for payload in done if payload is not None] == payloads


@given(st.data())
def test_chunks_in_another_order_are_rejected(data: st.DataObject) -> None:
    chunks = chunks_of(bytes(range(100)), size=9)
    order = data.draw(st.permutations(chunks).filter(lambda order: order != chunks))
    assembler = Assembler(100)
    with pytest.raises(FrameError):
        list(map(assembler.add, order))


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
