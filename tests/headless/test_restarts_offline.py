"""A member that starts often without meeting anybody is still itself."""

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import QUICK, A, B, C, Member, items
from tests.waiting import eventually
from wraft.core import Node
from wraft.core._journal.startup import MAX_NONCES
from wraft.core.memory import MemoryStorage
from wraft.transport.tcp import TcpTransport

KEY = "0123456789abcdef" * 2


async def test_two_of_three_voters_continue_after_one_was_opened_often_without_a_network() -> None:
    storages = {name: MemoryStorage() for name in (A, B, C)}

    def member(name: str, transport: TcpTransport) -> Member:
        return Node(
            KeyValue(),
            node_id=name,
            storage=storages[name],
            transport=transport,
            config=QUICK,
            bootstrap=name == A,
        )

    listening = TcpTransport(KEY, listen="127.0.0.1:0")

    def joining() -> TcpTransport:
        return TcpTransport(KEY, listen="127.0.0.1:0", join=f"127.0.0.1:{listening.port}")

    async with member(A, listening) as a:
        async with member(B, joining()) as b, member(C, joining()):
            await eventually(
                lambda: len(b.status().voters) == 3 and not b.status().configuration.outgoing
            )
        for _ in range(MAX_NONCES - 1):
            async with member(B, TcpTransport(KEY, listen=None)):
                pass
        async with member(B, joining()) as b:
            await eventually(lambda: b.status().leader is not None)
            await b.propose(KeyValue.put("colour", "red"))
            await eventually(lambda: items(a) == {"colour": "red"})
