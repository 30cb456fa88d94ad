"""Support for clients that are not members, such as short-lived scripts.

Such a client batches and retries its commands with ``Proposals``, as a member does. It sends each
``Proposed`` to any member, which passes it to a ``ClientPort`` and returns the ``Answer``.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Coroutine
from concurrent.futures import CancelledError
from contextlib import suppress
from threading import get_ident
from typing import TYPE_CHECKING, Any, Final, TypeVar

from wraft.core._consensus.effects import Proposed
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._types import RequestId, generation_of
from wraft.core._wire.messages import Header
from wraft.core.errors import OutcomeUnknown, Stopped

if TYPE_CHECKING:  # A client should not load the algorithm.
    from wraft.core._driver.driver import Driver
    from wraft.core._driver.remote_clients import RemoteClient
    from wraft.core._state_machine.state_machine import StateMachine


T = TypeVar("T")

_LOOP_ENDED: Final = "the event loop of this node has ended"
_SECONDS_BETWEEN_CHECKS: Final = 1.0
"""How often a blocked call checks that the node's event loop is still running."""


class NodeThread:
    """The thread that runs a node or a client. Create it in a coroutine on that thread."""

    __slots__ = ("_process", "ident", "loop")

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.ident = get_ident()
        self._process = os.getpid()

    def run(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await ``start()`` in this thread, and return its result.

        :raises RuntimeError, Stopped, OutcomeUnknown: see ``BlockingNode``
        """
        if os.getpid() != self._process:
            raise Stopped("the node runs in the process that this one was forked from")
        if not self.loop.is_running():
            raise Stopped(_LOOP_ENDED)
        if get_ident() == self.ident:
            raise RuntimeError(
                "this thread runs the node: use the node itself, and await its calls"
            )

        async def call() -> T:
            return await start()

        coroutine = call()
        try:
            future = asyncio.run_coroutine_threadsafe(coroutine, self.loop)
        except RuntimeError:
            coroutine.close()
            raise Stopped(_LOOP_ENDED) from None
        while not future.done() and self.loop.is_running():
            with suppress(TimeoutError, CancelledError):
                future.exception(_SECONDS_BETWEEN_CHECKS)
        if not future.done() or future.cancelled():
            raise OutcomeUnknown(_LOOP_ENDED)
        return future.result()


class ClientPort:
    """Accepts one client's batches until ``close``. Created by ``Node.serve_client``."""

    def __init__(
        self, driver: Driver, machine: StateMachine, name: str, client: RemoteClient
    ) -> None:
        self._driver = driver
        self._machine = machine
        self.name = name
        """The name of the client's session."""
        self._client = client
        driver.clients.add(name, client)

    @property
    def proposed_at(self) -> int:
        """The value for the client to pass to ``Proposals.take``. A stale value is safe."""
        return self._machine.sessions.command_count

    @property
    def state_version(self) -> int:
        """The version of the state that the cluster uses."""
        return self._machine.version

    @property
    def cluster(self) -> tuple[str, int]:
        """The id of this member's cluster, and its ``Configuration.forced_at``.

        The id is "" until the member has joined and received the latest forced recovery's entry.
        """
        raft = self._driver.raft
        configuration = raft.configuration
        if configuration.generation != generation_of(raft.term):
            return "", 0
        header = Header(configuration.cluster, survivor=configuration.survivor)
        return header.cluster_id, configuration.forced_at

    def decode_commands(self, batch: SessionCommands) -> list[Any]:
        """Return the commands of a batch exactly as the State would receive them.

        :raises UnsupportedVersion: this version does not know a command, or one of its fields
        """
        return self._machine.decode_commands(batch.commands)

    def propose(self, request: RequestId, data: bytes, state_version: int = 0) -> None:
        """Propose a batch that the client's ``Proposals`` returned. See ``Proposed``.

        :raises Stopped: this member has stopped
        :raises StateFailed: this member's replay differed
        """
        self._driver.propose_for(self._client, Proposed(request, data, state_version))

    def close(self) -> None:
        """Unregister the client. Commands that it has proposed may still be applied."""
        self._driver.clients.remove(self.name, self._client)
