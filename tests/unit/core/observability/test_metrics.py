"""Metrics count and measure, and change nothing else."""

from collections.abc import Callable
from math import nan
from typing import Any

import pytest

from wraft.core.errors import InvalidConfig, NoLeader, RaftError
from wraft.core.interfaces import BoundedStorage
from wraft.core.memory import MemoryStorage
from wraft.core.observability.metrics import Histogram, Metrics
from wraft.core.state_machine.sessions import Outcome
from wraft.core.wire.codec import encode_message
from wraft.core.wire.messages import APPLIED, FAILED, ReadIndex, VoteReply

VOTE = encode_message(VoteReply(1, granted=True, pre=False))
READ = encode_message(ReadIndex(2**40))


class Clock:
    now = 100.0

    def __call__(self) -> float:
        return self.now


def test_a_histogram_counts_the_values_up_to_each_bound() -> None:
    histogram = Histogram((1.0, 5.0))
    for value in (0.5, 1.0, 1.5, 5.0, 7.0):
        histogram.observe(value)
    assert histogram.counts == [2, 2, 1]
    assert (histogram.total, histogram.sum) == (5, 15.0)


@pytest.mark.parametrize("bounds", [None, 5.0, "12", (2, 1), (1, 1), (nan,), (1, None)])
def test_the_bounds_of_a_histogram_are_increasing_numbers(bounds: Any) -> None:
    with pytest.raises(InvalidConfig, match="but must be a list of increasing numbers"):
        Histogram(bounds)


def test_sent_messages_are_counted_by_kind() -> None:
    metrics = Metrics()
    send = metrics.sending(lambda peer, _payload: peer != "unreachable")
    assert [send(peer, VOTE) for peer in ("b", "c", "unreachable")] == [True, True, False]
    send("b", READ)
    assert metrics.sent.messages == {"VoteReply": 2, "ReadIndex": 1}
    assert metrics.sent.bytes == {"VoteReply": 2 * len(VOTE), "ReadIndex": len(READ)}


@pytest.mark.parametrize("payload", [b"", b"\x02\x01\x90\x94\x7f", b"nonsense"])
def test_received_messages_are_counted_even_if_they_are_invalid(payload: bytes) -> None:
    metrics = Metrics()
    delivered: list[tuple[str, bytes]] = []
    deliver = metrics.delivering(lambda peer, data: delivered.append((peer, data)))
    deliver("b", payload)
    deliver("b", VOTE)
    assert metrics.received.messages == {"unknown": 1, "VoteReply": 1}
    assert delivered == [("b", payload), ("b", VOTE)]


@pytest.mark.parametrize(
    "answer,outcome",
    [
        (Outcome(APPLIED, b""), "applied"),
        (Outcome(FAILED, b""), "failed"),
        (NoLeader("none"), "NoLeader"),
    ],
)
def test_proposals_are_measured_and_counted_by_outcome(
    answer: Outcome | RaftError, outcome: str
) -> None:
    metrics, clock, answers = Metrics(), Clock(), list[object]()
    done = metrics.proposing(answers.append, clock)
    clock.now += 0.25
    done(answer)
    assert answers == [answer]
    assert (metrics.proposals, metrics.proposal_seconds.sum) == ({outcome: 1}, 0.25)


class DelayedStorage(MemoryStorage):
    """Stores a record when the test says so."""

    def __init__(self) -> None:
        super().__init__()
        self.waiting: list[Callable[[], None]] = []

    def append(
        self, record: bytes, done: Callable[[Exception | None], None], *, sync: bool = False
    ) -> None:
        self.waiting.append(lambda: super(DelayedStorage, self).append(record, done, sync=sync))


async def test_writes_are_measured_until_they_are_durable() -> None:
    metrics, clock, storage, answers = Metrics(), Clock(), DelayedStorage(), list[object]()
    measured = metrics.storing(storage, clock)
    await measured.load()
    measured.append(b"record", answers.append, sync=True)
    clock.now += 0.5
    assert metrics.write_seconds.total == 0
    storage.waiting.pop()()
    measured.checkpoint(b"all", answers.append)
    assert answers == [None, None]
    assert (metrics.write_seconds.sum, metrics.write_seconds.total) == (0.5, 2)
    assert metrics.written_bytes == 9


async def test_refused_writes_do_not_count() -> None:
    metrics, answers = Metrics(), list[object]()
    measured = metrics.storing(MemoryStorage(quota=3), Clock())
    await measured.load()
    measured.append(b"record", answers.append)
    assert isinstance(answers[0], OSError)
    assert (metrics.write_seconds.total, metrics.written_bytes) == (0, 0)


class PlainStorage:
    """Has no more methods than a ``Storage``."""

    def __init__(self) -> None:
        storage = MemoryStorage()
        self.load, self.close = storage.load, storage.close
        self.append, self.checkpoint = storage.append, storage.checkpoint


def test_a_measured_storage_is_bounded_if_the_original_is() -> None:
    measured = Metrics().storing(MemoryStorage(quota=10), Clock())
    assert isinstance(measured, BoundedStorage)
    assert measured.free_space() == 10
    assert not isinstance(Metrics().storing(PlainStorage(), Clock()), BoundedStorage)
