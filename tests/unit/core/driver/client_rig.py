"""A client that is not a member, without a network in between."""

from collections.abc import Sequence

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig
from wraft.core import Config
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.effects import Proposed
from wraft.core._driver import inbound
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._types import RequestId
from wraft.core._wire.messages import Answer


class Client:
    """Has its own `Proposals`, and uses the member of a `Rig`."""

    def __init__(self, name: str, rig: Rig, *, first: int = 100) -> None:
        self.name = name
        self.proposals = Proposals(Config(), name, first=first)
        self.results: list[object] = []
        self.refusals: list[Answer] = []
        self.again: Proposed | None = None
        """What to propose again."""
        self.connect(rig)

    def connect(self, rig: Rig) -> None:
        """Connect to a member."""
        self.rig = rig
        rig.driver.requests.clients.add(self.name, self)

    def leave(self) -> None:
        """Disconnect, as the member sees it."""
        self.rig.driver.requests.clients.remove(self.name, self)

    def put(self, *keys: str) -> Proposed:
        """Propose to set these keys to "v", by default "k", and return the batch."""
        rig = self.rig
        for key in keys or ("k",):
            data = rig.machine.codec.encode_command(KeyValue.put(key, "v"))
            self.proposals.add(data, rig.now, 5.0, self.results.append)
        batch = self.proposals.take(rig.now, rig.machine.sessions.command_count)
        inbound.propose_for(rig.driver, self, batch)
        return batch

    def on_answers(self, answers: Sequence[Answer]) -> None:
        self.refusals.extend(answers)
        self.proposals.on_answers(answers)

    def on_applied(
        self, first: RequestId, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> None:
        self.again = self.proposals.on_applied(first, outcomes, attempt, proposed_at)

    def on_release(self, number: int) -> None:
        self.proposals.on_release(number)

    def on_snapshot_installed(self) -> None:
        self.proposals.on_snapshot_installed()
