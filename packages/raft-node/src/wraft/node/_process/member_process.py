"""Runs a member in this process until it receives a signal. This implements `wraft run`."""

from __future__ import annotations

import asyncio
import logging
import os
import signal
import sys
import tempfile
from contextlib import AsyncExitStack, suppress
from math import inf
from pathlib import Path
from typing import Any, Final

import msgspec

from wraft.core import Config, State, Status, name_of
from wraft.core.errors import Removed, StorageFailed, Superseded
from wraft.core.events import Event, Halted
from wraft.node._data_directory import DataDirectory, read_identity
from wraft.node._errors import WAITING_FOR_DISK, DataDirectoryRefused, ExitCode, RequestFailed
from wraft.node._member.member import Member
from wraft.node._member.network import Network
from wraft.node._member.state_loader import load_state
from wraft.node._process.forking import ForkRunner
from wraft.node._process.log import log_event
from wraft.node._service.client_server import ClientServer
from wraft.node._service.control_socket import REQUEST_GRACE, ControlServer
from wraft.node._service.rights import Caller
from wraft.node._stuck_entry import skip_advice

OPEN_FILES: Final = 8192
"""More than the number of client and unauthenticated connections that the TCP transport allows."""

_log = logging.getLogger("wraft.node")


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """The validated options of `wraft run`."""

    state: State
    state_name: str
    """For `load_state`, which creates a new empty state when the member restarts."""
    cluster_key: str
    network: Network
    data_directory: Path
    name: str | None = None
    draft: bool = False
    config: Config = Config()
    metrics_address: tuple[str, int] | None = None
    """None disables the metrics server."""


async def run_member(settings: Settings) -> ExitCode:
    """Run a member until a signal arrives, or until the member stops on its own.

    If the disk is full, the process waits for space and starts the member again.

    :raises NodeError, RaftError, ValueError: the member cannot start. Nothing was changed
    """
    identity = read_identity(settings.data_directory)  # raises if the directory cannot be used
    if identity is not None and identity.replaced:
        DataDirectory.open(settings.data_directory, create=False).close()  # finishes `set_aside`
    shutdown = Shutdown()
    config = settings.config  # The hand-over, a snapshot that is being written, and the responses.
    shutdown.handle_signals(config.election_timeout + 3 * config.storage_timeout + REQUEST_GRACE)
    while True:
        await _run_until_shutdown(settings, shutdown)
        if not shutdown.restart() or not await _wait_for_disk(settings.data_directory, shutdown):
            _log.info("stopped", extra={"fields": {"event": "Stopped"}})
            return shutdown.exit_code
        settings = msgspec.structs.replace(settings, state=load_state(settings.state_name))


async def _wait_for_disk(path: Path, shutdown: Shutdown) -> bool:
    """Return True once the disk is writable again, or False if a shutdown is requested first."""
    _log.warning("the member will restart as soon as the disk is writable")
    return await shutdown.wait_for(asyncio.create_task(wait_until_writable(path)))


async def _run_until_shutdown(settings: Settings, shutdown: Shutdown) -> None:
    metrics = None
    if settings.metrics_address is not None:
        from wraft.node._monitoring import Metrics  # noqa: PLC0415  loads slowly

        metrics = Metrics()
    member: Member[Any] = Member(
        settings.state,
        settings.cluster_key,
        **msgspec.structs.asdict(settings.network),
        on_event=log_event,
        data_directory=settings.data_directory,
        name=settings.name,
        draft=settings.draft,
        config=settings.config,
        metrics=metrics,
    )
    member.is_embedded = False
    if sys.platform == "linux":
        member.background = ForkRunner()
    async with member, AsyncExitStack() as stack:
        member.node.observe_events(shutdown.on_event)
        member.node.observe_status(shutdown.on_status)
        if metrics is not None and settings.metrics_address is not None:
            await stack.enter_async_context(metrics.serve(member.node, *settings.metrics_address))
        _log_start(member, settings)
        status = member.node.status()
        if status.error is not None:  # It stopped before the observers were registered.
            shutdown.on_event(Halted(status.error))
        shutdown.on_status(status)
        await shutdown.requested.wait()
        if shutdown.exit_code in {ExitCode.REMOVED, ExitCode.SUPERSEDED}:
            # After a forced recovery, it may have the only copy of acknowledged writes.
            _log.error("move %s away to join again as a new member", settings.data_directory)


def _log_start(member: Member[Any], settings: Settings) -> None:
    cluster = member.node.status().cluster
    fields = {
        "event": "Started",
        "member": member.node_id,
        "cluster": cluster,
        "state": member.state_reference,
        "data": str(settings.data_directory),
    }
    _log.info(
        "started member %s %s with the state %s in %s",
        member.node_id,
        f"of the cluster {cluster}" if cluster else "without a cluster",
        member.state_reference,
        settings.data_directory,
        extra={"fields": fields},
    )
    if settings.name is not None and name_of(member.node_id) != settings.name:
        _log.warning(
            "--name has no effect: the member in %s already exists and keeps its id",
            settings.data_directory,
        )
    if not member.node.status().voters:
        _log.info(
            "this member is not in a cluster yet, and is waiting for a leader to add it. To create "
            "a new cluster, run `wraft init` once, on one member"
        )


