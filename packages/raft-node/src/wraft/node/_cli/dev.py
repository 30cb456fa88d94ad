"""`wraft dev` runs a draft in a child process, and restarts that process after each edit."""

import asyncio
import socket
import sys
from collections.abc import Iterable, Sequence
from contextlib import suppress
from importlib.util import cache_from_source
from pathlib import Path
from typing import Final

import click

from wraft.cli.options import Command, option
from wraft.cli.watching import stop_on_signals, watch_files
from wraft.core.unstable import RELEASES
from wraft.node._cli.subcommand import write_line
from wraft.node._data_directory import DRAFTS
from wraft.node._errors import UnknownState
from wraft.node._member.state_loader import locate_state
from wraft.node._process import draft_cluster

_STOP_TIMEOUT: Final = 10.0
"""Seconds after which members that have not stopped are killed, as in an endless loop."""


@click.command(cls=Command)
@click.argument("name", metavar="STATE")
@option("--port PORT", "where clients connect", type=click.IntRange(1, 65535), default=7400)
def dev(name: str, port: int) -> None:
    """Run a State on three local members as a draft, and restart them when you save a file.

    STATE is module:Class, or the name of an installed State. The data is kept in .wraft-dev.
    """
    try:
        reference, folder = locate_state(name)
    except UnknownState as error:
        raise click.ClickException(str(error)) from error
    try:
        socket.create_server((draft_cluster.HOST, port)).close()
    except OSError as error:
        raise click.ClickException(
            f"port {port} cannot be used ({error.strerror}): choose another one with --port"
        ) from error
    asyncio.run(_run_and_watch(reference, folder, port))


async def _run_and_watch(reference: str, folder: Path, port: int) -> None:
    directory = Path(DRAFTS, reference.replace(":", "."))
    # With -P, a file such as queue.py in the current directory cannot hide one of our imports.
    command = [sys.executable, "-P", "-u", "-m", draft_cluster.__name__]
    command += [reference, str(directory), str(port)]
    stop, restart = stop_on_signals(), asyncio.Event()
    members: asyncio.Task[bool] | None = None
    has_run = False
    try:
        async for paths in watch_files(folder, stop):
            sources = sorted(
                path for path in paths if path.suffix == ".py" and RELEASES not in path.parts
            )
            if members is not None:
                if not sources:
                    continue
                write_line(f"\n{sources[0].name} has changed: restarting")
                restart.set()
                has_run |= await members
                restart.clear()
            _delete_bytecode(sources)
            members = asyncio.create_task(_run([*command, *["--again"] * has_run], restart, stop))
    finally:
        restart.set()
        if members is not None:
            await members


def _delete_bytecode(sources: Iterable[Path]) -> None:
    """Otherwise Python would miss an edit that keeps the length, within a second of another."""
    for source in sources:
        with suppress(OSError):
            Path(cache_from_source(str(source))).unlink()


async def _run(command: Sequence[str], until: asyncio.Event, stop: asyncio.Event) -> bool:
    """Run the members' process until an event is set. Return whether it has ended cleanly.

    :param stop: set by Ctrl-C, which reaches that process too
    """
    process = await asyncio.create_subprocess_exec(*command)
    exited, requested = asyncio.create_task(process.wait()), asyncio.create_task(until.wait())
    await asyncio.wait((exited, requested), return_when=asyncio.FIRST_COMPLETED)
    requested.cancel()
    if exited.done() and not stop.is_set():
        write_line("\nThe members are not running. They will start when you save the file again.")
    with suppress(ProcessLookupError):
        process.terminate()
    await asyncio.wait((exited,), timeout=_STOP_TIMEOUT)
    if not exited.done():
        write_line("The members did not stop, so they were killed, and will replay their log.")
        process.kill()
    return await exited == 0
