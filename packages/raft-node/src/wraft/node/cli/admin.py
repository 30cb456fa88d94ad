"""`wraft init`, `members`, `transfer` and `snapshot`: administration of a running cluster."""

from __future__ import annotations

import argparse
import time
from typing import Final

from wraft.node.cli.status import roles
from wraft.node.cli.subcommand import (
    InvalidArgument,
    add_request_options,
    find_member,
    subcommand,
    whole_number,
    write_result,
)
from wraft.node.client.client import Connector
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.member.requests import (
    ChangeMembers,
    GetStatus,
    Init,
    Keep,
    TakeSnapshot,
    Transfer,
)

CHANGE_TIMEOUT: Final = 60.0
"""The default `--timeout` of commands that change the cluster, in seconds."""
_POLL_INTERVAL: Final = 0.1


def _add_init_arguments(parser: argparse.ArgumentParser) -> None:
    parser.epilog = (
        "Start the members with `wraft run`, then run this command once against any one of them. "
        "It waits until --target-size members are connected, and fails if any of them already "
        "knows of a cluster. With a key from `wraft new --kept`, the keepers become the "
        "voters immediately. Never put this command in a startup script."
    )
    add_request_options(parser, timeout=CHANGE_TIMEOUT)
    parser.add_argument(
        "--alone",
        action="store_true",
        help="do not wait for the other members, which can join later. If they are unreachable and "
        "already have a cluster, this creates a second one",
    )


@subcommand("init", _add_init_arguments, writes=True)
def init(options: argparse.Namespace) -> ExitCode:
    """Ask a member to initialize the cluster."""
    cluster = _request_init(
        find_member(options, takes_token=False), options.timeout, alone=options.alone
    )
    return write_result(options, f"Initialized the cluster {cluster}.", cluster=cluster)


def _request_init(member: Connector, seconds: float, *, alone: bool) -> str:
    """Retry while the member is still starting. A request that was sent is never retried."""
    end = time.monotonic() + seconds
    while True:
        try:
            return call_member(member, Init(seconds, alone))
        except RequestFailed as error:
            seconds = end - time.monotonic() - _POLL_INTERVAL
            if error.code != ExitCode.NOT_RUNNING or seconds <= 0:
                raise
        time.sleep(_POLL_INTERVAL)


def _add_members_arguments(parser: argparse.ArgumentParser) -> None:
    subparsers = parser.add_subparsers(dest="change", required=True, metavar="COMMAND")

    def add(name: str, text: str) -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(name, help=text, description=text)
        add_request_options(subparser, timeout=CHANGE_TIMEOUT)
        return subparser

    add("list", "show all members")
    change = add("add", "add running members as voters")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("remove", "remove members permanently; their ids cannot be reused")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("replace", "replace a voter with another member")
    change.add_argument("old", metavar="OLD")
    change.add_argument("new", metavar="NEW")
    change = add("demote", "demote voters to learners, which receive the log but do not vote")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("target", "set the number of voters that the cluster grows to automatically")
    change.add_argument(
        "size", type=whole_number, metavar="N", help="an odd number, or 0 to use --target-size"
    )
    change = add("keep", "make this member's keepers the only voters of a kept cluster")
    change.add_argument(
        "--replace",
        action="store_true",
        help="delete a keeper's copy, losing its writes, if it belongs to another cluster with "
        "this key or predates a forced recovery. Also required to continue with fewer keepers than "
        "before",
    )


@subcommand("members", _add_members_arguments, writes=True)
def members(options: argparse.Namespace) -> ExitCode:
    """List the members, or change them."""
    member = find_member(options)
    if options.change == "list":
        status = call_member(member, GetStatus()).status
        names = ("voters", "outgoing", "learners", "tombstones", "target_size", "settled", "leader")
        text = "\n".join(f"{node_id}  {role}" for node_id, role in roles(status).items())
        return write_result(options, text, **{name: getattr(status, name) for name in names})
    if options.change == "keep":
        voters = call_member(member, Keep(options.timeout, options.replace))
        text = "Done. The keepers vote, and any member can write alone."
        return write_result(options, text, voters=voters)
    index = call_member(member, _request(options))
    text = f"Done. The new membership was committed in entry {index}."
    return write_result(options, text, configuration_index=index)


def _request(options: argparse.Namespace) -> ChangeMembers:
    timeout = options.timeout
    match options.change:
        case "add":
            return ChangeMembers(timeout, add=tuple(options.ids))
        case "remove":
            return ChangeMembers(timeout, remove=tuple(options.ids))
        case "replace":
            return ChangeMembers(timeout, replace={options.old: options.new})
        case "demote":
            return ChangeMembers(timeout, demote=tuple(options.ids))
        case _:
            if options.size < 0 or (options.size and options.size % 2 == 0):
                raise InvalidArgument(
                    f"the target size must be an odd number or 0, not {options.size}"
                )
            return ChangeMembers(timeout, target_size=options.size)


def _add_transfer_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "to", nargs="?", metavar="ID", help="a voter (default: the one with the longest log)"
    )
    add_request_options(parser)


@subcommand("transfer", _add_transfer_arguments, writes=True)
def transfer(options: argparse.Namespace) -> ExitCode:
    """Make another voter the leader."""
    leader = call_member(find_member(options), Transfer(options.timeout, options.to))
    return write_result(options, f"{leader} is the leader now.", leader=leader)


def _add_snapshot_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--accept-replay",
        action="store_true",
        help="continue with a replayed state that differs from the earlier one, which is then lost",
    )
    add_request_options(parser, timeout=CHANGE_TIMEOUT)


@subcommand("snapshot", _add_snapshot_arguments, writes=True)
def snapshot(options: argparse.Namespace) -> ExitCode:
    """Replace the member's journal with a snapshot."""
    index = call_member(find_member(options), TakeSnapshot(options.timeout, options.accept_replay))
    text = f"Stored a snapshot of all entries up to {index}."
    return write_result(options, text, snapshot_index=index)
