"""Batches a client's commands and sends them to the member that it is connected to."""

import asyncio
import secrets
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final, TypeVar

from wraft.core import Config, RaftError
from wraft.core.unstable import Converter, Outcome, Proposals, Proposed, resolve
from wraft.node._service.messages import Answers, Applied, LeaderChanged, Propose, Welcome, encode
from wraft.node._service.rights import session_name

T = TypeVar("T")

_CONFIG: Final = Config()
"""The members' limits, assuming that they use the defaults."""


class Batches:
    """Drives a client's `Proposals` with the event loop's clock and timers.

    Batching, retries and exactly-once application work as they do for a member's own commands.

    :param send: sends a message to the member, if one is connected
    """

    def __init__(self, send: Callable[[bytes], None], converter: Converter) -> None:
        self.client = secrets.token_hex(8)
        """See `Hello.client`."""
        self._send = send
        self._loop = asyncio.get_running_loop()
        self._proposals = Proposals(
            _CONFIG, self.client, first=secrets.randbits(47), converter=converter
        )
        self._proposed_at = 0
        self._has_leader = False
        """Whether the client is connected to a member that knows the leader."""
        self._drained: asyncio.Future[None] | None = None
        """While it is set, new batches wait. It is done when none is in flight."""
        self._flush_handle: asyncio.Handle | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at = inf
        self.answers = 0
        """Counts the batches that were applied."""

    @property
    def is_waiting(self) -> bool:
        """Whether a proposal is pending."""
        return len(self._proposals) > 0

    async def propose(
        self,
        command: bytes,
        timeout: float,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> Outcome:
        """Propose an encoded command and return its outcome. Fails like `Node.propose`."""
        answered: asyncio.Future[Outcome | RaftError] = self._loop.create_future()
        request = self._proposals.add(
            command, self._loop.time(), timeout, partial(resolve, answered)
        )
        return await self._wait(answered, request)

    async def propose_many(
        self,
        commands: list[bytes],
        timeout: float,  # noqa: ASYNC109 - as above
    ) -> list[Outcome]:
        """Propose encoded commands as one batch. Fails like `Node.propose_many`."""
        answered: asyncio.Future[list[Outcome] | RaftError] = self._loop.create_future()
        requests = self._proposals.add_many(
            commands, self._loop.time(), timeout, partial(resolve, answered)
        )
        return await self._wait(answered, *requests)

    async def _wait(self, answered: asyncio.Future[T | RaftError], *requests: int) -> T:
        self._flush_soon()
        self._set_timer()
        try:
            outcome = await answered
        except asyncio.CancelledError:
            self._proposals.forget(*requests)
            raise
        if isinstance(outcome, RaftError):
            raise outcome
        return outcome

    # --- messages from the member -----------------------------------------------------------------

    def on_welcome(self, welcome: Welcome) -> None:
        """A member is connected."""
        self._proposals.client = session_name(welcome.caller, self.client)
        # Results may have been missed while disconnected, as with a snapshot.
        self._proposals.on_snapshot_installed()
        self._proposed_at = max(self._proposed_at, welcome.proposed_at)
        self.on_release(welcome.release)

    def on_release(self, number: int) -> None:
        """Send the commands that were waiting for this release."""
        self._proposals.on_release(number)
        self._flush_soon()

    def on_leader(self, change: LeaderChanged) -> None:
        """Resend the batches in flight, which the new leader may not have received."""
        self._has_leader = change.leader is not None
        if self._has_leader:
            self._proposals.leader = change.leader
            self._propose(self._proposals.retry_all(self._loop.time()))
            self._flush()

    def on_lost(self) -> None:
        """No member is connected."""
        self._has_leader = False

    def on_applied(self, applied: Applied) -> None:
        """Deliver the results of an applied batch."""
        self.answers += 1
        self._proposals.window = applied.window
        self._proposed_at = max(self._proposed_at, applied.proposed_at)
        again = self._proposals.on_applied(
            applied.request, applied.outcomes, applied.attempt, self._proposed_at
        )
        if again is not None:
            self._propose([again])
        self._flush_soon()

    def on_answers(self, message: Answers) -> None:
        """The leader has answered."""
        self._proposals.on_answers(message.answers)
        self._flush_soon()

    def on_snapshot_installed(self) -> None:
        """The member may have missed results."""
        self._proposals.on_snapshot_installed()

    # --- sending ----------------------------------------------------------------------------------

    def _flush_soon(self) -> None:
        """Send everything proposed in this iteration of the event loop as one batch."""
        if self._flush_handle is None:
            self._flush_handle = self._loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._flush_handle = None
        if self._drained is not None:
            if len(self._proposals) <= len(self._proposals.waiting):
                resolve(self._drained, None)
            return
        while self._has_leader and self._proposals.is_ready():
            self._propose([self._proposals.take(self._loop.time(), self._proposed_at)])
            self._set_timer()

    def _propose(self, batches: list[Proposed]) -> None:
        for batch in batches:
            if self._has_leader:
                self._send(encode(Propose(batch.request, batch.data)))
            else:
                self._proposals.on_unsent(batch)

    def _set_timer(self) -> None:
        deadline = self._proposals.deadline
        if deadline < self._timer_at:
            self._cancel_timer()
            self._timer_at = deadline
            self._timer = self._loop.call_at(deadline, self._on_timer)

    def _on_timer(self) -> None:
        self._timer_at = inf
        self._propose(self._proposals.due(self._loop.time()))
        self._set_timer()

    async def drain(self) -> None:
        """Wait until no batch is in flight. Meanwhile, new ones are held back."""
        self._drained = self._loop.create_future()
        self._flush_soon()
        try:
            await self._drained
        finally:
            self._drained = None
            self._flush_soon()

    async def wait_until_idle(self) -> None:
        """Wait until everything that was proposed has an outcome, or no member is connected."""
        await asyncio.sleep(0)  # Tasks that were just created may propose something.
        while self._has_leader and self.is_waiting:  # noqa: ASYNC110 - rare and short
            await asyncio.sleep(0.005)

    def fail_all(self, error: Callable[[], RaftError]) -> None:
        self._proposals.fail_all(error)
        self._cancel_timer()

    def _cancel_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