# --- when the process ends ------------------------------------------------------------------------

_SIGNALS: Final = (signal.SIGTERM, signal.SIGINT)


class Shutdown:
    """Decides when the process shuts down, by observing signals and the member's node."""

    def __init__(self) -> None:
        self.requested = asyncio.Event()
        """Set when a signal arrived, or the member has stopped on its own."""
        self.exit_code = ExitCode.DONE
        self._storage_failed = False
        self._is_signalled = False
        self._stuck_entry = 0

    def handle_signals(self, timeout: float = inf) -> None:
        """Let the first SIGTERM or SIGINT request a shutdown, and the second end the process.

        :param timeout: seconds after the first signal until the process exits regardless
        """
        loop = asyncio.get_running_loop()
        for number in _SIGNALS:
            loop.add_signal_handler(number, self._on_signal, number, timeout)

    async def wait_for(self, task: asyncio.Task[Any]) -> bool:
        """Wait for the task. If a shutdown is requested first, cancel it and return False."""
        requested = asyncio.create_task(self.requested.wait())
        await asyncio.wait((task, requested), return_when=asyncio.FIRST_COMPLETED)
        requested.cancel()
        if self.requested.is_set():
            task.cancel()
            await asyncio.wait((task,))
        return not self.requested.is_set()

    def restart(self) -> bool:
        """Return whether to start the member again, because only its storage has failed.

        If so, this object observes that member next.
        """
        storage_failed, self._storage_failed = self._storage_failed, False
        if not storage_failed or self._is_signalled:
            return False
        self.exit_code = ExitCode.DONE
        self.requested.clear()
        return True

    def _on_signal(self, received: signal.Signals, timeout: float) -> None:
        self._is_signalled = True
        _log.info(
            "%s: stopping. A second signal stops this process immediately",
            received.name,
            extra={"fields": {"event": "Stopping", "signal": received.name}},
        )
        loop = asyncio.get_running_loop()
        for number in _SIGNALS:
            loop.remove_signal_handler(number)
            signal.signal(number, signal.SIG_DFL)
        loop.call_later(timeout, _force_exit, timeout)
        self.requested.set()

    def on_event(self, event: Event) -> None:
        """Log an event of the node, except the `Halted` that results from a requested shutdown."""
        if not (isinstance(event, Halted) and self.requested.is_set()):
            log_event(event)

    def on_status(self, status: Status) -> None:
        """Request a shutdown if the node has stopped on its own. Log a stuck entry."""
        if status.state.stuck_entry and status.state.stuck_entry != self._stuck_entry:
            fields = {"event": "StuckEntry", "entry": status.state.stuck_entry}
            _log.error("%s", skip_advice(status.state.stuck_entry), extra={"fields": fields})
        self._stuck_entry = status.state.stuck_entry
        if status.error is not None and not self.requested.is_set():
            if status.stopped_by(Superseded):
                self.exit_code = ExitCode.SUPERSEDED
            else:
                is_out = status.stopped_by(Removed) or status.closed
                self.exit_code = ExitCode.REMOVED if is_out else ExitCode.FAILED
                self._storage_failed = status.stopped_by(StorageFailed)
            self.requested.set()


def _force_exit(seconds: float) -> None:
    """A thread that is blocked on the disk cannot be cancelled, and a normal exit would join it."""
    _log.error(
        "the member has not stopped within %g s: check its disk. Exiting now; no acknowledged "
        "write is lost",
        seconds,
        extra={"fields": {"event": "StopTimedOut"}},
    )
    os._exit(ExitCode.FAILED)


# --- waiting for a disk that is full, read-only or not mounted ------------------------------------

DISK_INTERVAL: Final = 5.0
"""Seconds between two attempts."""
_NEEDED: Final = 2**20
"""The free bytes required before the member is restarted."""


async def wait_until_writable(directory: Path) -> None:
    """Wait until a 1 MiB file can be written here, first trying after `DISK_INTERVAL`.

    Meanwhile, requests to the member fail with the reason why it is not running.
    """
    clients = ClientServer(_refuse)  # Without a node it sends clients away, to another member.
    control = ControlServer(directory, clients)
    with suppress(DataDirectoryRefused):  # The disk may not even have room for a socket.
        await control.start()
    try:
        while True:
            await asyncio.sleep(DISK_INTERVAL)
            if await asyncio.to_thread(_is_writable, directory):
                return
    finally:
        await control.close(grace=0)


async def _refuse(_request: bytes, _caller: Caller) -> object:
    raise RequestFailed(
        ExitCode.NOT_RUNNING,
        WAITING_FOR_DISK,
        "the member will restart as soon as its disk is writable",
    )


def _is_writable(directory: Path) -> bool:
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            written = file.write(bytes(_NEEDED))
            os.fsync(file.fileno())
    except OSError:
        return False
    return written == _NEEDED
