"""The depth of JSON is found without decoding it."""

from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.common import JsonDecoder
from wraft.transport.common.decoding import MAX_NESTING, is_too_deep

texts = st.text('[]{}"\\a', max_size=6)
values = st.recursive(texts, lambda inner: st.lists(inner) | st.dictionaries(texts, inner))


def depth_of(value: object) -> int:
    if isinstance(value, dict):
        value = list(value.values())
    return 1 + max(map(depth_of, value), default=0) if isinstance(value, list) else 0


@pytest.mark.slow
@given(values)
def test_brackets_quotes_and_backslashes_in_strings_do_not_count(value: object) -> None:
    data, depth = msgspec.json.encode([value]), depth_of([value])
    assert not is_too_deep(data, depth)
    assert is_too_deep(data, depth - 1)


def test_values_at_the_limit_can_be_decoded() -> None:
    assert JsonDecoder(list).decode("[" * MAX_NESTING + "]" * MAX_NESTING)


@pytest.mark.parametrize(
    "text",
    ["[" * 30_000, "]" * 30_000 + "[" * 30_000, '"' + "[" * 30_000, "\ud800", b'"\xff"'],
    ids=["unclosed", "closed first", "unclosed string", "surrogate", "not UTF-8"],
)
def test_invalid_text_is_a_decode_error(text: str | bytes) -> None:
    with pytest.raises(msgspec.DecodeError) as caught:
        JsonDecoder(Any).decode(text)
    assert not isinstance(caught.value.__cause__, RecursionError)
