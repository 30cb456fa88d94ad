"""Decides when the process of a member ends, and with which exit code."""

from __future__ import annotations

import asyncio
import logging
import signal
from enum import Enum, auto
from typing import Any, Final

from wraft.core import Status
from wraft.core.observability.events import Event, Halted
from wraft.node.exit_codes import ExitCode
from wraft.node.process.event_log import TransportEvent, log_event
from wraft.transport.common import SupersededBy

_SIGNALS: Final = (signal.SIGTERM, signal.SIGINT)

_log = logging.getLogger("wraft.node")


class Restart(Enum):
    """Why the process starts a member again."""

    CLUSTER_REPLACED = auto()
    """Another cluster goes on in place of the member's. A new member joins it."""
    STORAGE_FAILED = auto()
    """The disk was full, for example. The member goes on when there is space."""


class Shutdown:
    """Observes signals and a member. Its methods are observers of the node and the transport."""

    def __init__(self) -> None:
        self.requested = asyncio.Event()
        """Set when a signal arrived, or the member has stopped by itself."""
        self.exit_code = ExitCode.DONE
        self._restart: Restart | None = None
        self._is_signalled = False
        self._superseded = False

    def handle_signals(self) -> None:
        """Let the first SIGTERM or SIGINT request a shutdown, and the second end the process."""
        loop = asyncio.get_running_loop()
        for number in _SIGNALS:
            loop.add_signal_handler(number, self._on_signal, number)

    async def wait_for(self, task: asyncio.Task[Any]) -> bool:
        """Wait for the task. If a shutdown is requested first, cancel it and return False."""
        requested = asyncio.create_task(self.requested.wait())
        await asyncio.wait((task, requested), return_when=asyncio.FIRST_COMPLETED)
        requested.cancel()
        if self.requested.is_set():
            task.cancel()
            await asyncio.wait((task,))
        return not self.requested.is_set()

    def restart(self) -> Restart | None:
        """Return why the process starts a member again. None: it ends, for example after a signal.

        Otherwise this object observes that member next.
        """
        reason, self._restart = self._restart, None
        if reason is None or self._is_signalled:
            return None
        self.exit_code = ExitCode.DONE
        self.requested.clear()
        return reason

    def _on_signal(self, received: signal.Signals) -> None:
        self._is_signalled = True
        _log.info(
            "%s: stopping. A second signal stops this process at once",
            received.name,
            extra={"fields": {"event": "Stopping", "signal": received.name}},
        )
        loop = asyncio.get_running_loop()
        for number in _SIGNALS:
            loop.remove_signal_handler(number)
            signal.signal(number, signal.SIG_DFL)
        self.requested.set()

    def on_event(self, event: Event) -> None:
        """Log an event of the node, unless it only says that a requested shutdown works."""
        if not (isinstance(event, Halted) and self.requested.is_set()):
            log_event(event)

    def on_transport_event(self, event: TransportEvent) -> None:
        """Log an event of the transport."""
        self._superseded |= isinstance(event, SupersededBy)
        log_event(event)

    def on_status(self, status: Status) -> None:
        """Request a shutdown if the node has stopped by itself."""
        if status.problem is not None and not self.requested.is_set():
            if self._superseded:
                self.exit_code = ExitCode.SUPERSEDED
            else:
                self.exit_code = ExitCode.REMOVED if status.removed else ExitCode.FAILED
                if status.replaced_by:
                    self._restart = Restart.CLUSTER_REPLACED
                elif status.storage_failed:
                    self._restart = Restart.STORAGE_FAILED
            self.requested.set()
