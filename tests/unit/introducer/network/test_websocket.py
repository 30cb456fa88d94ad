"""A client that sends much at once. `test_hostile_clients.py` has real sockets."""

import gc
from unittest.mock import Mock

from websockets.frames import Frame
from websockets.protocol import State
from websockets.server import ServerProtocol

from wraft.introducer.network.websocket import BUFFER_BYTES, WebSocket


def text_frame(text: bytes) -> bytes:
    """Return a client's frame, with the mask 0."""
    return b"\x81" + bytes([0x80 + len(text), 0, 0, 0, 0]) + text


def receive(websocket: WebSocket, data: bytes) -> int:
    """Let the event loop read as much as it can; return how much that is."""
    buffer = websocket.get_buffer(-1)
    size = min(len(buffer), len(data))
    buffer[:size] = data[:size]
    websocket.buffer_updated(size)
    return size


def frames_in_memory() -> int:
    # Not isinstance: it raises an error for a weak proxy whose object is gone.
    return sum(type(one) is Frame for one in gc.get_objects())


def test_a_client_that_fills_the_buffer_waits_for_its_turn() -> None:
    texts = [b"%0100d" % number for number in range(100)]
    owner, transport = Mock(buffer=memoryview(bytearray(BUFFER_BYTES))), Mock()
    transport.is_closing.return_value = False
    websocket = WebSocket(owner, ServerProtocol(state=State.OPEN))
    websocket.connection_made(transport)
    websocket.is_opened = True

    data = b"".join(map(text_frame, texts))
    while data:
        transport.reset_mock()
        owner.on_waiting.reset_mock()
        data = data[receive(websocket, data) :]
        assert transport.pause_reading.called == owner.on_waiting.called == bool(data)
        websocket.read_on()
        transport.resume_reading.assert_called_once()
    assert [call.args[1].encode() for call in owner.on_frame.mock_calls] == texts


def test_an_endless_message_of_empty_fragments_takes_no_memory() -> None:
    owner, transport = Mock(buffer=memoryview(bytearray(BUFFER_BYTES))), Mock()
    websocket = WebSocket(owner, ServerProtocol(state=State.OPEN))
    websocket.connection_made(transport)
    websocket.is_opened = True

    of_other_tests = frames_in_memory()
    first, empty, last = (bytes([byte, 0x80, 0, 0, 0, 0]) for byte in (0x01, 0x00, 0x80))
    for _ in range(3):
        for data in [first, *[empty] * 500]:
            receive(websocket, data)
        assert frames_in_memory() < of_other_tests + 10
        receive(websocket, last)
    assert [call.args[1] for call in owner.on_frame.mock_calls] == [""] * 3
