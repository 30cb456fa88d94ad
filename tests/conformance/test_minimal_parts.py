"""Every wrapper accepts a Transport or a Storage that has only the required methods."""

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.node import Member, Metrics
from wraft.node.testing import PartitionedTransport, Partitions
from wraft.transport.common import CombinedTransport, new_key


def only(whole: object, *names: str) -> Any:
    """The result is not hashable either, like a dataclass."""
    return SimpleNamespace(**{name: getattr(whole, name) for name in names})


@pytest.mark.parametrize(
    "wrap",
    [
        lambda transport: transport,
        CombinedTransport,
        lambda transport: PartitionedTransport(transport, Partitions()),
    ],
    ids=["alone", "combined", "partitioned"],
)
async def test_members_replicate_with_minimal_parts(wrap: Callable[[Any], Any]) -> None:
    network, key = MemoryNetwork(), new_key()
    first, second = (
        Member(
            KeyValue(),
            key,
            transport=wrap(only(network.transport(), "max_payload", "start", "send", "stop")),
            storage=only(MemoryStorage(), "load", "append", "checkpoint", "close"),
            metrics=Metrics(),
        )
        for _ in range(2)
    )
    async with first, second:
        await first.init(alone=True)
        await second.node.propose(KeyValue.delete("a"))
        assert second.peer_stats() == {}
