"""Watches an author's files, for `wraft dev` and `wraft web dev`. Needs the extra `watch`."""

import asyncio
import signal
from collections.abc import AsyncIterator
from contextlib import suppress
from pathlib import Path
from typing import Final

import click

_START_DELAY: Final = 100
"""Milliseconds until an idle watcher reports back, which proves that it has started."""


def stop_on_signals() -> asyncio.Event:
    """Return an event that is set by Ctrl-C, SIGTERM, or the closing of the terminal."""
    stop = asyncio.Event()
    for number in signal.SIGINT, signal.SIGTERM, getattr(signal, "SIGHUP", signal.SIGTERM):
        with suppress(NotImplementedError):  # on Windows, where Ctrl-C raises an exception
            asyncio.get_running_loop().add_signal_handler(number, stop.set)
    return stop


async def watch_files(folder: Path, stop: asyncio.Event) -> AsyncIterator[set[Path]]:
    """Yield the paths of each batch of changes in a folder, at any depth, until `stop` is set.

    The first batch is empty, and means that no later change will be missed.

    :raises click.ClickException: the folder cannot be watched
    """
    from watchfiles import awatch  # noqa: PLC0415 - `wraft web serve` works without it

    has_started = False
    try:
        async for changes in awatch(
            folder,
            stop_event=stop,
            rust_timeout=_START_DELAY,
            yield_on_timeout=True,
            ignore_permission_denied=True,
        ):
            if not has_started:
                has_started = True
                yield set()
            elif changes:
                yield {Path(path) for _, path in changes}
    except OSError as error:
        raise click.ClickException(
            f"{folder} cannot be watched ({error}): use a smaller folder, or set "
            "WATCHFILES_FORCE_POLLING=1"
        ) from error
