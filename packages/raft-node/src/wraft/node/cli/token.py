"""`wraft token` creates, lists and revokes the tokens of clients."""

from __future__ import annotations

import argparse
import datetime as dt
import re
import shlex
from typing import Final

from wraft.core.checks import printable
from wraft.node.cli.options import (
    InvalidArgument,
    add_out_option,
    add_request_options,
    find_member,
    secret_file,
    write_json,
    write_line,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode
from wraft.node.member.requests import CreateToken, ListTokens, RevokeToken
from wraft.node.service.rights import Rights
from wraft.node.service.tokens import TokenInfo
from wraft.transport.common.client_token import ClientToken

_UNITS: Final = {"s": 1, "m": 60, "h": 3600, "d": 86_400}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the subcommands of `token`."""
    subparsers = parser.add_subparsers(dest="action", required=True, metavar="COMMAND")

    def add(name: str, text: str) -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(name, help=text, description=text)
        add_request_options(subparser)
        return subparser

    create = add("create", "print a new token. Nobody can show it again")
    for right, what in ("read", "read and watch"), ("write", "write, lock, queue and read"):
        create.add_argument(
            f"--{right}",
            action="append",
            default=[],
            metavar="PREFIX",
            help=f"{what} all names that begin with this; '' for all. Can be repeated",
        )
    create.add_argument(
        "--propose", action="store_true", help="propose to a State of your own, and read it"
    )
    create.add_argument(
        "--admin",
        action="store_true",
        help="see the status, and change members and tokens. So it can get all other rights",
    )
    create.add_argument("--name", default="", help="what the list and the log call it")
    create.add_argument(
        "--expires",
        type=_duration,
        metavar="TIME",
        help="after 90s, 15m, 12h or 30d, for example (default: never)",
    )
    add_out_option(create, "--token-file")
    add("list", "show all tokens, without their secrets")
    revoke = add("revoke", "end a token for ever, with its connections and watches")
    which = revoke.add_mutually_exclusive_group(required=True)
    which.add_argument("id", nargs="?", metavar="ID", help="as `list` shows it")
    which.add_argument(
        "--all", action="store_true", help="all tokens, after a leak of the key or of --admin"
    )


def _duration(text: str) -> float:
    match = re.fullmatch("([1-9][0-9]{0,5})([smhd])", text)
    if match is None:
        raise argparse.ArgumentTypeError(f"{text} is not a time like 90s, 15m, 12h or 30d")
    return float(int(match[1]) * _UNITS[match[2]])


@subcommand("token", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Ask a member to do it."""
    if options.action == "create":
        _create(options)
    elif options.action == "list":
        tokens = call_member(find_member(options), ListTokens(options.timeout))
        if options.json:
            write_json({"tokens": tokens})
        else:
            _print_table(tokens)
    else:
        ids = call_member(find_member(options), RevokeToken(options.timeout, options.id))
        if options.json:
            write_json({"revoked": ids})
        else:
            write_line("No token is valid now." if options.all else f"Revoked the token {ids[0]}.")
    return ExitCode.DONE


def _create(options: argparse.Namespace) -> None:
    rights = Rights(tuple(options.read), tuple(options.write), options.propose, options.admin)
    if rights == Rights():
        raise InvalidArgument("give a right: --read PREFIX, --write PREFIX, --propose or --admin")
    member = find_member(options)
    request = CreateToken(options.timeout, rights, options.name, options.expires)
    if options.out is None:
        token = call_member(member, request)
        result, line = {"token": token}, token
    else:
        with secret_file(options.out) as file:  # first, so that no token is made in vain
            token = call_member(member, request)
            file.write(f"{token}\n")
        result, line = {}, f"Created the token {ClientToken(token).id}."
    if options.json:
        write_json({"id": ClientToken(token).id, **result})
    else:
        write_line(line)


def _print_table(tokens: tuple[TokenInfo, ...]) -> None:
    rows = [("ID", "NAME", "STATE", "ENDS (UTC)", "RIGHTS")]
    rows += [(one.id, one.name, one.state, _date(one.ends), _options(one.rights)) for one in tokens]
    # Whoever has made a token must not hide it here, by moving the cursor of a terminal.
    cells = [tuple(map(printable, row)) for row in rows]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    for row in cells:
        write_line("  ".join(map(str.ljust, row, widths)).rstrip())


def _date(time: float | None) -> str:
    if time is None:
        return "never"
    try:
        return f"{dt.datetime.fromtimestamp(time, dt.UTC):%Y-%m-%d %H:%M}"
    except (OverflowError, ValueError, OSError):
        return "after 9999"


def _options(rights: Rights) -> str:
    """Return the options that make a token with these rights."""
    words = [word for prefix in rights.read for word in ("--read", prefix)]
    words += [word for prefix in rights.write for word in ("--write", prefix)]
    return shlex.join(words + ["--propose"] * rights.propose + ["--admin"] * rights.admin)
