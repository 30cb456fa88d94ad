"""Items are distributed over messages of limited size."""

from itertools import zip_longest

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.core._types import Entry
from wraft.core._wire.messages import ITEM_OVERHEAD, Answer, ForwardedProposal, batches


def proposals(sizes: list[int]) -> list[ForwardedProposal]:
    return [ForwardedProposal(number, bytes(size)) for number, size in enumerate(sizes)]


@given(st.lists(st.integers(0, 100), max_size=30), st.integers(1, 400))
def test_batches_keep_the_order_and_are_as_large_as_allowed(sizes: list[int], limit: int) -> None:
    items = proposals(sizes)
    groups = list(batches(items, limit))
    assert [item for group in groups for item in group] == items
    for group, following in zip_longest(groups, groups[1:], fillvalue=()):
        size = sum(len(item.data) + ITEM_OVERHEAD for item in group)
        assert size <= limit or len(group) == 1
        assert not following or size + len(following[0].data) + ITEM_OVERHEAD > limit


@pytest.mark.parametrize("size", [0, 31, 32, 255, 256, 65535, 65536])
@pytest.mark.parametrize("number", [0, 2**64 - 1])
def test_no_encoded_item_exceeds_the_overhead(size: int, number: int) -> None:
    data = bytes(size)
    for item in (
        Entry(number, number, 1, data, number),
        Answer(number, 4, data),
        ForwardedProposal(number, data),
    ):
        assert len(msgspec.msgpack.encode(item)) <= size + ITEM_OVERHEAD
