"""Snapshots in chunks, over links that lose, repeat and reorder."""

from random import Random
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import IncomingSnapshot, Snapshot, prepare_snapshot
from wraft.core._consensus.progress import OutgoingSnapshot
from wraft.core._wire.messages import InstallSnapshot

SNAPSHOT = Snapshot(7, 2, 3, Configuration.of("abc", "d"), bytes(range(200)))
ENCODED = prepare_snapshot(SNAPSHOT)
PAYLOAD = ENCODED.payload
SIZE = len(PAYLOAD)


def chunk(offset: int, data: bytes, **changes: Any) -> InstallSnapshot:
    message = InstallSnapshot(9, 7, 2, SIZE, ENCODED.digest, offset, data)
    return replace(message, **changes)


def incoming(*chunks: InstallSnapshot) -> IncomingSnapshot:
    snapshot = IncomingSnapshot(chunks[0])
    for sent in chunks:
        snapshot.add(sent)
    return snapshot


# --- incoming -----------------------------------------------------------------------------------


@given(size=st.integers(1, SIZE), seed=st.integers())
def test_chunks_may_arrive_repeatedly_and_in_any_order(size: int, seed: int) -> None:
    rng = Random(seed)
    chunks = [chunk(start, PAYLOAD[start : start + size]) for start in range(0, SIZE, size)]
    snapshot = IncomingSnapshot(chunks[0])
    while not snapshot.is_complete:
        snapshot.add(rng.choice(chunks))
    assert snapshot.offset == SIZE
    assert snapshot.decode() == SNAPSHOT


def test_a_chunk_after_a_gap_is_ignored() -> None:
    snapshot = incoming(chunk(0, PAYLOAD[:10]), chunk(11, PAYLOAD[11:20]))
    assert snapshot.offset == 10
    snapshot.add(chunk(5, PAYLOAD[5:20]))
    assert snapshot.offset == 20
    assert not snapshot.is_complete


@pytest.mark.parametrize(
    "changes", [{"digest": b"other"}, {"size": 1}, {"last_index": 8}, {"last_term": 1}]
)
def test_a_chunk_of_another_snapshot_is_recognized(changes: dict[str, Any]) -> None:
    snapshot = incoming(chunk(0, b"x"))
    assert snapshot.includes(chunk(3, b"y"))
    assert not snapshot.includes(chunk(3, b"y", **changes))


@pytest.mark.parametrize(
    "wrong",
    [
        chunk(0, PAYLOAD[:-1] + b"?"),
        chunk(0, PAYLOAD + b"more"),
        chunk(0, PAYLOAD, last_index=8),
        chunk(0, PAYLOAD, last_term=1),
    ],
    ids=["wrong bytes", "too many bytes", "another index", "another term"],
)
def test_a_snapshot_that_differs_from_its_messages_is_dropped(wrong: InstallSnapshot) -> None:
    assert incoming(wrong).decode() is None


# --- outgoing -----------------------------------------------------------------------------------


def outgoing(offset: int = 0) -> OutgoingSnapshot:
    """A snapshot whose receiver has replied that it has `offset` bytes."""
    snapshot = OutgoingSnapshot(ENCODED)
    snapshot.on_reply(offset, snapshot.next_probe())
    return snapshot


def send(snapshot: OutgoingSnapshot, size: int = 10, window: int = 30) -> list[int]:
    """Send all chunks that the window allows; return their offsets."""
    offsets = []
    while (sent := snapshot.next_chunk(size, window)) is not None:
        offset, data = sent
        assert data == PAYLOAD[offset : offset + size]
        offsets.append(offset)
    return offsets


def test_lost_chunks_are_sent_again_after_the_next_probe() -> None:
    snapshot = outgoing()
    assert send(snapshot) == [0, 10, 20]
    probes = [snapshot.next_probe(), snapshot.next_probe()]
    snapshot.on_reply(0, probes[0])
    assert send(snapshot) == [0, 10, 20]
    snapshot.on_reply(0, probes[1])
    assert send(snapshot) == [], "one reply is enough"


def test_the_reply_to_a_probe_before_the_last_chunk_proves_no_loss() -> None:
    snapshot = outgoing()
    send(snapshot)
    early = snapshot.next_probe()
    snapshot.on_reply(10, 0)
    assert send(snapshot) == [30]
    snapshot.on_reply(10, early)
    assert snapshot.sent == 40
    snapshot.on_reply(10, snapshot.next_probe())
    assert snapshot.sent == 10


@pytest.mark.parametrize("probe", [-1, 10**9])
def test_a_reply_to_an_unknown_probe_proves_no_loss(probe: int) -> None:
    snapshot = outgoing()
    send(snapshot)
    snapshot.on_reply(0, probe)
    assert snapshot.sent == 30


@pytest.mark.parametrize("offset,acknowledged", [(-5, 0), (10**9, SIZE)])
def test_an_impossible_offset_is_corrected(offset: int, acknowledged: int) -> None:
    assert outgoing(offset).acknowledged == acknowledged


def test_after_an_unsent_chunk_it_waits_for_the_next_probe() -> None:
    snapshot = outgoing()
    assert send(snapshot) == [0, 10, 20]
    snapshot.on_unsent(10)
    assert send(snapshot) == []
    snapshot.on_reply(10, snapshot.next_probe())
    assert send(snapshot) == [10, 20, 30]


def test_after_a_reconnect_it_probes_first() -> None:
    snapshot = outgoing()
    send(snapshot)
    snapshot.on_reconnected()
    assert snapshot.probes_now
    assert send(snapshot) == []
    snapshot.on_reply(30, snapshot.next_probe())
    assert send(snapshot) == [30, 40, 50]
