"""`wraft put`, `get`, `delete`, `watch`: the key/value store of the State `coordination`."""

import asyncio
from contextlib import suppress
from typing import Final, TypeVar

import click
import msgspec

from wraft.cli.unstable.options import option
from wraft.coordination import Cluster, Entry
from wraft.coordination.unstable import GetEntries, GetEntry, GetRevision, Query
from wraft.core import NoLeader
from wraft.node._cli.subcommand import (
    COUNT,
    InvalidArgument,
    Options,
    Subcommand,
    local_option,
    make_client,
    member_options,
    request_options,
    seconds,
    write_json,
    write_line,
)
from wraft.node._errors import ExitCode

T = TypeVar("T")

_ESCAPES: Final = str.maketrans({"\\": r"\\", "\t": r"\t", "\n": r"\n", "\r": r"\r", "\0": r"\0"})
"""The escapes of jq's `@tsv`, so that a key or value cannot be mistaken for another line."""


@click.command(cls=Subcommand, writes=True)
@click.argument("key")
@click.argument("value")
@option("--ttl SECONDS", "delete the key after this time, unless it is set again", type=seconds)
@request_options()
def put(options: Options, key: str, value: str, ttl: float | None) -> None:
    """Set a key. If KEY or VALUE begins with a dash, write -- before them."""

    async def work() -> int:
        async with make_client(options) as client:
            return await Cluster(client).put(key, value, ttl=ttl)

    revision = asyncio.run(work())
    if options.json:
        write_json({"revision": revision})


@click.command(cls=Subcommand)
@click.argument("key")
@option(
    "--prefix",
    "print all keys that begin with KEY, in order, one per line: the key, a tab and the "
    r"value, with \\, \t, \n, \r and \0 as escapes. Succeeds if there are none",
)
@local_option
@request_options()
def get(options: Options, key: str, *, prefix: bool, local: bool) -> ExitCode:
    """Print the value of a key, or all keys with a prefix."""
    if prefix:
        found = asyncio.run(_read(options, GetEntries(key), local=local))
        if options.json:
            entries = [msgspec.structs.asdict(entry) for entry in found.entries]
            write_json({"entries": entries, "revision": found.revision})
        else:
            for entry in found.entries:
                fields = entry.key, entry.value or ""
                write_line("\t".join(field.translate(_ESCAPES) for field in fields))
        return ExitCode.DONE
    entry = asyncio.run(_read(options, GetEntry(key), local=local))
    if options.json:
        write_json(msgspec.structs.asdict(entry))
    elif entry.value is not None:
        write_line(entry.value)
    return ExitCode.NO_SUCH_KEY if entry.value is None else ExitCode.DONE


async def _read(options: Options, query: Query[T], *, local: bool) -> T:
    async with make_client(options) as client:
        if not local:
            return await client.query(query)
        try:
            return await asyncio.wait_for(client.wait(query), options.timeout)
        except TimeoutError:
            raise NoLeader(
                "the member does not answer, or is not in a cluster yet: nothing was read"
            ) from None


@click.command(cls=Subcommand, writes=True)
@click.argument("key")
@option("--prefix", "delete all keys that begin with KEY")
@request_options()
def delete(options: Options, key: str, *, prefix: bool) -> None:
    """Delete a key. Succeeds even if the key does not exist."""
    if prefix and not key:
        raise InvalidArgument("an empty prefix would delete all keys: give at least one character")

    async def work() -> int:
        async with make_client(options) as client:
            cluster = Cluster(client)
            return await (cluster.delete_prefix if prefix else cluster.delete)(key)

    deleted = asyncio.run(work())
    if options.json:
        write_json({"deleted": deleted})


@click.command(cls=Subcommand)
@click.argument("prefix", default="")
@option("--after REVISION", "start after this revision (default: now)", type=COUNT)
@member_options
@option("--timeout SECONDS", "stop after this time", "duration", type=seconds)
def watch(options: Options, prefix: str, after: int | None, duration: float | None) -> None:
    """Print each change to a key that begins with PREFIX, until Ctrl-C or --timeout."""

    async def work() -> None:
        async with make_client(options) as client:
            # Query before the timer starts: its expiry means success, but no cluster is an error.
            start = await client.query(GetRevision()) if after is None else after
            with suppress(TimeoutError):
                async with asyncio.timeout(duration):
                    async for entry in Cluster(client).watch(prefix, after=start):
                        _write_change(entry, as_json=options.json)

    asyncio.run(work())


def _write_change(entry: Entry, *, as_json: bool) -> None:
    if as_json:
        write_json(msgspec.structs.asdict(entry))
    elif entry.value is None:
        write_line(f"delete {entry.key}")
    else:
        write_line(f"put {entry.key} {entry.value}")
