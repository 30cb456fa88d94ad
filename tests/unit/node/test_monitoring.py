"""A member has metrics for Prometheus, and two pages for probes."""

import asyncio

import pytest
from prometheus_client import CollectorRegistry

from tests.keyvalue import KeyValue
from tests.unit.core.careless import Careless
from wraft.coordination import Cluster, Coordination
from wraft.core import Config, Node
from wraft.core.interfaces import BoundedStorage
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.node import Member, Metrics, NodeError
from wraft.testing.conformance._waiting import until

pytestmark = pytest.mark.real_clock

KEY = "0123456789abcdef0123456789abcdef"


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


def registered(metrics: Metrics) -> CollectorRegistry:
    registry = CollectorRegistry(auto_describe=True)
    registry.register(metrics)
    return registry


async def test_prometheus_can_read_the_metrics_of_a_member() -> None:
    metrics, transport = Metrics(), MemoryNetwork().transport()
    member = Member(KeyValue(), KEY, node_id="a", transport=transport, metrics=metrics)
    async with member, metrics.serve(member.node, "127.0.0.1", 0) as port:
        node = member.node
        await member.init(alone=True)
        for value in "xyz":
            await node.propose(KeyValue.put("k", value))
        committed = node.status().commit_index  # A mark may follow during the request.
        status, body = await fetch(port, b"GET /metrics HTTP/1.1")
        assert status == "HTTP/1.1 200 OK"
        values = dict(line.rsplit(" ", 1) for line in body.splitlines() if line[0] != "#")
        assert float(values['raft_term{node="a"}']) == node.status().term
        assert committed <= float(values['raft_commit_index{node="a"}']) <= committed + 1
        assert values['raft_leader{node="a"}'] == "1.0"
        assert values['raft_halted{node="a"}'] == "0.0"
        assert f'raft_cluster_info{{cluster_id="{node.status().cluster}",node="a"}}' in values
        assert values['raft_roles_total{node="a",role="leader"}'] == "1.0"
        assert float(values['raft_write_seconds_count{node="a"}']) >= 3
        for other in (b"GET / HTTP/1.1", b"POST /metrics HTTP/1.1", b""):
            assert (await fetch(port, other))[0] == "HTTP/1.1 404 Not Found"

        with pytest.raises(NodeError, match="choose another --metrics-address"):
            await metrics.serve(node, "127.0.0.1", port).__aenter__()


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
    async with Metrics().serve(node, "127.0.0.1", 0) as port:
        async with node:
            if has_cluster:
                await node.propose(KeyValue.put("k", "v"))
            assert await fetch(port, b"GET /healthz HTTP/1.1") == ok
            expected = ok if has_cluster else (unavailable, "this member has no leader\n")
            assert await fetch(port, b"GET /readyz?verbose HTTP/1.1") == expected
        for request in (b"GET /healthz HTTP/1.1", b"GET /readyz HTTP/1.1"):
            assert await fetch(port, request) == (unavailable, "this node was stopped\n")


async def test_the_metrics_warn_of_the_quota() -> None:
    metrics, transport = Metrics(), MemoryNetwork().transport()
    registry, config = registered(metrics), Config(quota_bytes=10_000)
    async with Member(
        Coordination(), KEY, node_id="a", transport=transport, config=config, metrics=metrics
    ) as member:
        await member.init(alone=True)
        await until(lambda: member.node.status().quota.quota_bytes == 10_000, "the quota", 60)
        await Cluster(member.node).put("a", "x" * 8100)
        for name, value in {"quota_alarm": 1, "quota_exceeded": 0, "state_bytes": 8135}.items():
            assert registry.get_sample_value(f"raft_{name}", {"node": "a"}) == value


@pytest.mark.slow
async def test_the_metrics_show_a_snapshot_that_fails() -> None:
    state, metrics, transport = Careless(), Metrics(), MemoryNetwork().transport()
    registry = registered(metrics)

    def failed() -> float | None:
        return registry.get_sample_value("raft_compaction_failed", {"node": "a"})

    async with Member(state, KEY, node_id="a", transport=transport, metrics=metrics) as member:
        await member.init(alone=True)
        assert failed() == 0
        await member.node.propose(Careless.slip("None"))
        await until(lambda: failed() == 1, "the failed snapshot", 60)


async def test_only_successful_writes_are_measured() -> None:
    metrics, answers = Metrics(), list[object]()
    storage = metrics.measure(MemoryStorage(quota=10), "a")
    assert isinstance(storage, BoundedStorage)
    assert storage.free_space() == 10
    await storage.load()
    storage.append(b"record", answers.append)
    storage.append(b"too much", answers.append)
    assert answers[0] is None
    assert isinstance(answers[1], OSError)
    registry = registered(metrics)
    assert registry.get_sample_value("raft_write_seconds_count", {"node": "a"}) == 1
    assert registry.get_sample_value("raft_written_bytes_total", {"node": "a"}) == 6
