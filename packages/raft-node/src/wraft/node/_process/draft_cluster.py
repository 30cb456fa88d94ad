"""The three members of `wraft dev`, in one process that lasts until the next edit.

A new process imports the edited code afresh. It shares the terminal, so `breakpoint()` works.
"""

import asyncio
import logging
import os
import reprlib
import shlex
import sys
import traceback
from collections.abc import Sequence
from contextlib import AsyncExitStack, suppress
from functools import cache
from pathlib import Path
from typing import Any, Final

import click

from wraft import core
from wraft.cli.options import escape_controls
from wraft.cli.watching import stop_on_signals
from wraft.core import Config, Node, RaftError, Refused, StateChecks, Stopped
from wraft.core.errors import UnsupportedVersion
from wraft.core.unstable import commands_of, queries_of, read_text
from wraft.node._data_directory import write_file
from wraft.node._errors import DataDirectoryRefused, NodeError
from wraft.node._member.member import Member
from wraft.node._member.state_loader import load_state
from wraft.node._service.rights import ALL_RIGHTS
from wraft.transport.common import new_key

HOST: Final = "127.0.0.1"

_CORE: Final = Path(core.__file__).parent
_CONFIG: Final = Config(heartbeat_interval=0.05, election_timeout=0.5)
_SETTLE_TIMEOUT: Final = 3.0
"""Seconds to wait for the members to apply the same entries before they stop."""
_POLL_INTERVAL: Final = 0.2
_MAX_SHOWN: Final = 200
"""The maximum number of characters of a command or a result."""


async def run_draft(reference: str, directory: Path, port: int, *, is_restart: bool) -> None:
    """Run the members until a signal arrives, or the parent process ends.

    :raises NodeError, RaftError: they cannot start
    """
    parent = os.getppid()
    async with AsyncExitStack() as stack:
        members = _make_members(reference, directory, port)
        stop = stop_on_signals()
        nodes = [(await stack.enter_async_context(member)).node for member in members]
        stack.push_async_callback(_stop_together, nodes)
        is_new = not any(node.status().cluster for node in nodes)
        if is_new:
            nodes[0].admin.bootstrap(await_voters=True, by="wraft dev")
        token = directory / "token"
        if is_new or not token.exists():
            is_restart = False
            _save(token, await members[0].tokens.create(ALL_RIGHTS, name="dev"))
        while not stop.is_set() and not _is_ready(nodes):
            await _wait(stop, parent, _POLL_INTERVAL / 10)
        if not stop.is_set():
            kind = type(nodes[0].state)
            greeting = _instructions(kind, directory, port, read_text(token, NodeError))
            click.echo(f"{kind.__name__} is running again." if is_restart else greeting)
        while not stop.is_set():
            await _wait(stop, parent, _POLL_INTERVAL)
            if not token.exists():
                for node in nodes:
                    node.host.halt(Stopped("its data was deleted"))
                raise NodeError(f"The data in {directory} was deleted.")


def _make_members(reference: str, directory: Path, port: int) -> list[Member[Any]]:
    states = [load_state(reference) for _ in range(_CONFIG.target_size)]
    key = directory / "key"
    if not key.exists():
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        _save(directory.parent / ".gitignore", "*\n")
        _save(key, new_key())
    members: list[Member[Any]] = []
    for number, state in enumerate(states):
        checks = StateChecks(
            lambda error: _show_once(f"warning: {error}"),
            on_failed=lambda _: None,
            on_command=(lambda _command, _outcome: None) if number else _show_command,
        )
        member = Member(
            state,
            read_text(key, NodeError),
            listen=f"{HOST}:{0 if number else port}",
            join=[f"{HOST}:{port}"] if number else [],
            data_directory=directory / str(number),
            name=f"dev{number}",
            draft=True,
            config=_CONFIG,
            checks=checks,
        )
        member.is_embedded = False
        members.append(member)
    return members


