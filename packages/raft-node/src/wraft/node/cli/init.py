"""`wraft init` founds a cluster, once."""

from __future__ import annotations

import argparse
import time
from typing import Final

from wraft.node.cli.options import add_request_options, find_member, write_json, write_line
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.client import Connector
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.member.requests import Init

_POLL_INTERVAL: Final = 0.1


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `init`."""
    parser.epilog = (
        "Start the members with `wraft run`, and give this command to one of them. It waits until "
        "as many are connected as --target-size says, and refuses if one of them knows a cluster. "
        "If --keeper is the member's only network, the keepers get the votes at once. "
        "Never put it into a script that runs at each start."
    )
    add_request_options(parser, timeout=60.0)
    parser.add_argument(
        "--alone",
        action="store_true",
        help="do not wait for the other members: they join later. If they have a cluster already "
        "and are out of reach, this makes a second one",
    )


@subcommand("init", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Ask a member to found the cluster."""
    cluster = _found(find_member(options, takes_token=False), options.timeout, alone=options.alone)
    if options.json:
        write_json({"cluster": cluster})
    else:
        write_line(f"Founded the cluster {cluster}.")
    return ExitCode.DONE


def _found(member: Connector, seconds: float, *, alone: bool) -> str:
    """Wait for the member, if it is just starting. A request that was sent is not repeated."""
    end = time.monotonic() + seconds
    while True:
        try:
            return call_member(member, Init(seconds, alone))
        except RequestFailed as error:
            seconds = end - time.monotonic() - _POLL_INTERVAL
            if error.code != ExitCode.NOT_RUNNING or seconds <= 0:
                raise
        time.sleep(_POLL_INTERVAL)
