"""The JSON of signal bodies."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.webrtc._signalling.signals import (
    Body,
    Candidate,
    Wanted,
    read_body,
)


@pytest.mark.parametrize(
    "body,written",
    [
        (
            Candidate("x-1", "candidate:1", "0", 0),
            {
                "kind": "candidate",
                "offer": "x-1",
                "candidate": "candidate:1",
                "sdp_mid": "0",
                "sdp_m_line_index": 0,
            },
        ),
        (Wanted(), {"kind": "wanted"}),
        (
            Wanted("abc"),
            {"kind": "wanted", "mac": "abc"},
        ),
    ],
    ids=repr,
)
def test_a_body_is_written_and_read(body: Body, written: dict[str, object]) -> None:
    assert msgspec.to_builtins(body) == written
    assert read_body({**written, "field of a newer version": 1}) == body


@pytest.mark.parametrize(
    "body",
    [
        None,
        [],
        {},
        {"kind": "unknown"},
        {"kind": "offer"},
        {"kind": "offer", "offer": "", "sdp": "v=0"},
        {"kind": "offer", "offer": "x" * 65, "sdp": "v=0"},
        {"kind": "offer", "offer": "x-1", "sdp": "v" * 40_000},
        {"kind": "answer", "offer": "x-1", "sdp": None},
        {"kind": "candidate", "offer": "x-1", "candidate": "c" * 2000},
        {"kind": "candidate", "offer": "x-1", "candidate": "c", "sdp_m_line_index": -1},
        {"kind": "wanted", "mac": "m" * 200},
    ],
)
def test_an_invalid_body_is_rejected_with_a_reason(body: object) -> None:
    with pytest.raises(ValueError, match=r"\w+ "):
        read_body(body)


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    max_leaves=5,
)


@given(JSON)
def test_any_json_is_read_or_rejected(value: object) -> None:
    try:
        read_body(value)
    except ValueError:
        return
