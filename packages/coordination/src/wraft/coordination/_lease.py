"""A program's side of one claim: waiting for it, renewing it and ending it.

The program measures the lease from before it requests a renewal, and the leader from afterwards.
The program is therefore the first to know that it may have expired, even when disconnected.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Coroutine
from contextlib import suppress
from secrets import token_hex
from typing import TYPE_CHECKING, Any, Final, TypeAlias, TypeVar

from wraft.coordination._state import Coordination, Progress
from wraft.core import Call, NoLeader, RaftError, Stopped
from wraft.core.errors import StateFailed
from wraft.node import Client, PermissionDenied

if TYPE_CHECKING:  # Clients should not have to import the Raft implementation.
    from wraft.core import Node

T = TypeVar("T")
Connection: TypeAlias = "Client[Coordination] | Node[Coordination]"

_RENEWALS_PER_TTL: Final = 3
_RETRIES_PER_TTL: Final = 10
_MAX_INTERVAL: Final = 5.0
"""The longest renewal interval, so that a holder soon notices a revoked token or a restore."""

_background_tasks: Final[set[asyncio.Task[Any]]] = set()
"""The event loop refers to tasks only weakly."""


class Lease:
    """The lease of a new claim. Its time starts now, so create it before proposing the claim."""

    def __init__(self, connection: Connection, ttl: float) -> None:
        self.claim_id = token_hex(12)
        self.was_renewed = False
        self.why_lost = "the lease has ended"
        self._connection = connection
        self._ttl = ttl
        self._clock = asyncio.get_running_loop().time
        self._renewed_at = self._clock()
        self._is_lost = False
        self._process = os.getpid()
        self._renewing: asyncio.Task[None] | None = None

    @property
    def seconds_left(self) -> float:
        """How long the lease is certain to last. A forked child does not inherit it."""
        if self._is_lost or self._process != os.getpid():
            return 0.0
        return max(0.0, self._renewed_at + self._ttl - self._clock())

    @property
    def is_alive(self) -> bool:
        return self.seconds_left > 0

    def keep_alive(self, on_lost: Callable[[], None]) -> None:
        """Renew the lease in the background until the claim ends. Call `on_lost` if that fails."""

        async def renew() -> None:
            try:
                await self._renew_until_gone()
            except TimeoutError:
                self.why_lost = "the lease was not renewed in time"
            except Exception as error:  # noqa: BLE001 - whatever it is, the holder must be told
                self.why_lost = f"the lease could not be renewed ({error})"
            self._is_lost = True
            on_lost()

        self._renewing = _in_background(renew())

    async def _renew_until_gone(self) -> None:
        interval = min(self._ttl / _RENEWALS_PER_TTL, _MAX_INTERVAL)
        while True:
            async with asyncio.timeout(self.seconds_left):
                # A slow renewal must not shorten the time that is left for the next one.
                await asyncio.sleep(self._renewed_at + interval - self._clock())
                started = self._clock()
                try:
                    if not await self._connection.propose(Coordination.renew(self.claim_id)):
                        return
                except RaftError as error:
                    if _is_permanent(error):
                        raise
                    await asyncio.sleep(self._ttl / _RETRIES_PER_TTL)
                else:
                    self._renewed_at = started
                    self.was_renewed = True

    async def wait_for_turn(self) -> Progress:
        """Wait until the claim is granted or gone, however long the cluster has no leader."""
        while True:
            with suppress(NoLeader):
                if not isinstance(self._connection, Client):
                    return await _wait_at_member(self._connection, self.claim_id)
                async for progress in self._connection.watch(Coordination.progress(self.claim_id)):
                    if progress != "waiting":
                        return progress

    def abandon(self, *, was_used: bool = True) -> None:
        """Release the claim in the background, in case it exists or is still in flight."""
        if self._process == os.getpid():
            self._end_with(self._confirm(Coordination.release(self.claim_id, was_used=was_used)))

    async def release(self) -> bool | None:
        """Release the claim, even if this call is cancelled. See `_confirm` for the result."""
        releasing = self._confirm(Coordination.release(self.claim_id))
        return await asyncio.shield(self._end_with(releasing))

    async def finish(self) -> bool | None:
        """Like `release`, but remove the claim's item instead of returning it to its queue."""

        async def finish() -> bool | None:
            is_confirmed = await self._confirm(Coordination.finish(self.claim_id))
            self.abandon()
            return is_confirmed

        return await asyncio.shield(self._end_with(finish()))

    def _end_with(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        if self._renewing is not None:
            self._renewing.cancel()
        return _in_background(work)

    async def _confirm(self, command: Call[Coordination, bool]) -> bool | None:
        """Propose a command that ends the claim, retrying for as long as the lease lasts.

        Return True on success, False if the cluster had ended the claim early, and None if neither
        is certain.
        """
        may_be_applied = False
        while True:
            try:
                existed = await self._connection.propose(command)
            except RaftError as error:
                if _is_permanent(error) or not self.is_alive:
                    return None
                may_be_applied = may_be_applied or not isinstance(error, NoLeader)
                await asyncio.sleep(self._ttl / _RETRIES_PER_TTL)
                continue
            if existed:
                return True
            # An earlier attempt, or an expiry in the meantime, would also explain its absence.
            return None if may_be_applied or not self.is_alive else False


async def _wait_at_member(node: Node[Coordination], claim_id: str) -> Progress:
    """The equivalent of `Client.watch` for a member in this program."""
    await node.admin.confirm_leader()  # Until it has caught up, the claim would seem to be gone.
    changed = asyncio.Event()

    def on_state() -> None:
        if node.state.progress(claim_id) != "waiting":
            changed.set()

    subscriptions = node.observe_state(on_state), node.observe_status(lambda _: changed.set())
    try:
        while (progress := node.state.progress(claim_id)) == "waiting":
            status = node.status()
            if status.error is not None:
                raise Stopped(f"this member has stopped: {status.error}")
            if status.state.error is not None:
                raise StateFailed(status.state.error)
            await changed.wait()
            changed.clear()
        return progress
    finally:
        for unsubscribe in subscriptions:
            unsubscribe()


def _is_permanent(error: RaftError) -> bool:
    return isinstance(error, Stopped | PermissionDenied)


def _in_background[T](work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    task = asyncio.create_task(work)
    _background_tasks.add(task)
    task.add_done_callback(_background_tasks.discard)
    return task
