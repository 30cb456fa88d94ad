"""What a load needs: a member to send operations to, and the clock and timers of an event loop."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol


class Target(Protocol):
    """Takes the operations. `wraft.core.Node` and `wraft.web.app.FullMember` do."""

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        """Replicate `command`; call `done` with the result or the `RaftError`."""

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        """Read linearizably; call `done` with the state or the `RaftError`."""


class Scheduler(Protocol):
    """The part of an event loop that a load uses."""

    def time(self) -> float: ...
    def call_soon(self, callback: Callable[[], None], /) -> object: ...
    def call_later(self, delay: float, callback: Callable[[], None], /) -> object: ...
