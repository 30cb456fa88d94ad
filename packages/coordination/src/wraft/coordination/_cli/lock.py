"""`wraft lock NAME -- COMMAND...` runs a command while a lock is held."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import IO, Final, cast

import click

from wraft.coordination import Cluster, Coordination, Lock, LockLost
from wraft.core import NoLeader, OutcomeUnknown
from wraft.node.cli import (
    ExitCode,
    Options,
    RequestFailed,
    Subcommand,
    make_client,
    option,
    request_options,
    seconds,
    write_notice,
)

TOKEN_VARIABLE: Final = "WRAFT_LOCK_TOKEN"  # noqa: S105 - a fencing token is no secret
_TERMINATE_AT: Final = 0.25
"""The command gets SIGTERM when only this fraction of the lease is left."""
_KILL_AT: Final = 0.05
"""The same for SIGKILL. The remaining margin allows for late timers and clock drift."""
_POLL_INTERVAL: Final = 0.01
_FORWARDED: Final = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)
_WATCHDOG: Final = 'read -r target || exit; read -r _; kill -s KILL -- "$target"'
"""Reads a process id, and kills that process when standard input is closed."""


@click.command(cls=Subcommand)
@click.argument("name")
@click.argument("command", nargs=-1, required=True)
@option(
    "--wait SECONDS",
    "how long to wait for the lock; with 0, run the command only if it is free (default: forever)",
    type=lambda text: 0.0 if text == "0" else seconds(text),
)
@option(
    "--ttl SECONDS",
    "if this machine is cut off, the lock expires after this time. The command gets "
    "SIGTERM at 75% of it and SIGKILL at 95%",
    type=seconds,
    default=15.0,
)
@request_options()
def run(options: Options, name: str, command: Sequence[str], wait: float | None, ttl: float) -> int:
    """Run COMMAND while holding the lock NAME. Write -- before the command.

    It receives the fencing token, which increases with each holder, in WRAFT_LOCK_TOKEN.

    To run a cron job on only one of several machines, use `wraft lock backup --data DIR --wait 0 --
    sh -c './backup.sh; sleep 60'`. The other machines exit with code 20. The `sleep` stops a
    machine whose clock is behind from running a short job again.

    Without a terminal, signals go to the command's whole process group; note that `setsid`, and
    `timeout` without --foreground, leave that group. If `wraft lock` is killed, so is the command.
    If it or its machine is paused, or its client token is revoked, the command can overlap with the
    next holder. To be safe, pass WRAFT_LOCK_TOKEN to the protected resource and have it reject
    older tokens.
    """
    name.encode()  # Reject invalid UTF-8 before taking out a lease.
    return asyncio.run(_until_terminated(_run_with_lock(options, name, command, wait, ttl)))


async def _until_terminated(work: Awaitable[int]) -> int:
    task = asyncio.current_task()
    is_terminated = False

    def terminate() -> None:
        nonlocal is_terminated
        is_terminated = True
        if task is not None:
            task.cancel()

    # Cancel on SIGTERM, so that a waiting program gives up its place in the queue.
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, terminate)
    try:
        return await work
    except asyncio.CancelledError:
        if not is_terminated:
            raise
        return 128 + signal.SIGTERM


async def _run_with_lock(
    options: Options, name: str, command: Sequence[str], wait: float | None, ttl: float
) -> int:
    async with make_client(Coordination, options) as client:
        cluster = Cluster(client, ttl=ttl)

        async def run_with(wait: float | None) -> int:
            lock = cluster.lock(name, wait=wait != 0)
            async with asyncio.timeout(wait or None) as limit, lock:
                limit.reschedule(None)
                return await _run_command(lock, command, ttl)

        try:
            if wait:  # An election that outlasts the wait must not look like a holder.
                with suppress(TimeoutError):
                    return await run_with(0)
            return await run_with(wait)
        except TimeoutError:
            holder = await cluster.holder(name)
            message = f"the lock {name} is held by {holder.owner if holder else 'others'}"
            raise RequestFailed(ExitCode.LOCK_HELD, "LockHeld", message) from None
        except OutcomeUnknown as error:  # Only from the claim, which is abandoned.
            raise NoLeader("no majority has answered, so the command was not run") from error
        except LockLost as error:
            write_notice(f"wraft: {error}")
            return ExitCode.LOCK_LOST


async def _run_command(lock: Lock, command: Sequence[str], ttl: float) -> int:  # noqa: C901 - one life cycle
    """Run the command, terminating it if necessary before another program can acquire the lock."""
    # With its own process group, signals also reach a script's children. But such a group cannot
    # read from the terminal.
    has_group = not _has_terminal()
    loop = asyncio.get_running_loop()
    # The command starts before `process` is set, so record signals until then. Cancelling instead
    # would release the lock.
    process: asyncio.subprocess.Process | None = None
    signals: list[signal.Signals] = []

    def send(number: signal.Signals) -> None:
        signals.append(number)
        if process is None:
            return
        with suppress(ProcessLookupError, PermissionError):
            if has_group:
                os.killpg(process.pid, number)
            elif number != signal.SIGINT:  # The terminal has sent Ctrl-C to the command as well.
                process.send_signal(number)

    # Only SIGTERM for now: if the other signals are ignored (`nohup`), the command must inherit
    # that.
    loop.add_signal_handler(signal.SIGTERM, send, signal.SIGTERM)
    with _watchdog(has_group=has_group) as register:
        try:
            process = await asyncio.create_subprocess_exec(
                *command,
                env={**os.environ, TOKEN_VARIABLE: str(lock.token)},
                preexec_fn=register,
                process_group=0 if has_group else None,
            )
        except OSError as error:
            write_notice(f"wraft: {command[0]}: {error.strerror}")
            return 127 if isinstance(error, FileNotFoundError) else 126

        for number in _FORWARDED:
            loop.add_signal_handler(number, send, number)
        if signals:
            send(signal.SIGTERM)
        ended = asyncio.create_task(process.wait())
        try:
            while not ended.done() and (left := lock.seconds_left - _TERMINATE_AT * ttl) > 0:
                await asyncio.wait([ended], timeout=left)
            if is_lost := not ended.done():
                send(signal.SIGTERM)
            if signals:  # A shell ends immediately, while its children may still clean up.
                grace = min(lock.seconds_left, _TERMINATE_AT * ttl) - _KILL_AT * ttl
                await _wait_until_gone(-process.pid if has_group else process.pid, grace)
        finally:
            # After a cancellation the lock is already gone, so there is no grace period.
            if signals or not ended.done():
                send(signal.SIGKILL)
            # The exit code is known now. A signal must not change it while the lock is released.
            for number in _FORWARDED:
                loop.add_signal_handler(number, lambda: None)
            code = await ended
    if is_lost:
        raise LockLost(
            f"the lock {lock.name} could not be renewed: {command[0]} was terminated", lock
        )
    return 128 - code if code < 0 else code


async def _wait_until_gone(target: int, seconds: float) -> None:
    """Wait up to `seconds` for a process (or a process group, if `target` < 0) to exit."""
    with suppress(TimeoutError, ProcessLookupError):
        async with asyncio.timeout(seconds):
            while True:
                with suppress(PermissionError):
                    os.kill(target, 0)
                await asyncio.sleep(_POLL_INTERVAL)


def _has_terminal() -> bool:
    try:
        os.close(os.open("/dev/tty", os.O_RDONLY))
    except OSError:
        return False
    return True


@contextmanager
def _watchdog(*, has_group: bool) -> Iterator[Callable[[], object]]:
    """Kill the command if this program dies in the block, because nobody would renew its lock.

    The command's process calls the yielded function before `exec`, so it never runs unwatched.
    """
    shell = ("/bin/sh", "-c", _WATCHDOG)
    with subprocess.Popen(shell, stdin=subprocess.PIPE, start_new_session=True) as watchdog:  # noqa: S603 - a constant script
        pipe = cast("IO[bytes]", watchdog.stdin).fileno()
        try:
            yield lambda: os.write(pipe, b"%d\n" % (-os.getpid() if has_group else os.getpid()))
        finally:
            watchdog.kill()
