"""The metrics server has a page for Prometheus, and two for probes."""

import asyncio

import pytest

from wraft.core import Node
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.observability.metrics import Metrics
from wraft.core.state_machine.keyvalue import KeyValue, Put
from wraft.node.errors import NodeError
from wraft.node.process.metrics_server import MetricsServer

pytestmark = pytest.mark.real_clock


async def fetch(port: int, request_line: bytes) -> tuple[str, str]:
    """Return the status line and the body."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(request_line + b"\r\nHost: x\r\n\r\n")
    response = (await reader.read()).decode()
    writer.close()
    await writer.wait_closed()
    head, _, body = response.partition("\r\n\r\n")
    assert f"Content-Length: {len(body)}" in head
    return head.partition("\r\n")[0], body


async def test_prometheus_can_read_the_metrics_of_a_node() -> None:
    metrics = Metrics()
    node = Node(
        KeyValue(),
        node_id="a",
        storage=MemoryStorage(),
        transport=MemoryNetwork().transport(),
        bootstrap=True,
        metrics=metrics,
    )
    async with node, MetricsServer(metrics, node, "127.0.0.1", 0) as server:
        await node.propose(Put("k", "v"))
        status, body = await fetch(server.port, b"GET /metrics HTTP/1.1")
        assert status == "HTTP/1.1 200 OK"
        assert 'raft_proposals_total{node="a",outcome="applied"} 1' in body
        for other in (b"GET / HTTP/1.1", b"POST /metrics HTTP/1.1", b""):
            assert (await fetch(server.port, other))[0] == "HTTP/1.1 404 Not Found"

        with pytest.raises(NodeError, match="choose another --metrics-port"):
            await MetricsServer(metrics, node, "127.0.0.1", server.port).__aenter__()


@pytest.mark.parametrize("has_cluster", [True, False])
async def test_a_member_is_healthy_while_it_runs_and_ready_while_it_can_read(
    has_cluster: bool,
) -> None:
    node = Node(
        KeyValue(),
        node_id="a",
        storage=MemoryStorage(),
        transport=MemoryNetwork().transport(),
        bootstrap=has_cluster,
    )
    ok, unavailable = ("HTTP/1.1 200 OK", "ok\n"), "HTTP/1.1 503 Service Unavailable"
    async with MetricsServer(Metrics(), node, "127.0.0.1", 0) as server:
        async with node:
            if has_cluster:
                await node.propose(Put("k", "v"))
            assert await fetch(server.port, b"GET /healthz HTTP/1.1") == ok
            expected = ok if has_cluster else (unavailable, "this member knows no leader\n")
            assert await fetch(server.port, b"GET /readyz?verbose HTTP/1.1") == expected
        for request in (b"GET /healthz HTTP/1.1", b"GET /readyz HTTP/1.1"):
            assert await fetch(server.port, request) == (unavailable, "this node was stopped\n")