def _save(path: Path, text: str) -> None:
    with write_file(path, DataDirectoryRefused, replace=True) as file:
        file.write(text.encode())


def _is_ready(nodes: Sequence[Node[Any]]) -> bool:
    statuses = [node.status() for node in nodes]
    return all(status.leader and len(status.voters) == len(nodes) for status in statuses)


async def _wait(stop: asyncio.Event, parent: int, seconds: float) -> None:
    with suppress(TimeoutError):
        await asyncio.wait_for(stop.wait(), seconds)
    if os.getppid() != parent:
        stop.set()


async def _stop_together(nodes: Sequence[Node[Any]]) -> None:
    """Take all snapshots after the same entry, so that no member replays it with edited code."""
    with suppress(TimeoutError):
        async with asyncio.timeout(_SETTLE_TIMEOUT):
            while len({node.status().applied_index for node in nodes}) > 1:  # noqa: ASYNC110 - under load, they are equal only briefly
                await asyncio.sleep(0)
    for node in nodes:
        with suppress(RaftError):  # It has stopped already.
            node.admin.take_snapshot()
        node.host.halt(Stopped("the draft has stopped"))


# --- the output -----------------------------------------------------------------------------------


def _instructions(kind: type, directory: Path, port: int, token: str) -> str:
    name = kind.__name__
    shell = [f"export WRAFT_DATA={shlex.quote(str((directory / '0').absolute()))}"]
    for method in [command for command in commands_of(kind).values() if not command.timer_only][:1]:
        arguments = "".join(f', "{parameter}": ...' for parameter in method.parameter_types)
        shell.append(f"""wraft propose '{{"type": "{method.name}"{arguments}}}'""")
    shell += [
        f"wraft query {name}"
        for name, query in queries_of(kind).items()
        if not query.parameter_types
    ][:1]
    shell.append("wraft state")
    return "\n".join(
        [
            f"{name} is running as a draft on three members, with its data in {directory}",
            "\nConnect from Python:\n",
            "    from wraft.node import Client",
            f'    client = Client({name}, "{HOST}:{port}", "{token}")',
            "\nOr from another terminal:\n",
            *(f"    {line}" for line in shell),
            "\nSaving a file restarts the members, which keep their data. Press Ctrl-C to stop.",
        ]
    )


def _show_command(command: object, outcome: object) -> None:
    call = _shortened(command)
    if isinstance(outcome, Refused):
        text = f"{call} was refused: {outcome}"
    elif isinstance(outcome, Exception):
        error = traceback.TracebackException.from_exception(outcome)
        frames = [frame for frame in error.stack if not Path(frame.filename).is_relative_to(_CORE)]
        lines = [*traceback.format_list(frames), *error.format_exception_only()]
        text = f"{call} has failed:\n{''.join(lines).rstrip()}"
    else:
        text = f"{call} -> {_shortened(outcome)}"
    click.echo(escape_controls(text))


def _shortened(value: object) -> str:
    shortener = reprlib.Repr()
    shortener.maxother = shortener.maxstring = _MAX_SHOWN
    shortener.maxlist = shortener.maxdict = shortener.maxtuple = shortener.maxset = 20
    return shortener.repr(value)


@cache
def _show_once(text: str) -> None:
    """All three members find the same mistakes."""
    click.echo(escape_controls(text))


def _main(reference: str, directory: str, port: str, *flags: str) -> None:
    logging.basicConfig(format="%(levelname)s %(name)s: %(message)s", level=logging.INFO)
    for name in "wraft", "filelock":
        logging.getLogger(name).setLevel(logging.WARNING)
    try:
        asyncio.run(run_draft(reference, Path(directory), int(port), is_restart=bool(flags)))
    except (RaftError, OSError) as error:
        where = f", which is {directory}" if isinstance(error, UnsupportedVersion) else ""
        sys.exit(f"{error}{where}")
    except KeyboardInterrupt:  # It came during the import.
        sys.exit(130)


if __name__ == "__main__":
    _main(*sys.argv[1:])
