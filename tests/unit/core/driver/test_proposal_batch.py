"""Proposals are divided into batches of limited size."""

import pytest

from wraft.core.consensus.effects import Proposed
from wraft.core.driver.proposals import SMALL_BATCH, ProposalBatch, take_fitting


@pytest.mark.parametrize(
    "waiting,pending,count",
    [(10, 10, 10), (SMALL_BATCH, 10_000, SMALL_BATCH), (200, 200, 100), (200, 1000, 200)],
)
def test_a_large_batch_has_half_of_the_pending_proposals(
    waiting: int, pending: int, count: int
) -> None:
    assert len(take_fitting([b"x"] * waiting, pending, 10**6)) == count


@pytest.mark.parametrize(
    "sizes,count", [([60, 30], 2), ([60, 31], 1), ([300, 1], 1), ([1, 300], 1), ([300], 1), ([], 0)]
)
def test_a_batch_has_limited_bytes_but_at_least_one_command(sizes: list[int], count: int) -> None:
    assert len(take_fitting([bytes(size) for size in sizes], 1, max_bytes=100)) == count


def test_a_batch_is_retried_as_a_whole() -> None:
    batch = ProposalBatch(range(5, 8), b"data", retry_at=1.0)
    assert batch.pending({1, 6, 7}) == [6, 7]
    assert batch.retry(2.0) == Proposed(5, b"data")
    assert (batch.attempts, batch.retry_at) == (2, 2.0)
