"""The example of a headless WebRTC cluster. tests/dist runs it in a fresh environment."""

from __future__ import annotations

import pytest

from examples.aiortc_cluster import test_failover
from wraft.node.testing import MakeCluster
from wraft.transport.webrtc._native.connection import NativeConnection


async def test_the_example_passes_and_its_writes_arrive_through_aiortc(
    raft_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    received = bytearray()
    deliver = NativeConnection._on_message

    def record(connection: NativeConnection, frame: bytes) -> None:
        received.extend(frame)
        deliver(connection, frame)

    monkeypatch.setattr(NativeConnection, "_on_message", record)
    await test_failover.test_data_survives_a_crash_of_the_leader(raft_cluster)
    assert b"Ada Lovelace" in received
    assert b"Grace Hopper" in received
