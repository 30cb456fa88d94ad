"""`wraft put`, `get` and `delete`: the key/value store of the State `coordination`."""

import asyncio
from typing import Final

import click
import msgspec

from wraft.coordination import Cluster, Coordination
from wraft.core import Query
from wraft.node.cli import (
    ExitCode,
    InvalidArgument,
    Options,
    Subcommand,
    make_client,
    option,
    request_options,
    seconds,
    write_json,
    write_line,
)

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
        async with make_client(Coordination, options) as client:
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
@request_options()
def get(options: Options, key: str, *, prefix: bool) -> ExitCode:
    """Print the value of a key, or all keys with a prefix."""
    if prefix:
        found = asyncio.run(_read(options, Coordination.entries(key)))
        if options.json:
            entries = [msgspec.structs.asdict(entry) for entry in found]
            write_json({"entries": entries})
        else:
            for entry in found:
                fields = entry.key, entry.value or ""
                write_line("\t".join(field.translate(_ESCAPES) for field in fields), is_data=True)
        return ExitCode.DONE
    entry = asyncio.run(_read(options, Coordination.entry(key)))
    if options.json:
        write_json(msgspec.structs.asdict(entry))
    elif entry.value is not None:
        write_line(entry.value, is_data=True)
    return ExitCode.NO_SUCH_KEY if entry.value is None else ExitCode.DONE


async def _read[T](options: Options, query: Query[Coordination, T]) -> T:
    async with make_client(Coordination, options) as client:
        return await client.read(query)


@click.command(cls=Subcommand, writes=True)
@click.argument("key")
@option("--prefix", "delete all keys that begin with KEY")
@request_options()
def delete(options: Options, key: str, *, prefix: bool) -> None:
    """Delete a key. Succeeds even if the key does not exist."""
    if prefix and not key:
        raise InvalidArgument("an empty prefix would delete all keys: give at least one character")

    async def work() -> int:
        async with make_client(Coordination, options) as client:
            cluster = Cluster(client)
            return await (cluster.delete_prefix if prefix else cluster.delete)(key)

    deleted = asyncio.run(work())
    if options.json:
        write_json({"deleted": deleted})
