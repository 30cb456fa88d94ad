"""What a simulated member needs from its cluster, and the parts of the driver that report to it."""

from collections.abc import Sequence
from typing import Protocol

from wraft.core.consensus.effects import Input, Output, Proposed
from wraft.core.consensus.raft import Raft
from wraft.core.driver.driver import Driver
from wraft.core.driver.proposals import Proposals
from wraft.core.types import NodeId
from wraft.testing.simulation.members.ledger import Append


class Environment(Protocol):
    """The cluster of a simulated member, as the member sees it."""

    def send(self, sender: NodeId, to: NodeId, payload: bytes) -> bool:
        """See ``Transport.send``."""
        ...

    def stepped(self, raft: Raft, inputs: Sequence[Input], output: Output) -> None:
        """A member has taken a step. Nothing in ``output`` has been carried out yet."""
        ...

    def pumped(self, name: NodeId) -> None:
        """A member has handled all its inputs. Its deadline may have changed."""
        ...

    def applied(self, name: NodeId, command: Append, position: int) -> None:
        """A member has applied a command."""
        ...

    def record(self, event: str, *details: object) -> None:
        """Count an event, and write it to the trace."""
        ...


class ObservedRaft(Raft):
    """Reports every step."""

    environment: Environment

    def step(self, now: float, inputs: Sequence[Input]) -> Output:
        output = super().step(now, inputs)
        self.environment.stepped(self, inputs, output)
        return output


class ObservedProposals(Proposals):
    """Reports every proposal that is repeated."""

    environment: Environment

    def retry_all(self, now: float) -> list[Proposed]:
        return self._report(super().retry_all(now))

    def due(self, now: float) -> list[Proposed]:
        return self._report(super().due(now))

    def _report(self, repeated: list[Proposed]) -> list[Proposed]:
        for proposed in repeated:
            self.environment.record("proposed again", self.client, proposed.request)
        return repeated


class PausableDriver(Driver):
    """Collects its inputs while it is paused, and then handles them in one step."""

    paused = False
    _ticked = False

    def resume(self) -> None:
        """Handle the collected inputs."""
        self.paused = False
        self._pump(tick=self._ticked)

    def _pump(self, *, tick: bool = False) -> None:
        if self.paused:
            self._ticked = self._ticked or tick
        else:
            self._ticked = False
            super()._pump(tick=tick)
