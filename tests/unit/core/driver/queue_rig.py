"""A durable queue whose log, state and storage are in the test's hands."""

from typing import Any

from msgspec import Struct

from tests.unit.core.rig import alone
from wraft.core import Config, Context
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.health import StateHealth
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.trust import Trust
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.host import QueuedCommand


class Text(Struct, frozen=True):
    """Append `text`."""

    text: str


class Texts(Struct):
    """Lists all texts but "bad"."""

    texts: list[str] = []

    def apply(self, command: Text, context: Context) -> int:
        if command.text == "bad":
            raise ValueError("a bad text")
        self.texts.append(command.text)
        return len(self.texts)


class FailingStorage(dict[int, bytes]):
    """A QueueStorage that can be full."""

    full = False

    def __setitem__(self, number: int, record: bytes) -> None:
        self._check()
        super().__setitem__(number, record)

    def __delitem__(self, number: int) -> None:
        self._check()
        super().__delitem__(number)

    def _check(self) -> None:
        if self.full:
            raise OSError("no space")


class QueueRig:
    """The queue of a member that leads its cluster. `apply` decides what its log contains."""

    def __init__(self, config: Config | None = None, *, max_clients: int = 256) -> None:
        self.config = config or Config()
        self.raft = alone().raft
        self.storage = FailingStorage()
        self.machine = StateMachine(Texts(), max_clients=max_clients)
        self.trust = Trust(self.raft, self.machine, StateHealth())
        self.results: list[Any] = []
        self._starts = 0
        self.restart()

    def restart(self) -> list[Proposed]:
        """Start the next incarnation. Return what it proposes."""
        self._starts += 1
        self.queue = DurableQueue(
            self.storage,
            self.machine,
            self.trust,
            self.config,
            client=f"client {self._starts}",
            first=1000 * self._starts,
        )
        for item in self.queue.commands.values():
            item.done = self.results.append
        return self.queue.take(0.0, self.raft)

    def add(self, *texts: str) -> list[QueuedCommand]:
        """Add commands. They are not proposed."""
        return [self.queue.add(Text(text), self.results.append) for text in texts]

    def propose(self, *texts: str, now: float = 0.0) -> Proposed:
        """Add commands, and return the next batch."""
        self.add(*texts)
        (proposed,) = self.queue.take(now, self.raft)
        return proposed

    def apply(self, proposed: Proposed) -> list[Proposed]:
        """Apply a batch from the log. Return what is proposed next."""
        _, first, outcomes = self.machine.apply(proposed.data)
        self.queue.on_applied(first, outcomes, proposed.data)
        return self.queue.take(0.0, self.raft)

    def expire_sessions(self) -> None:
        """Let another client write, of a cluster that remembers one client only."""
        other = QueueRig()
        for number in range(2):
            other.queue = DurableQueue(
                {}, other.machine, other.trust, self.config, client=f"other {number}", first=1
            )
            self.machine.apply(other.propose("other").data)

    @property
    def texts(self) -> list[str]:
        """What was applied."""
        state = self.machine.state
        assert isinstance(state, Texts)
        return state.texts
