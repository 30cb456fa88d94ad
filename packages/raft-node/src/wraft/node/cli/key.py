"""`wraft key`: replace the cluster key, and give it to a member that has missed that."""

from __future__ import annotations

import argparse
import os
import tempfile
from pathlib import Path
from typing import Final

from wraft.node.cli.force_new_cluster import stopped_member
from wraft.node.cli.options import (
    KEY_VARIABLE,
    InvalidArgument,
    add_data_option,
    add_json_option,
    cluster_key,
    data_directory,
    seconds,
    write_json,
    write_line,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.command_connection import call_member
from wraft.node.data_directory import sync_directory
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.member.stored_keys import adopt_key
from wraft.node.service.control_socket import LocalConnector
from wraft.node.service.requests import RotatedKey, RotateKey
from wraft.transport.common.cluster_key import Durability, cluster_name, new_key

_ROTATE: Final = "replace the cluster key while the cluster runs, or finish that after a crash"
_ADOPT: Final = "give the new key to a stopped member that has missed a rotation, or to a backup"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the subcommands of `key`."""
    subparsers = parser.add_subparsers(dest="action", required=True, metavar="COMMAND")
    rotate = subparsers.add_parser("rotate", help=_ROTATE, description=_ROTATE)
    rotate.add_argument(
        "--out",
        type=Path,
        required=True,
        metavar="FILE",
        help="where the new key is written first. If the file exists, its key is the new one",
    )
    rotate.add_argument(
        "--wait",
        type=seconds,
        default=10.0,
        metavar="SECONDS",
        help="how long to wait for members that are away. Then they are left out (default: "
        "%(default)g)",
    )
    rotate.add_argument(
        "--timeout",
        type=seconds,
        default=60.0,
        metavar="SECONDS",
        help="how long to wait for the cluster besides (default: %(default)g)",
    )
    adopt = subparsers.add_parser("adopt", help=_ADOPT, description=_ADOPT)
    adopt.add_argument(
        "--key-file",
        type=Path,
        metavar="FILE",
        help=f"a file with the new key (default: ${KEY_VARIABLE})",
    )
    for subparser in (rotate, adopt):
        add_data_option(subparser)  # No --server: who has the old key could take that connection.
        add_json_option(subparser)


@subcommand("key", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Rotate the key, or adopt one."""
    directory = data_directory(options)
    if options.action == "rotate":
        result = _rotate(directory, options)
        if options.json:
            write_json(result)
        else:
            _describe(result, options.out)
        return ExitCode.DONE
    key = cluster_key(None, options.key_file)
    with stopped_member(directory) as member:
        is_new = adopt_key(directory, key, member.identity.cluster_name)
    node_id, name = member.identity.node_id, cluster_name(key)
    if options.json:
        write_json({"member": node_id, "cluster_name": name, "was_done": not is_new})
    else:
        write_line(
            f"Done. Start {node_id} with this key."
            if is_new
            else f"{node_id} has this key already: nothing was changed."
        )
        write_line(
            "It is the right one if `wraft status` at a member that runs shows the cluster name "
            f"{name}. If not, nothing is lost: adopt the right one."
        )
    return ExitCode.DONE


def _rotate(directory: Path, options: argparse.Namespace) -> RotatedKey:
    if not options.out.exists():
        _create_key_file(options.out)
    if not options.out.is_file():  # A read of /dev/stdout would never end.
        raise InvalidArgument("--out must be a regular file: the key has to outlast a crash")
    try:
        key = cluster_key(None, options.out)
    except InvalidArgument:
        raise InvalidArgument(
            "--out: the file exists, but no cluster key can be read from it: give another one"
        ) from None
    request = RotateKey(key, options.wait + options.timeout, options.wait)
    try:
        return call_member(LocalConnector(directory), request, RotatedKey)
    except RequestFailed as error:
        if error.error != "NoAnswer":
            raise
        message = "the member has stopped or is frozen. Run the command again, with the same --out"
        raise RequestFailed(error.code, error.error, message) from error


def _create_key_file(path: Path) -> None:
    """After a crash the file is complete, or does not exist. Only this user can read it."""
    try:
        with tempfile.NamedTemporaryFile("w", dir=path.parent, prefix=f".{path.name}.") as draft:
            draft.write(f"{new_key(Durability.DISK)}\n")
            draft.flush()
            os.fsync(draft.fileno())
            os.link(draft.name, path)  # Unlike a rename, it never replaces a file.
        sync_directory(path.parent)
    except OSError as error:
        raise InvalidArgument(f"--out: {path} cannot be created: {error.strerror}") from error


def _describe(result: RotatedKey, file: Path) -> None:
    if result.was_done:
        write_line(f"The key in {file} is in use already. For another one, give --out a new file.")
    else:
        write_line(f"The cluster key was rotated. The new one is in {file}.")
    write_line(f"These members have it, and refuse the old one: {', '.join(result.members)}.")
    if result.late:
        write_line(
            f"These have it, and drop the old one when they return: {', '.join(result.late)}."
        )
    if result.unconfirmed:
        write_line(
            f"These may have it, too, but have left: {', '.join(result.unconfirmed)}. If you do "
            "not trust one, remove it, and rotate again with another file."
        )
    if result.left_out:
        write_line(
            f"These took no part: {', '.join(result.left_out)}. If one has the old key, stop it, "
            "and run `wraft key adopt` there with the new one. Or remove it. If the old key has "
            "leaked, a thief can change its data while it runs: then delete its data directory."
        )
    write_line("Put the new key into the key file of each member, and restart one after the other.")
