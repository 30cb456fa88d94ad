"""The chunks of a state are never mixed with those of another copy."""

import pytest
from msgspec.structs import replace

from tests.unit.core.rig import Rig
from wraft.core import Config
from wraft.core._driver.peers.state_transfer import StateTransfers
from wraft.core._wire.messages import StateChunk, StateRequest


def copies_of(rig: Rig) -> tuple[StateTransfers, list[StateRequest | StateChunk]]:
    """Return the copies of this member, whose clock stands at 0, and the messages they send."""
    sent: list[StateRequest | StateChunk] = []
    copies = StateTransfers(
        rig.raft, rig.machine, rig.trust, lambda _, message: sent.append(message), lambda: 0
    )
    return copies, sent


def with_state() -> Rig:
    rig = Rig(config=Config(snapshot_chunk_bytes=16))
    rig.driver.tick()
    rig.submit("k", "v" * 100)
    return rig


def test_chunks_that_are_repeated_or_belong_to_another_copy_are_ignored() -> None:
    copies, _ = copies_of(Rig())
    results: list[StateChunk | None] = []
    copies.fetch("b", 7, newer_than=0, timeout=100, done=results.append)
    first = StateChunk(7, 5, 4, 0, b"ab")
    last, wrong = replace(first, offset=2, data=b"cd"), replace(first, offset=2, data=b"xx")
    copies.on_message("b", first)
    copies.on_message("b", first)
    copies.on_message("c", wrong)
    copies.on_message("b", replace(wrong, request=8))
    copies.on_message("b", replace(wrong, index=6))
    copies.on_message("b", last)
    assert results == [replace(first, data=b"abcd")]


def test_only_a_request_that_is_overdue_is_repeated() -> None:
    rig = Rig()
    copies, sent = copies_of(rig)
    results: list[StateChunk | None] = []
    interval = rig.raft.config.retry_interval
    copies.fetch("b", 7, newer_than=0, timeout=100, done=results.append)
    copies.fetch("c", 8, newer_than=0, timeout=interval / 2, done=results.append)
    copies.due(0)
    copies.due(interval / 2)
    assert (results, [message.request for message in sent]) == ([None], [7, 8])
    copies.due(interval)
    assert [message.request for message in sent] == [7, 8, 7]


def test_a_copy_is_not_resumed_after_its_peer_has_disconnected() -> None:
    copies, sent = copies_of(with_state())
    copies.on_message("b", StateRequest(7, 0, 0))
    copies.on_message("b", StateRequest(7, 0, 16))
    copies.peers_changed(set())
    copies.on_message("b", StateRequest(7, 0, 32))
    assert [chunk.offset for chunk in sent] == [0, 16]


def test_a_member_whose_snapshot_fails_answers_that_it_has_no_state(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    rig = with_state()
    copies, sent = copies_of(rig)
    monkeypatch.setattr(type(rig.machine), "snapshot", lambda _: 1 / 0)
    copies.on_message("b", StateRequest(7, 0, 0))
    assert sent == [StateChunk(7, 0, 0, 0, b"")]
    assert "cannot copy its state for a peer" in caplog.text
