"""No optional method of a State, storage or transport is silently ignored or hidden."""

from pathlib import Path
from typing import Any

import pytest
from msgspec import Struct

from examples.own_storage.file_storage import FileStorage
from tests.keyvalue import KeyValue
from wraft.core import InvalidConfig, Node, Storage, interfaces
from wraft.core.memory import MemoryStorage
from wraft.node import Metrics
from wraft.node._member.network import Network, parts_of
from wraft.node.testing import PartitionedTransport, Partitions


def node_with(storage: Storage, state: Struct | None = None) -> Node[Any]:
    # A snapshot would replace the journal, and so hide a torn record that was left in it.
    return Node(state or KeyValue(), node_id="a", storage=storage, snapshot_on_exit=False)


def capabilities(value: object) -> set[type]:
    protocols = vars(interfaces).values()
    optional = [
        protocol for protocol in protocols if getattr(protocol, "_is_runtime_protocol", False)
    ]
    return {protocol for protocol in optional if isinstance(value, protocol)}


def test_wrappers_have_the_capabilities_of_what_they_wrap() -> None:
    storage = MemoryStorage()
    assert capabilities(Metrics().measure(storage, "a")) == capabilities(storage) != set()
    transport = Network(listen="127.0.0.1:0").make_transport("0123456789abcdef" * 2)
    wrapped = PartitionedTransport(transport, Partitions())
    assert capabilities(transport) != set()
    # The wrapper can also hold a transport to keepers.
    assert capabilities(wrapped) == capabilities(transport) | {interfaces.KeepingTransport}
    assert wrapped.stats() == {}
    assert parts_of(wrapped) == parts_of(transport)


@pytest.fixture
async def torn(tmp_path: Path) -> Path:
    path = tmp_path / "journal"
    async with node_with(FileStorage(path)) as node:
        await node.propose(KeyValue.put("key", "before"))
    path.write_bytes(path.read_bytes() + b"r\0\1")
    return path


async def test_a_measured_storage_keeps_a_write_after_a_torn_record(torn: Path) -> None:
    for previous in ("before", "after"):
        async with node_with(Metrics().measure(FileStorage(torn), "a")) as node:
            assert await node.propose(KeyValue.put("key", "after")) == previous


async def test_a_torn_record_that_cannot_be_dropped_is_an_error(torn: Path) -> None:
    storage = type("Incomplete", (FileStorage,), {"drop_last": None})(torn)
    with pytest.raises(InvalidConfig, match="define drop_last"):
        async with node_with(storage):
            pass


def test_half_of_a_capability_is_an_error() -> None:
    with pytest.raises(InvalidConfig, match="define free_space and can_store_checkpoint"):
        node_with(type("Incomplete", (MemoryStorage,), {"free_space": None})())

    class Incomplete(Struct):
        def state_size(self) -> int:
            return 0

    with pytest.raises(InvalidConfig, match="define state_size and grows_with"):
        node_with(MemoryStorage(), Incomplete())
