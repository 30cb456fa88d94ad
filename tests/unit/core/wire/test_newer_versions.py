"""Bytes that cannot be decoded come from a newer version, or are damaged."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.core._wire.decoding import ExtensibleField, entry_kinds, find_newer

KNOWN: dict[object, ExtensibleField | None] = {
    1: None,
    3: entry_kinds(2),
    4: ExtensibleField("a reply of status", 1, (0, 1)),
}


def find(data: bytes) -> str | None:
    return find_newer(memoryview(data), "a message of kind", KNOWN)


@pytest.mark.parametrize(
    "message",
    [
        None,
        [],
        ["2"],
        [True],
        [-2],
        [1, "wrong"],
        [3],
        [3, 0, 7],
        [3, 0, [7, [1], [1, 1, "kind", b""], [1, 1, 1, "text"]]],
        [4, 1, "wrong"],
    ],
)
def test_damaged(message: object) -> None:
    assert find(msgspec.msgpack.encode(message)) is None


@given(st.binary())
def test_any_bytes_can_be_examined(data: bytes) -> None:
    find(data)
