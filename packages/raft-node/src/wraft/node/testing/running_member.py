"""Runs a member in a task of its own, so that any task can stop it."""

from __future__ import annotations

import asyncio
from typing import Generic, TypeVar

from wraft.core import Node
from wraft.node.member.member import Member

Command = TypeVar("Command")
Result = TypeVar("Result")


class RunningMember(Generic[Command, Result]):
    """A member whose block is entered and left by one task, as anyio's cancel scopes require."""

    def __init__(self, member: Member[Command, Result]) -> None:
        self._member = member
        self._stop_requested = asyncio.Event()
        self._started: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._task = asyncio.create_task(self._run())

    @property
    def node(self) -> Node[Command, Result]:
        """The member's node."""
        return self._member.node

    async def start(self) -> None:
        """Wait until the member runs. Raises the error that prevents it; then nothing is left."""
        try:
            await asyncio.shield(self._started)
        except BaseException:  # also a cancellation: nobody else knows this member
            await self.stop()
            raise

    async def stop(self) -> None:
        """Stop the member, and wait until its task has ended."""
        self._stop_requested.set()
        await finish(self._task)

    async def _run(self) -> None:
        try:
            async with self._member:
                self._started.set_result(None)
                await self._stop_requested.wait()
        except Exception as error:
            if self._started.done():
                raise
            self._started.set_exception(error)


async def finish(task: asyncio.Task[None]) -> None:
    """Wait until a task has ended. A cancellation of the caller is raised only after that."""
    cancelled: asyncio.CancelledError | None = None
    while not task.done():
        try:
            await asyncio.wait({task})
        except asyncio.CancelledError as error:
            cancelled = error
    task.result()
    if cancelled is not None:
        raise cancelled
