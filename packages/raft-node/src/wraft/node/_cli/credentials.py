"""`wraft new` creates a cluster key; `wraft token` creates, lists and revokes client tokens."""

import datetime as dt
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final

import click
from msgspec.structs import asdict

from wraft.cli.options import Decorator, option
from wraft.core.unstable import printable
from wraft.node._cli.subcommand import (
    InvalidArgument,
    Options,
    Subcommand,
    Subcommands,
    find_member,
    format_table,
    json_option,
    request_options,
    write_result,
)
from wraft.node._client.command_connection import call_member
from wraft.node._data_directory import write_file
from wraft.node._member.requests import CreateToken, ListTokens, RevokeToken
from wraft.node._service.rights import Rights
from wraft.node._service.tokens import TokenInfo
from wraft.transport.common import Kind, new_key
from wraft.transport.common.client_token import ClientToken


def _out_option(reader: str) -> Decorator:
    """Add `--out FILE`, for a secret that the option `reader` reads."""
    text = f"write to a new file, readable only by you, for use with {reader}"
    return option("--out FILE", text, type=Path)


@click.command(cls=Subcommand)
@option("--kept", "for a cluster in which keepers vote and store the log. This cannot be changed")
@_out_option("--key-file")
@json_option
def new(options: Options, out: Path | None, *, kept: bool) -> None:
    """Create a cluster key and print it. It is stored nowhere else."""
    key = new_key(kind=Kind.KEPT if kept else Kind.DEVICES)
    if out is None:
        write_result(options, key, cluster_key=key)
    else:
        with write_file(out, InvalidArgument) as file:
            file.write(f"{key}\n".encode())


# --- tokens ---------------------------------------------------------------------------------------

_UNITS: Final = {"s": 1, "m": 60, "h": 3600, "d": 86_400}


def _duration(text: str) -> float:
    match = re.fullmatch("([1-9][0-9]{0,5})([smhd])", text)
    if match is None:
        raise ValueError(f"{text} is not a duration like 90s, 15m, 12h or 30d")
    return float(int(match[1]) * _UNITS[match[2]])


token: Final = Subcommands(help="Create, list or revoke client tokens.")


@token.command(writes=True)
@option("--read", "read the State, and run and watch its queries")
@option("--propose", "propose any command, and read")
@option(
    "--admin",
    "view the status, take backups, and manage members and tokens. An admin can grant "
    "itself any other right",
)
@option("--name NAME", "a label for the token list and the log")
@option("--expires TIME", "such as 90s, 15m, 12h or 30d (default: never)", type=_duration)
@_out_option("--token-file")
@request_options()
def create(
    options: Options, name: str | None, expires: float | None, out: Path | None, **given: bool
) -> None:
    """Create a token and print it. It cannot be shown again."""
    rights = Rights(**given)
    if rights == Rights():
        raise InvalidArgument("specify at least one right: --read, --propose or --admin")
    member = find_member(options)
    request = CreateToken(options.timeout, rights, name or "", expires)
    if out is None:
        secret = call_member(member, request)
        write_result(options, secret, id=ClientToken(secret).id, token=secret)
        return
    with write_file(out, InvalidArgument) as file:  # first: a bad path wastes no token
        secret = call_member(member, request)
        file.write(f"{secret}\n".encode())
    token_id = ClientToken(secret).id
    write_result(options, f"Created the token {token_id}.", id=token_id)


@token.command("list")
@request_options()
def list_tokens(options: Options) -> None:
    """Show all tokens, without their secrets."""
    tokens = call_member(find_member(options), ListTokens(options.timeout))
    write_result(options, format_tokens(tokens), tokens=tokens)


@token.command(writes=True)
@click.argument("token_id", metavar="[ID]", required=False)
@option("--all", "revoke all tokens, as after a leak of the cluster key or an admin token", "every")
@request_options()
def revoke(options: Options, token_id: str | None, *, every: bool) -> None:
    """Revoke a token permanently. This ends its connections and watches."""
    if every == (token_id is not None):
        raise InvalidArgument("pass either an ID from `wraft token list`, or --all")
    ids = call_member(find_member(options), RevokeToken(options.timeout, token_id))
    text = "All tokens are revoked." if every else f"Revoked the token {ids[0]}."
    write_result(options, text, revoked=ids)


def format_tokens(tokens: Iterable[TokenInfo]) -> str:
    """Return a table of these tokens."""
    rows = [("ID", "NAME", "STATE", "ENDS (UTC)", "RIGHTS")]
    rows += [
        (printable(t.id), printable(t.name), t.state, _date(t.ends), _options(t.rights))
        for t in tokens
    ]
    return "\n".join(format_table(rows))


def _date(time: float | None) -> str:
    if time is None:
        return "never"
    try:
        return f"{dt.datetime.fromtimestamp(time, dt.UTC):%Y-%m-%d %H:%M}"
    except OverflowError, ValueError, OSError:
        return "after 9999"


def _options(rights: Rights) -> str:
    """Return the options that would create a token with these rights."""
    return " ".join(f"--{name}" for name, is_granted in asdict(rights).items() if is_granted)
