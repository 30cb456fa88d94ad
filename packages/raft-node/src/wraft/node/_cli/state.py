"""`wraft propose`, `query` and `state` work with any State, using JSON for their values."""

import sys

import click
import msgspec

from wraft.cli.options import option
from wraft.node._cli.subcommand import (
    InvalidArgument,
    Options,
    Subcommand,
    find_member,
    request_options,
    write_json,
)
from wraft.node._client.command_connection import call_member
from wraft.node._member.state_requests import GetState, Propose, RunQuery
from wraft.transport.common import JsonDecoder


@click.command(cls=Subcommand, writes=True)
@click.argument("command_json", metavar="JSON")
@request_options()
def propose(options: Options, command_json: str) -> None:
    """Apply a command to the state, and print its result.

    JSON is a command such as {"type": "add", "id": "...", "title": "..."}, or - for standard input.
    """
    try:
        text = sys.stdin.buffer.read().decode("utf-8-sig") if command_json == "-" else command_json
        command = bytes(JsonDecoder(msgspec.Raw).decode(text))
    except UnicodeDecodeError:
        raise InvalidArgument("standard input is not UTF-8 text: save it as UTF-8") from None
    except msgspec.DecodeError as error:
        raise InvalidArgument(f"the command is not valid JSON: {error}") from error
    result = call_member(find_member(options), Propose(command, options.timeout))
    write_json(result)


@click.command(cls=Subcommand)
@click.argument("name")
@click.argument("arguments", metavar="[JSON]", default="{}")
@request_options()
def query(options: Options, name: str, arguments: str) -> None:
    """Run the state's query NAME, and print its result.

    JSON has the query's arguments, such as {"seat": "A1"}.
    """
    request = RunQuery(name, arguments.encode(errors="replace"), options.timeout)
    write_json(call_member(find_member(options), request))


@click.command(cls=Subcommand)
@option(
    "--local",
    "read this member's local copy, which works without a leader but may be stale (default: a "
    "linearizable read)",
)
@request_options()
def state(options: Options, *, local: bool) -> None:
    """Print the replicated state as JSON."""
    replicated = call_member(find_member(options), GetState(options.timeout, local))
    write_json(replicated, indent=0 if options.json else 2)
