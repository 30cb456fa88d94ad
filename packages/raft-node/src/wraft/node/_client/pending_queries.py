"""The reads and watches of a client that have no answer yet."""

from __future__ import annotations

import asyncio
from collections.abc import (
    Callable,
)
from dataclasses import dataclass, field
from itertools import count
from typing import Final

from msgspec.structs import replace

from wraft.core import RaftError, errors
from wraft.core.unstable import (
    command_failure,
)
from wraft.node._errors import PermissionDenied, UnknownQuery
from wraft.node._service.messages import (
    PAGE_BYTES,
    Answered,
    Ask,
    ErrorResponse,
    Forget,
    NextPage,
    Page,
    encode,
)

_ERRORS: Final[dict[str, Callable[[str], Exception]]] = {
    "NoLeader": errors.NoLeader,
    "Overloaded": errors.Overloaded,
    "PermissionDenied": PermissionDenied,
    "QueryFailed": errors.QueryFailed,
    "UnknownQuery": UnknownQuery,
    "TooLarge": errors.TooLarge,
    "InvalidConfig": errors.InvalidConfig,
    "ValueError": errors.InvalidConfig,
}


class TimeLimit:
    """When a read fails, over all its attempts. Each page of a large answer restarts it."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self.restart()

    def restart(self) -> None:
        self.expires = asyncio.get_running_loop().time() + self._seconds


@dataclass
class _PendingQuery:
    message: bytes
    answered: asyncio.Future[bytes]
    limit: TimeLimit | None
    needs_leader: bool
    pages: bytearray = field(default_factory=bytearray)


class PendingQueries:
    """Tracks unanswered queries, and resends them whenever the client connects to a member.

    :param send: sends a message to the member, if one is connected
    """

    def __init__(self, send: Callable[[bytes], None]) -> None:
        self._send = send
        self._is_connected = False
        self._numbers = count()
        self._pending: dict[int, _PendingQuery] = {}
        self._timer: asyncio.TimerHandle | None = None
        """One for all reads, because a timer for each would take a quarter of their time."""
        self._timer_at = 0.0
        """Not `_timer.when()`, which uvloop's handles lack if they are due immediately."""
        self.answers = 0
        """Counts the answers and pages of reads. Watches do not count: they need no leader."""

    @property
    def is_reading(self) -> bool:
        """Whether a read is pending."""
        return any(pending.needs_leader for pending in self._pending.values())

    async def ask(self, ask: Ask, limit: TimeLimit | None = None) -> bytes:
        """Number and send a query, and return its encoded answer.

        :raises TimeoutError: the limit has expired
        :raises NoLeader: the member has found no leader for a while
        :raises Overloaded: too many queries are pending
        :raises TooLarge: the query does not fit in a message
        """
        number = next(self._numbers)
        message = encode(replace(ask, number=number))
        if len(message) > PAGE_BYTES:  # It would break every connection that it is resent on.
            raise errors.TooLarge(f"the query has {len(message)} bytes, the limit is {PAGE_BYTES}")
        answered: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        pending = _PendingQuery(message, answered, limit, needs_leader=not ask.wait)
        self._pending[number] = pending
        if limit is not None:
            self._wake_by(limit.expires)
        if self._is_connected:
            self._send(message)
        try:
            return await answered
        except asyncio.CancelledError:
            self._send(encode(Forget(number)))
            raise
        finally:
            del self._pending[number]

    def _wake_by(self, time: float) -> None:
        if self._timer is None or time < self._timer_at:
            self._cancel_timer()
            self._timer_at = time
            self._timer = asyncio.get_running_loop().call_at(time, self._expire)

    def _cancel_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _expire(self) -> None:
        self._timer, now = None, asyncio.get_running_loop().time()
        for pending in self._pending.values():
            if pending.limit is None or pending.answered.done():
                continue
            if pending.limit.expires <= now:
                pending.answered.set_exception(TimeoutError())
            else:
                self._wake_by(pending.limit.expires)

    def on_lost(self) -> None:
        """No member is connected."""
        self._is_connected = False

    def fail_all(self, error: Callable[[], RaftError]) -> None:
        self._cancel_timer()
        for pending in self._pending.values():
            if not pending.answered.done():
                pending.answered.set_exception(error())

    def on_welcome(self) -> None:
        """Resend all pending queries to the newly connected member."""
        self._is_connected = True
        for pending in self._pending.values():
            pending.pages = bytearray()  # This member may answer from a later state.
            if not pending.answered.done():
                self._send(pending.message)

    def on_answer(self, answer: Answered | ErrorResponse) -> None:
        """Complete a query with its answer or error."""
        pending = self._pending.get(answer.number)
        if pending is None or pending.answered.done():
            return
        if isinstance(answer, Answered):
            self.answers += pending.needs_leader
            pending.answered.set_result(answer.answer)
        elif answer.refusal:
            pending.answered.set_exception(command_failure(answer.refusal))
        else:
            error = _ERRORS.get(answer.error, RaftError)
            pending.answered.set_exception(error(answer.message))

    def on_page(self, page: Page) -> None:
        """Collect one page of an answer."""
        self._send(encode(NextPage()))
        pending = self._pending.get(page.number)
        if pending is not None and not pending.answered.done():
            self.answers += pending.needs_leader
            pending.pages += page.data
            if pending.limit is not None:
                pending.limit.restart()
            if page.is_last:
                pending.answered.set_result(bytes(pending.pages))
