"""`wraft new` creates a cluster key; `wraft token` creates, lists and revokes client tokens."""

from __future__ import annotations

import argparse
import datetime as dt
import re
import shlex
from pathlib import Path
from typing import Final

from wraft.node.cli.subcommand import (
    InvalidArgument,
    add_json_option,
    add_request_options,
    find_member,
    format_table,
    subcommand,
    write_result,
)
from wraft.node.client.command_connection import call_member
from wraft.node.data_directory import write_file
from wraft.node.errors import ExitCode
from wraft.node.member.requests import CreateToken, ListTokens, RevokeToken
from wraft.node.service.rights import Rights
from wraft.transport.common.client_token import ClientToken
from wraft.transport.common.cluster_key import Kind, new_key


def _add_new_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--kept",
        action="store_true",
        help="for a cluster in which keepers vote and store the log. This cannot be changed later",
    )
    _add_out_option(parser, "--key-file")
    add_json_option(parser)


@subcommand("new", _add_new_arguments)
def new(options: argparse.Namespace) -> ExitCode:
    """Create a cluster key and print it. It is stored nowhere else."""
    key = new_key(kind=Kind.KEPT if options.kept else Kind.DEVICES)
    if options.out is None:
        return write_result(options, key, cluster_key=key)
    with write_file(options.out, InvalidArgument) as file:
        file.write(f"{key}\n".encode())
    return ExitCode.DONE


def _add_out_option(parser: argparse.ArgumentParser, reader: str) -> None:
    """Add `--out FILE`, for a secret that the option `reader` reads."""
    parser.add_argument(
        "--out",
        type=Path,
        metavar="FILE",
        help=f"write to a new file, readable only by you, for use with {reader}",
    )


# --- tokens ---------------------------------------------------------------------------------------

_UNITS: Final = {"s": 1, "m": 60, "h": 3600, "d": 86_400}


def _add_token_arguments(parser: argparse.ArgumentParser) -> None:
    subparsers = parser.add_subparsers(dest="action", required=True, metavar="COMMAND")

    def add(name: str, text: str) -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(name, help=text, description=text)
        add_request_options(subparser)
        return subparser

    create = add("create", "create a token and print it; it cannot be shown again")
    for right, what in ("read", "read and watch"), ("write", "write, lock, queue and read"):
        create.add_argument(
            f"--{right}",
            action="append",
            type=_prefix,
            default=[],
            metavar="PREFIX",
            help=f"{what} all names with this prefix (can be repeated)",
        )
        create.add_argument(
            f"--{right}-all", action="append_const", const="", dest=right, help=f"{what} all names"
        )
    create.add_argument(
        "--propose", action="store_true", help="read a custom State and propose commands to it"
    )
    create.add_argument(
        "--admin",
        action="store_true",
        help="view the status, take backups, and manage members and tokens. An admin can grant "
        "itself any other right",
    )
    create.add_argument("--name", default="", help="a label for the token list and the log")
    create.add_argument(
        "--expires",
        type=_duration,
        metavar="TIME",
        help="the token's lifetime, such as 90s, 15m, 12h or 30d (default: unlimited)",
    )
    _add_out_option(create, "--token-file")
    add("list", "show all tokens, without their secrets")
    revoke = add("revoke", "revoke a token permanently, ending its connections, watches and locks")
    which = revoke.add_mutually_exclusive_group(required=True)
    which.add_argument("id", nargs="?", metavar="ID", help="as shown by `wraft token list`")
    which.add_argument(
        "--all",
        action="store_true",
        help="revoke all tokens, for example after the cluster key or an --admin token has leaked",
    )


def _prefix(text: str) -> str:
    if not text:  # from an unset variable, for example
        raise argparse.ArgumentTypeError("the prefix is empty: use --read-all or --write-all")
    return text


def _duration(text: str) -> float:
    match = re.fullmatch("([1-9][0-9]{0,5})([smhd])", text)
    if match is None:
        raise argparse.ArgumentTypeError(f"{text} is not a duration like 90s, 15m, 12h or 30d")
    return float(int(match[1]) * _UNITS[match[2]])


@subcommand("token", _add_token_arguments, writes=True)
def token(options: argparse.Namespace) -> ExitCode:
    """Ask a member to create, list or revoke tokens."""
    if options.action == "create":
        return _create(options)
    if options.action == "list":
        tokens = call_member(find_member(options), ListTokens(options.timeout))
        rows = [("ID", "NAME", "STATE", "ENDS (UTC)", "RIGHTS")]
        rows += [(t.id, t.name, t.state, _date(t.ends), _options(t.rights)) for t in tokens]
        return write_result(options, "\n".join(format_table(rows)), tokens=tokens)
    ids = call_member(find_member(options), RevokeToken(options.timeout, options.id))
    text = "All tokens are revoked." if options.all else f"Revoked the token {ids[0]}."
    return write_result(options, text, revoked=ids)


def _create(options: argparse.Namespace) -> ExitCode:
    rights = Rights(tuple(options.read), tuple(options.write), options.propose, options.admin)
    if rights == Rights():
        raise InvalidArgument(
            "specify at least one right: --read PREFIX, --write PREFIX, --propose or --admin"
        )
    member = find_member(options)
    request = CreateToken(options.timeout, rights, options.name, options.expires)
    if options.out is None:
        secret = call_member(member, request)
        return write_result(options, secret, id=ClientToken(secret).id, token=secret)
    with write_file(options.out, InvalidArgument) as file:  # first: a bad path wastes no token
        secret = call_member(member, request)
        file.write(f"{secret}\n".encode())
    token_id = ClientToken(secret).id
    return write_result(options, f"Created the token {token_id}.", id=token_id)


def _date(time: float | None) -> str:
    if time is None:
        return "never"
    try:
        return f"{dt.datetime.fromtimestamp(time, dt.UTC):%Y-%m-%d %H:%M}"
    except (OverflowError, ValueError, OSError):
        return "after 9999"


def _options(rights: Rights) -> str:
    """Return the options that would create a token with these rights."""
    words: list[str] = []
    for option, prefixes in ("--read", rights.read), ("--write", rights.write):
        for prefix in prefixes:
            words += [option, prefix] if prefix else [f"{option}-all"]
    return shlex.join(words + ["--propose"] * rights.propose + ["--admin"] * rights.admin)
