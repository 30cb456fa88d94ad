"""A node whose transport connects only to the peers that it needs."""

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import node_with
from wraft.core import NodeId
from wraft.core.memory import MemoryNetwork


class Selective:
    """A `SelectiveTransport` that only records the calls."""

    def __init__(self, network: MemoryNetwork) -> None:
        self._transport = network.transport()
        self.max_payload = self._transport.max_payload
        self.send = self._transport.send
        self.stop = self._transport.stop
        self.calls: list[object] = []

    async def start(self, *arguments: object) -> None:
        self.calls.append("start")
        await self._transport.start(*arguments)  # type: ignore[arg-type]

    def choose_peers(self, needed: frozenset[NodeId] | None, *, accept_others: bool) -> None:
        self.calls.append((needed, accept_others))


async def test_the_transport_knows_the_needed_peers_before_it_connects() -> None:
    for bootstrap, needed in ((False, frozenset[str]()), (True, None)):
        transport = Selective(MemoryNetwork())
        node = node_with(KeyValue(), transport=transport, bootstrap=bootstrap)
        async with node:
            assert transport.calls == [(needed, True), "start"]
