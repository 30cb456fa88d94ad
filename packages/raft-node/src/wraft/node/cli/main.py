"""The entry point of the command `wraft`."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from wraft.coordination import CoordinationError
from wraft.core import InvalidConfig, RaftError
from wraft.node.cli import (
    connect,
    doctor,
    force_new_cluster,
    lock,
    members,
    new,
    run,
    state,
    status,
    values,
)
from wraft.node.cli.arguments import InvalidArgument
from wraft.node.control.client import RequestFailed
from wraft.node.errors import NodeError
from wraft.node.exit_codes import ExitCode, exit_code_of

AddArguments = Callable[[argparse.ArgumentParser], None]
Run = Callable[[argparse.Namespace], int]

_COMMANDS: Final[tuple[tuple[str, str, AddArguments, Run], ...]] = (
    ("new", "create the cluster key of a new cluster", new.add_arguments, new.run),
    ("run", "run a member until SIGTERM or Ctrl-C", run.add_arguments, run.run),
    ("status", "show a member, live in a terminal", status.add_status_arguments, status.status),
    ("wait", "wait until the cluster is complete", status.add_wait_arguments, status.wait),
    (
        "connect",
        "connect a device without a network service, by codes",
        connect.add_arguments,
        connect.run,
    ),
    ("doctor", "look for faults, and say what to do", doctor.add_arguments, doctor.doctor),
    ("put", "key/value store: set a key", values.add_put_arguments, values.put),
    ("get", "key/value store: print the value of a key", values.add_get_arguments, values.get),
    ("delete", "key/value store: delete a key", values.add_delete_arguments, values.delete),
    ("watch", "key/value store: print each change", values.add_watch_arguments, values.watch),
    ("lock", "run a command while a lock is held", lock.add_arguments, lock.run),
    ("propose", "apply a command to the state", state.add_propose_arguments, state.propose),
    ("state", "print the replicated state as JSON", state.add_state_arguments, state.state),
    ("members", "list or change the members", members.add_members_arguments, members.members),
    ("transfer", "make another voter the leader", members.add_transfer_arguments, members.transfer),
    (
        "replace-cluster",
        "choose this of two clusters with the same key",
        members.add_replace_cluster_arguments,
        members.replace_cluster,
    ),
    ("upgrade", "use a new version of the state", members.add_upgrade_arguments, members.upgrade),
    ("snapshot", "compact the journal now", members.add_snapshot_arguments, members.snapshot),
    (
        "force-new-cluster",
        "continue without a lost majority",
        force_new_cluster.add_arguments,
        force_new_cluster.run,
    ),
)

_EPILOG: Final = (
    "Exit codes: 0 done; 1 refused or failed, nothing was changed; 2 wrong usage; 3 no member runs "
    "there; 4 outcome unknown; 5 no leader, nothing was changed; 6 this member was removed; 7 get: "
    "no such key; 8 a newer clone of this member replaced it; 9 the lock was lost. Otherwise "
    "`lock` has the exit code of its command."
)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand and return its exit code.

    :param arguments: without the program's name. None: those of this process
    :raises SystemExit: the arguments cannot be parsed, or `--help` was given
    """
    options = _parser().parse_args(arguments)
    as_json = getattr(options, "json", False) or getattr(options, "log_format", "") == "json"
    command: Run = options.run
    try:
        return command(options)
    except RequestFailed as error:
        return _fail(error.code, error.error, str(error), as_json=as_json)
    except (InvalidArgument, InvalidConfig) as error:
        return _fail(ExitCode.USAGE, type(error).__name__, str(error), as_json=as_json)
    except (NodeError, RaftError, CoordinationError) as error:
        return _fail(exit_code_of(error), type(error).__name__, str(error), as_json=as_json)
    except OSError as error:  # of the network: files have errors of their own
        message = error.strerror or str(error)
        return _fail(ExitCode.FAILED, type(error).__name__, message, as_json=as_json)
    except KeyboardInterrupt:
        return 130


def _fail(code: int, kind: str, message: str, *, as_json: bool) -> int:
    if as_json:
        value = {"error": kind, "message": message, "exit": int(code)}
        sys.stderr.write(msgspec.json.encode(value).decode() + "\n")
    else:
        sys.stderr.write(f"wraft: {message}\n")
    return int(code)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="wraft",
        description="Runs a member of a cluster without a browser, and controls it.",
        epilog=_EPILOG,
    )
    subparsers = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    for name, text, add_arguments, command in _COMMANDS:
        subparser = subparsers.add_parser(name, help=text, description=text)
        add_arguments(subparser)
        subparser.set_defaults(run=command)
    return parser


def __getattr__(name: str) -> Callable[[Sequence[str]], int]:
    if not name.endswith("_") or name.startswith("_"):
        raise AttributeError(name)
    return lambda arguments: main([name[:-1].replace("_", "-"), *arguments])
