"""Messages through a broker."""

import pytest

from wraft.transport.webrtc._mqtt.room import Message, decode, encode


@pytest.mark.parametrize("size,length", [(0, 1024), (800, 1024), (1000, 2048), (3000, 4096)])
def test_the_length_says_little_about_the_content(size: int, length: int) -> None:
    message = Message("1" * 16, "connection", body={"sdp": "x" * size})
    data = encode(message)
    assert len(data) == length
    assert decode(data) == message
