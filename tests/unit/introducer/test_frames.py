import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.introducer.simulated_server import ANN, BOB, join, signal
from wraft.introducer._frames import (
    MAX_BODY_DEPTH,
    Join,
    Leave,
    RejectionCode,
    RejectionError,
    Signal,
    decode,
    encode,
)
from wraft.transport.common.signalling import RelayedSignal


def refused_code(frame: bytes | dict[str, Any]) -> RejectionCode:
    with pytest.raises(RejectionError) as caught:
        decode(frame if isinstance(frame, bytes) else json.dumps(frame).encode())
    return caught.value.code


def test_a_signal_is_relayed_byte_for_byte() -> None:
    body = b'{ "b":1.0,"a" : 9007199254740993, "u":"\\u00e9" }'
    frame = decode(b'{"type":"signal","body":' + body + b',"to":"' + BOB.encode() + b'"}')
    assert isinstance(frame, Signal)
    relayed = encode(RelayedSignal(ANN, frame.body))
    assert relayed == b'{"type":"signal","sender":"' + ANN.encode() + b'","body":' + body + b"}"


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"{",
        b"null",
        b"[]",
        b"{}",
        b'{"type":"leave"}{"type":"leave"}',
        b'{"type":"leave","why":1}',
        b'{"type":7}',
        b'{"type":"welcome"}',
        b'{"type":"join","protocol":1}',
        b'{"type":"join","protocol":1,"room":5,"member":""}',
        json.dumps(signal(BOB, {}) | {"sender": ANN}).encode(),
        b"\xff\xfe",
        b"[" * 60_000,
    ],
    ids=lambda data: repr(data[:40]),
)
def test_an_invalid_frame_is_a_bad_frame(data: bytes) -> None:
    assert refused_code(data) is RejectionCode.BAD_FRAME


@pytest.mark.parametrize(
    "body",
    [
        b"null",
        b"[]",
        b'{"a":NaN}',
        b'{"a":01}',
        b'{"a":"\x01"}',
        b'{"a":"\\ud800"}',
        b'{"a":' + b"[" * 30_000 + b"]" * 30_000 + b"}",
    ],
    ids=lambda body: repr(body[:40]),
)
def test_a_body_that_some_parsers_reject_is_a_bad_frame(body: bytes) -> None:
    frame = b'{"type":"signal","to":"' + BOB.encode() + b'","body":' + body + b"}"
    assert refused_code(frame) is RejectionCode.BAD_FRAME


def test_a_body_has_a_maximum_depth() -> None:
    body: dict[str, Any] = {}
    for _ in range(MAX_BODY_DEPTH - 1):
        body = {"list": [0, "text"], "deeper": body}
    assert isinstance(decode(json.dumps(signal(BOB, body)).encode()), Signal)
    assert refused_code(signal(BOB, {"deeper": body})) is RejectionCode.BAD_FRAME


bodies = st.recursive(
    st.none() | st.floats(allow_nan=False, allow_infinity=False) | st.text('[]{}"\\ax'),
    lambda inner: st.lists(inner) | st.dictionaries(st.text('[]{}"\\ax'), inner),
    max_leaves=60,
)


def depth(value: Any) -> int:
    if isinstance(value, dict | list):
        return 1 + max(map(depth, value.values() if isinstance(value, dict) else value), default=0)
    return 0


@pytest.mark.slow
@given(bodies, st.integers(0, MAX_BODY_DEPTH + 3))
def test_exactly_the_bodies_of_this_depth_are_decoded(value: Any, more: int) -> None:
    for _ in range(more):
        value = [value]
    body = {"value": value}
    frame = json.dumps(signal(BOB, body)).encode()
    if depth(body) > MAX_BODY_DEPTH:
        assert refused_code(frame) is RejectionCode.BAD_FRAME
    else:
        assert isinstance(decode(frame), Signal)


@pytest.mark.parametrize("frame", [join(ANN, protocol=2), {"type": "join", "protocol": 0, "x": []}])
def test_a_join_of_another_version_is_refused_as_such(frame: dict[str, Any]) -> None:
    assert refused_code(frame) is RejectionCode.BAD_PROTOCOL


@pytest.mark.parametrize("room", ["", "a" * 63, "A" * 64, "a" * 64 + "\n", "é" * 64])
def test_a_room_has_64_hexadecimal_digits(room: str) -> None:
    assert refused_code(join(ANN, room)) is RejectionCode.BAD_ROOM


@pytest.mark.parametrize("member", ["", "a" * 17, "A" * 16, "a" * 16 + "\n"])
def test_a_member_has_16_hexadecimal_digits(member: str) -> None:
    assert refused_code(join(member)) is RejectionCode.BAD_MEMBER
    assert refused_code(signal(member, {})) is RejectionCode.BAD_MEMBER


@given(st.binary(max_size=300))
def test_any_bytes_are_decoded_or_refused(data: bytes) -> None:
    try:
        frame = decode(data)
    except RejectionError:
        return
    assert isinstance(frame, Join | Signal | Leave)


def test_a_refusal_does_not_repeat_a_long_name_of_the_frame() -> None:
    with pytest.raises(RejectionError) as caught:
        decode(json.dumps({"type": "leave", "x" * 50_000: 1}).encode())
    assert len(str(caught.value)) < 300
