"""A node serves a client that is not a member."""

from collections.abc import Sequence

from tests.unit.core.cluster import items, member
from wraft.core.config import Config
from wraft.core.driver.proposals import Proposals
from wraft.core.state_machine.keyvalue import KeyValue, Put
from wraft.core.state_machine.sessions import Outcome
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.wire.messages import APPLIED, Answer


class Client:
    """Records the outcomes of its batches."""

    def __init__(self) -> None:
        self.outcomes: list[Outcome] = []

    def on_answers(self, answers: Sequence[Answer]) -> None:
        raise AssertionError(answers)

    def on_applied(
        self, first: int, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> None:
        self.outcomes += outcomes

    def on_snapshot_installed(self) -> None:
        raise AssertionError


async def test_a_client_proposes_through_the_node_until_it_is_closed() -> None:
    client = Client()
    proposals = Proposals.for_member(Config(), "client", first=1)
    encode = StateMachine(KeyValue()).encode_command
    async with member(bootstrap=True) as node:
        port = node.serve_client("client", client)
        assert (port.proposed_at, port.state_version) == (0, 0)
        for key in ("k", "l"):
            proposals.add(encode(Put(key, "v")), 0, 1, lambda _: None)
            batch = proposals.take(0, port.proposed_at)
            port.propose(batch.request, batch.data)
            port.close()
        assert items(node) == {"k": "v", "l": "v"}
        assert client.outcomes == [Outcome(APPLIED, b"\xc0")]
        assert port.proposed_at == 2
