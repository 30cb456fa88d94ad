"""For clients that are not members, such as a short script.

Such a client batches and repeats its commands with ``Proposals``, as a member does. It sends each
``Proposed`` to any member, which passes it to a ``ClientPort`` and returns the ``Answer``.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from wraft.core.blocking import NodeThread
from wraft.core.consensus.effects import Proposed
from wraft.core.driver.proposals import Proposals
from wraft.core.state_machine.sessions import Outcome, SessionCommands, decode_session_commands
from wraft.core.types import Count, FirstNumber, Name, RequestId, generation_of
from wraft.core.wire.messages import EXPIRED, FAILED, NOT_LEADER, Answer

if TYPE_CHECKING:  # A client shall not load the algorithm.
    from wraft.core.driver.driver import Driver
    from wraft.core.driver.remote_clients import RemoteClient
    from wraft.core.state_machine.state_machine import StateMachine

__all__ = [
    "EXPIRED",
    "FAILED",
    "NOT_LEADER",
    "Answer",
    "ClientPort",
    "Count",
    "FirstNumber",
    "Name",
    "NodeThread",
    "Outcome",
    "Proposals",
    "Proposed",
    "RequestId",
    "SessionCommands",
    "decode_session_commands",
]


class ClientPort:
    """Takes the batches of one client, until ``close``. Make it with ``Node.serve_client``."""

    def __init__(
        self, driver: Driver, machine: StateMachine[Any, Any], name: str, client: RemoteClient
    ) -> None:
        self._driver = driver
        self._machine = machine
        self.name = name
        """The name of the client's session."""
        self._client = client
        driver.clients.add(name, client)

    @property
    def proposed_at(self) -> int:
        """What the client passes to ``Proposals.take``. An old value is safe."""
        return self._machine.sessions.command_count

    @property
    def state_version(self) -> int:
        """The version of the state that the cluster uses."""
        return self._machine.version

    @property
    def cluster(self) -> tuple[str, int]:
        """The id of this member's cluster, and its ``Configuration.forced_at``.

        The id is "" while the member is new, or has not received the entry of the latest forcing.
        """
        raft = self._driver.raft
        configuration = raft.configuration
        if configuration.generation != generation_of(raft.term):
            return "", 0
        return configuration.cluster, configuration.forced_at

    def decode_commands(self, batch: SessionCommands) -> list[Any]:
        """Return the commands of a batch exactly as the State would get them.

        :raises UnsupportedVersion: this version does not know a command, or one of its fields
        """
        return self._machine.decode_commands(batch.commands)

    def propose(self, request: RequestId, data: bytes, state_version: int = 0) -> None:
        """Propose a batch that the client's ``Proposals`` returned. See ``Proposed``.

        :raises Stopped: this member has stopped
        """
        self._driver.propose_for(self._client, Proposed(request, data, state_version))

    def close(self) -> None:
        """The client is gone. What it has proposed may still be applied."""
        self._driver.clients.remove(self.name, self._client)
