"""The text that Prometheus reads."""

import re

from tests.unit.core.cluster import QUICK
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.node import Node
from wraft.core.observability.metrics import Metrics, prometheus_text
from wraft.core.state_machine.keyvalue import KeyValue, Put

LINE = re.compile(r'raft_[a-z_]+\{node="([^"\\]|\\.)*"(,[a-z]+="[^"]*")?\} -?[0-9.e+-]+')


async def scraped(node_id: str = "a") -> dict[str, str]:
    """Return the values after three commands and one read, by name and labels."""
    metrics = Metrics()
    node = Node(
        KeyValue(),
        node_id=node_id,
        storage=MemoryStorage(),
        transport=MemoryNetwork().transport(),
        config=QUICK,
        bootstrap=True,
        metrics=metrics,
    )
    async with node:
        for value in "xyz":
            await node.propose(Put("k", value))
        await node.read(lambda store: store.items)
        text = prometheus_text(metrics, node.status())
    values = {}
    for line in text.splitlines():
        if line.startswith("#"):
            assert re.fullmatch(r"# (HELP|TYPE) raft_[a-z_]+ .+", line), line
        else:
            assert LINE.fullmatch(line), line
            name, value = line.rsplit(" ", 1)
            assert name not in values
            values[name] = value
    assert text.endswith("\n")
    return values


async def test_the_text_has_the_metrics_and_the_status() -> None:
    values = await scraped()
    assert values['raft_term{node="a"}'] == "2"
    assert values['raft_leader{node="a"}'] == "1"
    assert values['raft_commit_index{node="a"}'] == "5"
    assert values['raft_proposals_total{node="a",outcome="applied"}'] == "3"
    assert values['raft_reads_total{node="a",outcome="read"}'] == "1"
    assert values['raft_roles_total{node="a",role="leader"}'] == "1"
    assert values['raft_proposal_seconds_count{node="a"}'] == "3"
    assert values['raft_halted{node="a"}'] == "0"


async def test_the_buckets_of_a_histogram_are_cumulative() -> None:
    values = await scraped()
    buckets = [int(value) for name, value in values.items() if "write_seconds_bucket" in name]
    assert buckets == sorted(buckets)
    assert str(buckets[-1]) == values['raft_write_seconds_bucket{node="a",le="+Inf"}']
    assert str(buckets[-1]) == values['raft_write_seconds_count{node="a"}']
    assert buckets[-1] >= 3


async def test_the_id_is_escaped() -> None:
    values = await scraped('say "a"\\\n')
    assert values['raft_term{node="say \\"a\\"\\\\\\n"}'] == "2"
