"""`wraft lock NAME -- COMMAND...` runs a command while a lock is held."""

from __future__ import annotations

import argparse
import asyncio
import ctypes
import os
import signal
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final

from wraft.coordination import Cluster, LockLost
from wraft.core import NoLeader, OutcomeUnknown
from wraft.node.cli.subcommand import add_request_options, make_client, seconds, subcommand
from wraft.node.errors import ExitCode, RequestFailed

TOKEN_VARIABLE: Final = "WRAFT_LOCK_TOKEN"  # noqa: S105 - a fencing token is no secret
_GRACE: Final = 10.0
"""Seconds that the command has to end after SIGTERM."""
_PASSED_ON: Final = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)
_PR_SET_PDEATHSIG: Final = 1


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `lock`."""
    parser.add_argument("name", help="the name of the lock")
    parser.add_argument(
        "command_line",
        nargs="+",
        metavar="COMMAND",
        help=f"the command with its arguments, after --. {TOKEN_VARIABLE} contains the fencing "
        "token: each holder of the lock has a higher one",
    )
    parser.add_argument(
        "--wait",
        type=lambda text: 0.0 if text == "0" else seconds(text),
        metavar="SECONDS",
        help="how long to wait for the lock; 0: only run the command if the lock is free "
        "(default: for ever)",
    )
    parser.add_argument(
        "--ttl",
        type=seconds,
        default=10.0,
        metavar="SECONDS",
        help="others get the lock after this time if this machine is cut off. The command gets "
        "SIGTERM before; without a terminal, so do the processes that it has started "
        "(default: %(default)g)",
    )
    add_request_options(parser)
    parser.epilog = (
        "For a cron job that only one of several machines shall run: `wraft lock backup --data "
        "DIR --wait 0 -- sh -c './backup.sh; sleep 60'`. The others end with exit code 20. Without "
        "the `sleep`, a machine whose clock is behind could run a short job again."
    )


@subcommand("lock", add_arguments)
def run(options: argparse.Namespace) -> int:
    """Run the command, and return its exit code."""
    options.name.encode()  # A name that is no UTF-8 must fail before there is a lease.
    return asyncio.run(_run(options))


async def _run(options: argparse.Namespace) -> int:
    task = asyncio.current_task()
    is_terminated = False

    def terminate() -> None:
        nonlocal is_terminated
        is_terminated = True
        if task is not None:
            task.cancel()

    # A program that waits for the lock gives its place in the line back.
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, terminate)
    try:
        return await _run_with_lock(options)
    except asyncio.CancelledError:
        if not is_terminated:
            raise
        return 128 + signal.SIGTERM


async def _run_with_lock(options: argparse.Namespace) -> int:
    async with make_client(options) as client:
        cluster = Cluster(client, ttl=options.ttl)

        async def run_with(wait: float | None) -> int:
            lock = cluster.lock(options.name, wait=wait != 0)
            async with asyncio.timeout(wait or None) as limit, lock:
                limit.reschedule(None)
                return await _run_command(options.name, options.command_line, lock.token)

        try:
            if options.wait:  # An election that outlasts the wait must not look like a holder.
                with suppress(TimeoutError):
                    return await run_with(0)
            return await run_with(options.wait)
        except TimeoutError:
            owners = ", ".join(holder.owner for holder in await cluster.holders(options.name))
            message = f"the lock {options.name} is held by {owners or 'others'}"
            raise RequestFailed(ExitCode.LOCK_HELD, "LockHeld", message) from None
        except OutcomeUnknown as error:  # Only that of the claim, which is given up.
            raise NoLeader("no majority has answered, so the command was not run") from error
        except LockLost as error:
            _say(str(error))
            return ExitCode.LOCK_LOST


async def _run_command(name: str, command: Sequence[str], token: int) -> int:
    """Run a command until it ends. If this is cancelled, terminate it."""
    # In a group of its own, signals also reach what a script has started. But such a group could
    # not read from a terminal.
    has_group = not _has_terminal()
    loop = asyncio.get_running_loop()
    # The command runs before this call has its process. A cancellation would mean a lost lock.
    process: asyncio.subprocess.Process | None = None
    early: list[signal.Signals] = []

    def send(number: signal.Signals) -> None:
        if process is None:
            early.append(number)
            return
        with suppress(ProcessLookupError, PermissionError):
            if has_group:
                os.killpg(process.pid, number)
            elif number != signal.SIGINT:  # The terminal has sent Ctrl-C to the command as well.
                process.send_signal(number)

    # Not yet the others: the command inherits that they are ignored, as under `nohup`.
    loop.add_signal_handler(signal.SIGTERM, send, signal.SIGTERM)
    try:
        process = await asyncio.create_subprocess_exec(
            *command,
            env={**os.environ, TOKEN_VARIABLE: str(token)},
            preexec_fn=_make_end_with_parent(),
            process_group=0 if has_group else None,
        )
    except OSError as error:
        _say(f"{command[0]}: {error.strerror}")
        return 127 if isinstance(error, FileNotFoundError) else 126

    for number in _PASSED_ON:
        loop.add_signal_handler(number, send, number)
    for number in early:
        send(number)
    try:
        code = await process.wait()
    except asyncio.CancelledError:
        _say(f"the lock {name} is lost: {command[0]} is terminated")
        send(signal.SIGTERM)
        try:
            async with asyncio.timeout(_GRACE):
                await process.wait()
        except TimeoutError:
            send(signal.SIGKILL)
            await process.wait()
        raise
    finally:
        # The exit code is known now. No signal shall replace it while the lock is given back.
        for number in _PASSED_ON:
            loop.add_signal_handler(number, lambda: None)
    return 128 - code if code < 0 else code


def _has_terminal() -> bool:
    try:
        os.close(os.open("/dev/tty", os.O_RDONLY))
    except OSError:
        return False
    return True


def _make_end_with_parent() -> Callable[[], Any] | None:
    """Return what lets the command end if this program is killed, and cannot renew the lock."""
    if sys.platform != "linux":
        return None
    return partial(ctypes.CDLL(None).prctl, _PR_SET_PDEATHSIG, signal.SIGTERM)


def _say(message: str) -> None:
    sys.stderr.write(f"wraft: {message}\n")
    sys.stderr.flush()
