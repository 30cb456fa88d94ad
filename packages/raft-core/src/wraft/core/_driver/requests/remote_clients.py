"""Routes the batches and outcomes of clients that are not members.

Such a client has its own `Proposals` in its own process. It numbers its commands and retries
unanswered batches, at this member or another, so this member keeps no queue for it. As always,
`_state_machine.sessions` applies each command only once.
"""

from collections.abc import Iterable, Sequence
from typing import Protocol

from msgspec import Struct

from wraft.core._commands import Outcome
from wraft.core._consensus.effects import Proposed
from wraft.core._types import RequestId
from wraft.core._wire.messages import APPLIED, FAILED, Answer


class RemoteClient(Protocol):
    """Receives a client's messages, and must either deliver them or close its connection.

    The methods mirror those of `Proposals`, and must not raise.
    """

    def on_answers(self, answers: Sequence[Answer]) -> None:
        """The leader reports that a batch was applied or rejected."""

    def on_applied(
        self, first: RequestId, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> None:
        """This member has applied a batch. `outcomes` is empty if the leader has sent them."""

    def on_snapshot_installed(self) -> None:
        """A snapshot replaced entries that this member did not apply."""

    def on_release(self, number: int) -> None:
        """The cluster has switched to this release."""


class _Batch(Struct, eq=False):
    """A batch in flight."""

    client: RemoteClient
    answered: int = 0
    """How many of its commands the leader has answered."""


class RemoteClients:
    """The clients that are connected to this member."""

    def __init__(self) -> None:
        self.connected: dict[str, RemoteClient] = {}
        """Keyed by name."""
        self.are_answers_final = False
        """Whether `on_applied` may never follow the leader's answer (`Trust.leaves_to_leader`)."""
        self._batches: dict[RequestId, _Batch] = {}
        """Keyed by first request. Clients start at a random number, so the keys are unique."""
        self._release = 1

    @property
    def is_busy(self) -> bool:
        """Whether several batches are in flight, so that more are likely to arrive together."""
        return len(self._batches) > 1

    def add(self, name: str, client: RemoteClient) -> None:
        """Add a client. If it is already connected, its old connection gets no more messages."""
        if (old := self.connected.get(name)) is not None:
            # Answers that the old connection has lost must not count as received.
            self.remove(name, old)
        self.connected[name] = client

    def remove(self, name: str, client: RemoteClient) -> None:
        """Remove a client, unless it has connected again."""
        if self.connected.get(name) is client:
            del self.connected[name]
        self._batches = {
            first: batch for first, batch in self._batches.items() if batch.client is not client
        }

    def on_proposed(self, client: RemoteClient, batch: Proposed) -> None:
        self._batches[batch.request] = _Batch(client)

    def on_answers(self, answers: Iterable[Answer]) -> None:
        """Forward the leader's answers, which arrive just before this member applies the commands.

        The answers for one batch are consecutive.
        """
        groups: list[tuple[_Batch, list[Answer]]] = []
        following = -1
        for answer in answers:
            if answer.request == following:
                groups[-1][1].append(answer)
            elif (batch := self._batches.get(answer.request)) is not None:
                groups.append((batch, [answer]))
            else:
                continue
            following = answer.request + 1
        for batch, group in groups:
            if group[0].status in (APPLIED, FAILED) and not self.are_answers_final:
                batch.answered = len(group)
            else:
                # It is gone if the client has left because of an earlier answer.
                self._batches.pop(group[0].request, None)
            batch.client.on_answers(group)

    def on_applied(
        self,
        name: str,
        first: RequestId,
        outcomes: Sequence[Outcome],
        attempt: bytes,
        proposed_at: int,
    ) -> None:
        batch = self._batches.pop(first, None)
        if batch is not None and batch.answered == len(outcomes):
            outcomes = ()
        self.connected[name].on_applied(first, outcomes, attempt, proposed_at)

    def on_snapshot_installed(self) -> None:
        """A snapshot replaced entries that this member did not apply."""
        self._batches.clear()  # Some are in the snapshot, and clients retry the others.
        for client in tuple(self.connected.values()):
            client.on_snapshot_installed()

    def on_release(self, number: int) -> None:
        """Tell the clients the number of the active release, if it has changed."""
        if number != self._release:
            self._release = number
            for client in tuple(self.connected.values()):
                client.on_release(number)
