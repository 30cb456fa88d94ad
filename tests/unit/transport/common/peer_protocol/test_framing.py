"""The frames of a data channel and their bytes."""

import msgspec
import pytest

from wraft.transport.common.framing import (
    BYE,
    CHUNK,
    CHUNK_HEADER,
    EARLIER,
    HELLO,
    MAX_BYE,
    PING,
    READY,
    WHOLE,
    Bye,
    FrameError,
    Hello,
    Ping,
    Pong,
    Ready,
    decode,
    encode,
)


@pytest.mark.parametrize(
    "frame,encoded",
    [
        (Hello(1, "ab", 3), b'\x03{"protocol":1,"member":"ab","max_message":3}'),
        (Ready(), b"\x04"),
        (Ping(258), b"\x05\x00\x00\x01\x02"),
        (Pong(2**32 - 1), b"\x06\xff\xff\xff\xff"),
        (Bye("why — für immer"), b"\x07why \xe2\x80\x94 f\xc3\xbcr immer"),
        (Bye(""), b"\x07"),
    ],
    ids=repr,
)
def test_a_frame_has_the_bytes_of_the_protocol(
    frame: Hello | Ready | Ping | Pong | Bye, encoded: bytes
) -> None:
    assert encode(frame) == encoded
    assert decode(encoded) == frame


def test_unknown_fields_of_a_hello_are_ignored() -> None:
    body = {"protocol": 2, "member": "a", "max_message": 1, "colour": "green"}
    assert decode(bytes([HELLO]) + msgspec.json.encode(body)) == Hello(2, "a", 1)


def test_a_long_reason_is_cut() -> None:
    frame = encode(Bye("ä" * 1000))
    assert len(frame) == MAX_BYE + 1
    assert decode(frame) == Bye("ä" * (MAX_BYE // 2))


@pytest.mark.parametrize(
    "frame",
    [
        b"",
        bytes([0]),
        bytes([EARLIER + 1]),
        bytes([WHOLE]),
        bytes([CHUNK]) + bytes(CHUNK_HEADER.size - 2),
        bytes([HELLO]) + b"{}",
        bytes([HELLO]) + b'{"protocol":"1","member":"a","max_message":1}',
        bytes([HELLO]) + b"\xff\xfe",
        bytes([HELLO]) + b'{"protocol":2,"member":"a","max_message":1,"more":' + b"[" * 50_000,
        bytes([READY]) + b"x",
        bytes([PING]) + bytes(5),
        bytes([BYE]) + bytes(MAX_BYE + 1),
    ],
)
def test_a_malformed_frame_is_rejected(frame: bytes) -> None:
    with pytest.raises(FrameError):
        decode(frame)
