"""What all subcommands do alike: parse their arguments, and turn an error into an exit code."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NoReturn

import msgspec

from wraft.cli import COMMANDS
from wraft.coordination import CoordinationError
from wraft.core import InvalidConfig, RaftError
from wraft.node.cli.options import InvalidArgument
from wraft.node.errors import ExitCode, NodeError, exit_code_of, name_of_error
from wraft.transport.common.cluster_key import hide_keys

AddArguments = Callable[[argparse.ArgumentParser], None]
Run = Callable[[argparse.Namespace], int]

EXIT_CODES: Final = (
    "Exit codes: 0 done; 1 refused or failed, nothing was changed; 2 wrong usage; 3 no member runs "
    "there; 4 outcome unknown; 5 no leader, nothing was changed; 6 this member was removed; 7 get: "
    "no such key; 8 a copy of this member has been used; 9 the lock was lost; 10 status: the "
    "cluster is degraded; 11 the token lacks a right; 20 another program has the lock. Otherwise "
    "`lock` has the exit code of its command."
)


def subcommand(name: str, add_arguments: AddArguments) -> Callable[[Run], Subcommand]:
    """Make a `Subcommand` of a function that takes the parsed options and returns the exit code."""
    return partial(Subcommand, name, add_arguments)


class _Parser(argparse.ArgumentParser):
    """Errors repeat wrong arguments, and one of them may be the cluster key."""

    def error(self, message: str) -> NoReturn:
        super().error(hide_keys(message))


class Subcommand:
    """One of `wraft.cli.COMMANDS`."""

    def __init__(self, name: str, add_arguments: AddArguments, run: Run) -> None:
        self._name = name
        self._add_arguments = add_arguments
        self._run = run

    def parser(self) -> argparse.ArgumentParser:
        """Make the parser of its arguments."""
        parser = _Parser(f"wraft {self._name}", description=COMMANDS[self._name].summary)
        self._add_arguments(parser)
        return parser

    def __call__(self, arguments: Sequence[str]) -> int:
        """Run it, and return its exit code.

        :raises SystemExit: the arguments cannot be parsed, or `--help` was given
        """
        parser = self.parser()
        parser.epilog = f"{parser.epilog or ''} {EXIT_CODES}"
        options = parser.parse_args(arguments)
        as_json = options.json
        try:
            return self._run(options)
        except (InvalidArgument, InvalidConfig) as error:
            return _fail(ExitCode.USAGE, error, str(error), as_json=as_json)
        except UnicodeEncodeError as error:
            if error.encoding != "utf-8":  # of the terminal, perhaps after a change
                raise
            message = "an argument is not valid UTF-8: encode binary data, for example with base64"
            return _fail(ExitCode.USAGE, InvalidArgument(message), message, as_json=as_json)
        except (NodeError, RaftError, CoordinationError) as error:
            return _fail(exit_code_of(error), error, str(error), as_json=as_json)
        except OSError as error:  # of the network: files have errors of their own
            return _fail(ExitCode.FAILED, error, error.strerror or str(error), as_json=as_json)
        except KeyboardInterrupt:
            return 130


def _fail(code: int, error: Exception, message: str, *, as_json: bool) -> int:
    if code in {ExitCode.USAGE, ExitCode.NOT_RUNNING}:  # These repeat arguments.
        message = hide_keys(message)
    if as_json:
        value = {"error": name_of_error(error), "message": message, "exit": int(code)}
        sys.stderr.write(msgspec.json.encode(value).decode() + "\n")
    else:
        sys.stderr.write(f"wraft: {message}\n")
    return int(code)
