"""The `wraft` command. To start quickly, it imports only the subcommand that is being run."""

import gc
import io
import os
import sys
from collections.abc import Sequence
from importlib.util import find_spec
from pkgutil import resolve_name
from typing import Any, Final

import click

from wraft.cli.options import CLIENT_TOKEN, hide_secrets, how_to_install


class Lazy(click.Command):
    """Stands in for a subcommand until it is run.

    :param reference: "module:name" of the real command, relative to `wraft`
    """

    def __init__(self, reference: str, summary: str) -> None:
        super().__init__(None, short_help=summary)
        self.reference = reference

    def load(self) -> click.Command:
        """Import the real command."""
        command: click.Command = resolve_name(f"wraft.{self.reference}")
        return command

    def make_context(self, info_name: str | None, *args: Any, **extra: Any) -> click.Context:
        if os.name == "nt" and info_name in _NOT_ON_WINDOWS:
            raise click.UsageError(f"`wraft {info_name}` does not run on Windows: use Linux or WSL")
        package = self.reference.partition(".")[0]
        if find_spec(f"wraft.{package}") is None:
            advice = how_to_install("" if package in {"node", "coordination"} else package)
            raise click.UsageError(f"`wraft {info_name}` is not installed. {advice}")
        if info_name in GROUPS["web"] and any(CLIENT_TOKEN.search(word) for word in args[0]):
            raise click.UsageError(f"`wraft {info_name}` does not accept a client token")
        command = self.load()
        if not gc.isenabled():  # See `main`.
            gc.freeze()
            gc.enable()
        return command.make_context(info_name, *args, **extra)


GROUPS: Final = {
    "everyday": {
        "status": Lazy("node._cli.status:status", "show the status of a member and its cluster"),
        "put": Lazy("coordination._cli.keys:put", "set a key in the key/value store"),
        "get": Lazy("coordination._cli.keys:get", "print the value of a key, or list keys"),
        "delete": Lazy("coordination._cli.keys:delete", "delete a key"),
        "lock": Lazy("coordination._cli.lock:run", "run a command while holding a lock"),
        "propose": Lazy("node._cli.state:propose", "apply a command to the state"),
        "query": Lazy("node._cli.state:query", "run a query of the state"),
        "state": Lazy("node._cli.state:state", "print the replicated state as JSON"),
    },
    "cluster": {
        "dev": Lazy("node._cli.dev:dev", "try a State on three local members while you edit it"),
        "new": Lazy("node._cli.credentials:new", "generate a key for a new cluster"),
        "run": Lazy("node._cli.run:run", "run a member until SIGTERM or Ctrl-C"),
        "init": Lazy("node._cli.admin:init", "initialize a cluster of running members"),
        "wait": Lazy("node._cli.status:wait", "wait until all voters are up and in sync"),
        "release": Lazy("cli._release:release", "save a State's code, to update a cluster"),
        "members": Lazy("node._cli.admin:members", "list or change the members"),
        "token": Lazy("node._cli.credentials:token", "create, list or revoke client tokens"),
        "transfer": Lazy("node._cli.admin:transfer", "make another voter the leader"),
        "snapshot": Lazy("node._cli.admin:snapshot", "compact the journal now"),
    },
    "recovery": {
        "doctor": Lazy("node._cli.doctor:doctor", "diagnose problems and suggest fixes"),
        "backup": Lazy("node._cli.backup:backup", "back up a running cluster to a file"),
        "restore": Lazy("node._cli.backup:restore", "create a new cluster from a backup"),
        "set-time-back": Lazy("node._cli.admin:set_time_back", "undo the effect of a wrong clock"),
        "force-new-cluster": Lazy(
            "node._cli.force_new_cluster:run", "recover from a lost majority or a stuck entry"
        ),
    },
    "web": {
        "web": Lazy("web._tools.cli:web", "create, serve and build a browser app"),
        "introducer": Lazy(
            "introducer.cli:introducer", "run the server through which members find each other"
        ),
        "keeper": Lazy("keeper._cli:keeper", "list or delete the copies that a keeper stores"),
    },
}
"""All subcommands, under the headings of `--help`."""

COMMANDS: Final = {name: command for group in GROUPS.values() for name, command in group.items()}

_NOT_ON_WINDOWS: Final = frozenset({"dev", "run", "lock", "doctor", "restore", "introducer"})
"""These need signals, Unix sockets or Unix users."""


class _Root(click.Group):
    def format_commands(self, _ctx: click.Context, formatter: click.HelpFormatter) -> None:
        for heading, group in GROUPS.items():
            with formatter.section(heading):
                formatter.write_dl(
                    [(name, command.short_help or "") for name, command in group.items()]
                )


@click.group(cls=_Root, commands=COMMANDS, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(package_name="wraft-cli", message="%(version)s")
def _root() -> None:
    """Replicated state for servers and browser windows. See `wraft COMMAND --help` for details."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand, and return its exit code. A subcommand that returns None has succeeded.

    :param arguments: the command line without the program name. Defaults to `sys.argv[1:]`
    """
    if arguments is None:
        arguments = sys.argv[1:]
        # Modules are never freed, so the garbage collector can skip them, now and at exit.
        gc.disable()
    try:
        return int(_root.main(arguments, "wraft", standalone_mode=False) or 0)
    except click.ClickException as error:
        message = io.StringIO()
        error.show(message)
        sys.stderr.write(hide_secrets(message.getvalue()))
        return error.exit_code
    except click.Abort:  # Ctrl-C
        return 130
