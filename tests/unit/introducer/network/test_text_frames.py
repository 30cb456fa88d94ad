"""These frames are the same as those of the library `websockets`."""

import pytest
from websockets.frames import Frame, Opcode

from wraft.introducer.network.text_frames import (
    PING,
    PONG,
    PONG_SIZE,
    encode_text,
    find_text,
    unmask,
)

SIZES = [0, 1, 125, 126, 1000, 65_535]


@pytest.mark.parametrize("size", [*SIZES, 65_536])
def test_a_server_sends_the_same_frame(size: int) -> None:
    text = b"x" * size
    assert encode_text(text) == Frame(Opcode.TEXT, text).serialize(mask=False)


@pytest.mark.parametrize("size", SIZES)
def test_a_clients_text_is_found_when_it_is_complete(size: int) -> None:
    text = bytes(index % 128 for index in range(size))
    frame = Frame(Opcode.TEXT, text).serialize(mask=True)
    for data in b"ab" + frame, bytearray(b"ab" + frame + b"the next one"):
        place = find_text(data, 2)
        assert place is not None
        assert place[1] == 2 + len(frame)
        assert unmask(data, *place) == text
    for missing in {1, 4, len(frame) // 2, len(frame) - 2} - {0, len(frame)}:
        place = find_text(frame[:-missing], 0)
        assert place is not None
        assert place[1] > len(frame) - missing


@pytest.mark.parametrize(
    "frame",
    [
        Frame(Opcode.TEXT, b"x" * 65_536).serialize(mask=True),
        Frame(Opcode.TEXT, b"beginning", fin=False).serialize(mask=True),
        Frame(Opcode.BINARY, b"text").serialize(mask=True),
        Frame(Opcode.CLOSE, b"").serialize(mask=True),
        Frame(Opcode.TEXT, b"not masked").serialize(mask=False),
        b"\xc1" + Frame(Opcode.TEXT, b"reserved bit").serialize(mask=True)[1:],
    ],
    ids=["long", "fragment", "binary", "close", "not masked", "reserved bit"],
)
def test_other_frames_are_left_to_the_library(frame: bytes) -> None:
    assert find_text(frame, 0) is None


def test_pings_and_pongs_are_those_of_the_library() -> None:
    assert Frame(Opcode.PING, b"").serialize(mask=False) == PING
    pong = Frame(Opcode.PONG, b"").serialize(mask=True)
    assert pong.startswith(PONG)
    assert len(pong) == PONG_SIZE
