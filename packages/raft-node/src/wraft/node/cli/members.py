"""`wraft members`, `transfer` and `snapshot`: administration of a running cluster."""

from __future__ import annotations

import argparse
from functools import partial
from typing import Final

from wraft.core import NodeId, Status, is_keeper
from wraft.node.cli.options import (
    InvalidArgument,
    add_request_options,
    find_member,
    write_json,
    write_line,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode
from wraft.node.member.requests import (
    ChangeMembers,
    GetStatus,
    Keep,
    TakeSnapshot,
    Transfer,
)

CHANGE_TIMEOUT: Final = 60.0


def add_members_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the subcommands of `members`."""
    subparsers = parser.add_subparsers(dest="change", required=True, metavar="COMMAND")

    def add(name: str, text: str) -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(name, help=text, description=text)
        add_request_options(subparser, timeout=CHANGE_TIMEOUT)
        return subparser

    add("list", "show all members")
    change = add("add", "make running members voters")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("remove", "remove members for ever: their ids cannot be used again")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("replace", "remove a voter, and make another member a voter")
    change.add_argument("old", metavar="OLD")
    change.add_argument("new", metavar="NEW")
    change = add("demote", "make voters learners: they receive all entries and do not vote")
    change.add_argument("ids", nargs="+", metavar="ID")
    change = add("target", "set how many voters the cluster grows to by itself")
    change.add_argument("size", type=int, metavar="N", help="an odd number; 0: use --target-size")
    change = add("keep", "let the member's keepers vote in place of all members")
    mode = change.add_mutually_exclusive_group()
    mode.add_argument(
        "--off",
        action="store_true",
        help="return the votes to the members, and delete the copies. The members need another "
        "network than the keepers then",
    )
    mode.add_argument(
        "--replace",
        action="store_true",
        help="delete a copy of another cluster with this key, or from before a forcing. Its writes "
        "are lost. Also go on with fewer keepers than before",
    )


@subcommand("members", add_members_arguments)
def members(options: argparse.Namespace) -> ExitCode:
    """List the members, or change them."""
    member = find_member(options)
    if options.change == "list":
        return _list(call_member(member, GetStatus()).status, as_json=options.json)
    if options.change == "keep":
        voters = call_member(member, Keep(options.timeout, options.off, options.replace))
        if options.json:
            write_json({"voters": voters})
        elif options.off:
            write_line("Done. The members vote, and the keepers connect them no more.")
        else:
            write_line("Done. The keepers vote, and any member can write alone.")
        return ExitCode.DONE
    index = call_member(member, _request(options))
    if options.json:
        write_json({"configuration_index": index})
    else:
        write_line(f"Done. Entry {index} has the new members.")
    return ExitCode.DONE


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


def roles(status: Status) -> dict[NodeId, str]:
    """Return the role of each member in the configuration, voters first."""
    found = {node_id: "keeper" if is_keeper(node_id) else "voter" for node_id in status.voters}
    found |= {node_id: "leaving" for node_id in status.outgoing if node_id not in found}
    found |= {node_id: "learner" for node_id in status.learners if node_id not in found}
    if status.leader in found:
        found[status.leader] = "leader"
    return found


def _list(status: Status, *, as_json: bool) -> ExitCode:
    if as_json:
        names = ("voters", "outgoing", "learners", "tombstones", "target_size", "settled", "leader")
        write_json({name: getattr(status, name) for name in names})
    else:
        for node_id, role in roles(status).items():
            write_line(f"{node_id}  {role}")
    return ExitCode.DONE


def add_transfer_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `transfer`."""
    parser.add_argument(
        "to", nargs="?", metavar="ID", help="a voter (default: the one with the longest log)"
    )
    add_request_options(parser)


@subcommand("transfer", add_transfer_arguments)
def transfer(options: argparse.Namespace) -> ExitCode:
    """Make another voter the leader."""
    leader = call_member(find_member(options), Transfer(options.timeout, options.to))
    if options.json:
        write_json({"leader": leader})
    else:
        write_line(f"{leader} is the leader now.")
    return ExitCode.DONE


@subcommand("snapshot", partial(add_request_options, timeout=CHANGE_TIMEOUT))
def snapshot(options: argparse.Namespace) -> ExitCode:
    """Replace the member's journal by a snapshot."""
    index = call_member(find_member(options), TakeSnapshot(options.timeout))
    if options.json:
        write_json({"snapshot_index": index})
    else:
        write_line(f"Stored a snapshot of all entries up to {index}.")
    return ExitCode.DONE
