"""Each decoder of foreign bytes refuses deep nesting before it reaches msgspec.

`tests/pyodide` runs this in a page's Python too, where an overflow of the stack is fatal.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest
from msgspec import Struct

from tests.keyvalue import KeyValue
from wraft.core import Context, RaftError
from wraft.core._state_machine.sessions import decode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.schema import SchemaMismatch
from wraft.core._wire import decoding as msgpack_decoding
from wraft.core._wire.codec import EMPTY_HEADER, decode_any_message
from wraft.core.errors import UnsupportedVersion
from wraft.transport.common import decoding as json_decoding
from wraft.transport.common import framing, signalling
from wraft.transport.webrtc._mqtt import room
from wraft.web._shell.model.identity import Profile
from wraft.web._shell.model.presence import MARK, People

MEMBER = "0123456789abcdef"

levels = pytest.mark.parametrize("levels", [501, 30_000])


def json_with(levels: int, fields: str) -> str:
    """An object with these fields, and an unknown one."""
    return f'{{{fields},"x":{"[" * levels}{"]" * levels}}}'


def array_with(levels: int, *fields: bytes) -> bytes:
    """A MessagePack array with these fields, and an unknown one."""
    return bytes([0x91 + len(fields)]) + b"".join(fields) + b"\x91" * (levels - 1) + b"\x90"


NOTHING, ZERO, NO_TEXT = b"\x90", b"\x00", b"\xa0"


class Renew(Struct, tag="renew", array_like=True):
    lease: int


class Leases(Struct):
    def apply(self, command: Renew, context: Context) -> None: ...


DECODERS: dict[str, Callable[[int], object]] = {
    "frame of an introducer": lambda levels: signalling.decode(
        json_with(levels, f'"type":"joined","member":"{MEMBER}"')
    ),
    "frame of a link": lambda levels: framing.decode(
        bytes([framing.EARLIER]) + json_with(levels, '"starts":[]').encode()
    ),
    "message": lambda levels: decode_any_message(EMPTY_HEADER + array_with(levels, b"\x0b", ZERO)),
    "batch": lambda levels: decode_session_commands(
        array_with(levels, NO_TEXT, ZERO, ZERO, NOTHING, ZERO)
    ),
    "command": lambda levels: StateMachine(Leases()).programs.own.decode_command(
        array_with(levels, b"\xa5renew", ZERO)
    ),
    "snapshot": lambda levels: StateMachine(KeyValue()).restore(
        array_with(levels, b"\x80", b"\xc4\x01\x80")
    ),
}


@levels
@pytest.mark.parametrize("decoder", DECODERS)
def test_deep_data_is_refused(decoder: str, levels: int) -> None:
    with suppress(
        SchemaMismatch, UnsupportedVersion
    ):  # A State refuses unknown fields at any depth.
        DECODERS[decoder](3)
    with pytest.raises((ValueError, RaftError), match="nested over 500 levels"):
        DECODERS[decoder](levels)


@levels
def test_a_deep_message_of_a_broker_is_ignored(levels: int) -> None:
    fields = f'"member":"{MEMBER}","connection":"c"'
    assert room.decode(json_with(3, fields).encode()) is not None
    assert room.decode(json_with(levels, fields).encode()) is None


@levels
def test_a_deep_announcement_of_a_person_is_ignored(levels: int) -> None:
    sent: list[Any] = []
    people = People(
        Profile("Ada", 1, True),
        send=lambda *message: sent.append(message),
        call_later=lambda *_: None,
        clock=lambda: 0.0,
        changed=lambda: None,
    )
    asks = (ZERO, NO_TEXT, ZERO, NO_TEXT, b"\xc3", b"\xc2", b"\xc2", NO_TEXT, b"\xc4\x00")
    people.on_message("b", MARK + array_with(levels, *asks))
    assert not sent
    people.on_message("b", MARK + array_with(3, *asks))
    assert sent


def test_json_and_messagepack_have_the_same_limit() -> None:
    assert json_decoding.MAX_NESTING == msgpack_decoding.MAX_NESTING
