import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from wraft.storage.localstorage._area import code_units
from wraft.storage.localstorage._journal import is_packed, pack, packed_length, unpack


@given(st.binary())
@example(b"\x00\xd8\x00\xdc")  # two surrogates that are one character
@example(b"\x00\xdc\x00\xd8")  # two surrogates that are not
@example(b"")
@example(b"\x00")
def test_packed_and_plain_texts_have_the_same_bytes(data: bytes) -> None:
    packed, plain = pack(data), data.decode("latin-1")
    assert (is_packed(packed), is_packed(plain)) == (True, False)
    assert code_units(packed) == packed_length(len(data)) == 1 + (len(data) + 1) // 2
    assert unpack(packed) == unpack(plain) == data


@pytest.mark.parametrize(
    "text", ["\u20ac", "a\u0100", "\U0001f600", "\ud800", "\u0101", "\u0101ab\u0100"]
)
def test_another_text_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match=r"ordinal|surrogates|must end with a zero byte"):
        unpack(text)
