"""The command `wraft`. It finds a subcommand, and imports nothing else.

A package adds a subcommand with an entry point in the group `wraft.commands`. The entry point is a
function that takes the arguments after the subcommand's name, and returns the exit code.
"""

import argparse
import gc
import os
import sys
from collections.abc import Callable, Sequence
from importlib import import_module
from pathlib import Path
from typing import Final

COMMANDS: Final = {
    "wraft-node": {
        "new": "create the cluster key of a new cluster",
        "run": "run a member until SIGTERM or Ctrl-C",
        "init": "found the cluster, once, when its members run",
        "status": "show a member, live in a terminal",
        "wait": "wait until the cluster is complete",
        "doctor": "look for faults, and say what to do",
        "put": "key/value store: set a key",
        "get": "key/value store: print the value of a key",
        "delete": "key/value store: delete a key",
        "watch": "key/value store: print each change",
        "lock": "run a command while a lock is held",
        "propose": "apply a command to the state",
        "state": "print the replicated state as JSON",
        "members": "list or change the members",
        "token": "create, list or revoke the tokens of clients",
        "key": "replace the cluster key",
        "transfer": "make another voter the leader",
        "snapshot": "compact the journal now",
        "force-new-cluster": "continue without a lost majority, or past a stuck entry",
    },
    "wraft-web": {"web": "make an app for browsers, serve it, and build its site"},
    "wraft-introducer": {"introducer": "run the server through which members find each other"},
}
"""What our subcommands do, by the distribution that has them. `--help` need not import them."""

SUMMARIES: Final = {name: text for commands in COMMANDS.values() for name, text in commands.items()}

_NOT_ON_WINDOWS: Final = frozenset({"run", "lock", "doctor", "introducer"})
"""These need signals or Unix sockets."""

_GROUP: Final = "wraft.commands"
_Command = Callable[[Sequence[str]], int]


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand, and return its exit code.

    :param arguments: without the program's name. None: those of this process
    :raises SystemExit: the arguments cannot be parsed, or `--help` was given
    """
    if arguments is not None:
        return _find(arguments)(arguments[1:])
    # Modules stay for ever: the garbage collector need not look at them, now or at the exit.
    gc.disable()
    command = _find(sys.argv[1:])
    gc.freeze()
    gc.enable()
    return command(sys.argv[2:])


def _find(arguments: Sequence[str]) -> _Command:
    """Import the subcommand that the first argument names."""
    if os.name == "nt" and arguments and arguments[0] in _NOT_ON_WINDOWS:
        make_parser().error(f"`wraft {arguments[0]}` does not run on Windows: use Linux, or WSL")
    return (_find_ours(arguments[0]) if arguments else None) or _find_any(arguments[:1])


def _find_ours(name: str) -> _Command | None:
    """Read an entry point from the metadata of our own distributions. None: it was not found.

    `importlib.metadata` takes 40 ms for this, a quarter of all that `wraft get` needs.
    """
    for folder in sys.path:
        for file in Path(folder).glob("wraft_*.dist-info/entry_points.txt"):
            group = file.read_text("utf-8").partition(f"[{_GROUP}]\n")[2].partition("\n[")[0]
            for line in group.splitlines():
                key, _, target = line.partition(" = ")
                if key == name and name in SUMMARIES:
                    module, _, function = target.partition(":")
                    command: _Command = getattr(import_module(module), function)
                    return command
    return None


def _find_any(arguments: Sequence[str]) -> _Command:
    """Look at all distributions. Exits with the help, the version, or an error."""
    from importlib.metadata import entry_points  # noqa: PLC0415  see `_find_ours`

    parser = make_parser()
    name = parser.parse_args(arguments).command
    for point in entry_points(group=_GROUP, name=name):
        command: _Command = point.load()
        return command
    for distribution, commands in COMMANDS.items():
        if name in commands:
            parser.error(f"`wraft {name}` needs the package {distribution}, which is not installed")
    return parser.error(f"there is no command {name!r}: `wraft --help` lists them")


def make_parser() -> argparse.ArgumentParser:
    """Make the parser of the first argument. Its help lists the installed subcommands."""
    from importlib.metadata import entry_points, version  # noqa: PLC0415  see `_find_ours`

    installed = entry_points(group=_GROUP).names
    names = [*(name for name in SUMMARIES if name in installed), *sorted(installed - {*SUMMARIES})]
    lines = [f"  {name:19}{SUMMARIES.get(name, '')}" for name in names]
    parser = argparse.ArgumentParser(
        prog="wraft",
        usage="wraft COMMAND ...",
        description="Replicated state for servers and browser windows.",
        epilog="\n".join(["commands:", *lines]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("command", metavar="COMMAND", help="`wraft COMMAND --help` describes it")
    parser.add_argument("--version", action="version", version=version("wraft-cli"))
    return parser
