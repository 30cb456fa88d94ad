"""Clients that read and write through one member each, at a limited rate.

Each value is written once, so that a lost write is noticed. The keys change every few seconds: so a
key has only some dozens of operations, which the linearizability checker can handle.
"""

from __future__ import annotations

import asyncio
from random import Random

from tests.chaos.app.src.chaos.answers import Answer
from tests.chaos.history import KEPT, QUEUED, History, Operation
from tests.chaos.members.member import OPERATION_SECONDS, Member, Unavailable
from wraft.testing.linearizability import CompareAndSet, Get, Put

KEYS = 4
"""The number of keys in use at one time. Windows write one of them through their queues."""
KEY_SECONDS = 10.0
"""How long keys are in use."""
WAIT_SECONDS = OPERATION_SECONDS + 2.0
"""How long a client waits for an answer before its next operation. Late answers still count."""
MAX_OPEN = 3
"""The number of a client's operations without an answer, before it waits for one."""
RETRY_SECONDS = 0.3
"""The pause after a member was not available."""


class Client:
    """Sends operations to one member, one after the other."""

    def __init__(self, name: str, member: Member, history: History, rng: Random) -> None:
        self.name = name
        self._member = member
        self._history = history
        self._rng = rng
        self._written = 0
        self._last_seen: dict[str, str | None] = {}
        self._open: set[asyncio.Task[None]] = set()
        self._error: BaseException | None = None

    async def run(self, interval: float, stop: asyncio.Event) -> None:
        """Start an operation every `interval` seconds, or when the last is answered, until `stop`.

        Raises unexpected errors of operations.
        """
        loop = asyncio.get_running_loop()
        due = loop.time() + self._rng.uniform(0, interval)
        while not stop.is_set():
            await asyncio.sleep(max(0.0, due - loop.time()))
            due = max(due + interval, loop.time())
            await self._start_operation(stop)
            self._raise_error()

    async def finish(self, seconds: float) -> None:
        """Wait some seconds for open operations, then cancel them. Raises unexpected errors."""
        if self._open:
            await asyncio.wait(self._open, timeout=seconds)
        for task in self._open:
            task.cancel()
        self._raise_error()

    async def operate(self, operation: Operation) -> Answer | None:
        """Make an operation and record it; return None if the member is not available."""
        call = self._history.called(self.name, self._member.name, operation)
        try:
            answer = await self._member.operate(operation)
        except Unavailable:
            self._history.not_started(call)
            return None
        self._history.answered(call, answer)
        return answer

    async def _start_operation(self, stop: asyncio.Event) -> None:
        while len(self._open) >= MAX_OPEN and not stop.is_set():
            await asyncio.wait(
                self._open, timeout=RETRY_SECONDS, return_when=asyncio.FIRST_COMPLETED
            )
        task = asyncio.create_task(self._operate_next())
        self._open.add(task)
        task.add_done_callback(self._on_done)
        await asyncio.wait({task}, timeout=WAIT_SECONDS)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._open.discard(task)
        if not task.cancelled():
            self._error = self._error or task.exception()

    def _raise_error(self) -> None:
        if self._error is not None:
            raise self._error

    async def _operate_next(self) -> None:
        operation = self._draw()
        answer = await self.operate(operation)
        if answer is None:
            await asyncio.sleep(RETRY_SECONDS)
        elif answer.outcome == "done":
            self._last_seen[operation.key] = answer.value
            if isinstance(operation, Put) or (
                isinstance(operation, CompareAndSet) and answer.value == operation.expected
            ):
                self._last_seen[operation.key] = operation.value

    def _draw(self) -> Operation:
        rng = self._rng
        period = int(self._history.now() / KEY_SECONDS)
        if period and rng.random() < 0.1:
            period -= 1
        number = rng.randrange(KEYS)
        key = f"{period}.{number}" if number else f"{QUEUED}{period}"
        kind = rng.random()
        if kind < 0.3:
            return Get(key)
        self._written += 1
        value = f"{self.name}.{self._written}"
        if kind < 0.4:
            return Put(f"{KEPT}{value}", value)
        if kind < 0.7:
            return Put(key, value)
        return CompareAndSet(key, self._last_seen.get(key), value)
