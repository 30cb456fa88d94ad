"""The command `wraft`. It finds a subcommand, and imports nothing else.

A package adds a subcommand with an entry point in the group `wraft.commands`. The entry point is a
function that takes the arguments after the subcommand's name, and returns the exit code.
"""

import argparse
import sys
from collections.abc import Sequence
from importlib.metadata import entry_points, version
from typing import Final

COMMANDS: Final = {
    "wraft-node": {
        "new": "create the cluster key of a new cluster",
        "run": "run a member until SIGTERM or Ctrl-C",
        "status": "show a member, live in a terminal",
        "wait": "wait until the cluster is complete",
        "connect": "connect a device without a network service, by codes",
        "doctor": "look for faults, and say what to do",
        "put": "key/value store: set a key",
        "get": "key/value store: print the value of a key",
        "delete": "key/value store: delete a key",
        "watch": "key/value store: print each change",
        "lock": "run a command while a lock is held",
        "propose": "apply a command to the state",
        "state": "print the replicated state as JSON",
        "members": "list or change the members",
        "transfer": "make another voter the leader",
        "replace-cluster": "choose this of two clusters with the same key",
        "upgrade": "use a new version of the state",
        "snapshot": "compact the journal now",
        "force-new-cluster": "continue without a lost majority",
    },
    "wraft-web": {"web": "make an app for browsers, serve it, and build its site"},
    "wraft-introducer": {"introducer": "run the server through which members find each other"},
}
"""What our subcommands do, by the distribution that has them. `--help` need not import them."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand, and return its exit code.

    :param arguments: without the program's name. None: those of this process
    :raises SystemExit: the arguments cannot be parsed, or `--help` was given
    """
    arguments = sys.argv[1:] if arguments is None else arguments
    installed = entry_points(group="wraft.commands")
    parser = _parser(installed.names)
    name = parser.parse_args(arguments[:1]).command
    if name in installed.names:
        return int(installed[name].load()(arguments[1:]))
    for distribution, commands in COMMANDS.items():
        if name in commands:
            parser.error(f"`wraft {name}` needs the package {distribution}, which is not installed")
    return parser.error(f"there is no command {name!r}: `wraft --help` lists them")


def _parser(installed: set[str]) -> argparse.ArgumentParser:
    ours = {name: text for commands in COMMANDS.values() for name, text in commands.items()}
    names = [*(name for name in ours if name in installed), *sorted(installed - ours.keys())]
    parser = argparse.ArgumentParser(
        prog="wraft",
        usage="wraft COMMAND ...",
        description="Replicated state for servers and browser windows.",
        epilog="\n".join(["commands:", *(f"  {name:17}{ours.get(name, '')}" for name in names)]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("command", metavar="COMMAND", help="`wraft COMMAND --help` describes it")
    parser.add_argument("--version", action="version", version=version("wraft-cli"))
    return parser
