"""`wraft new` creates the cluster key of a new cluster."""

from __future__ import annotations

import argparse
import os
from pathlib import Path

from wraft.node.cli.options import InvalidArgument, add_json_option, write_json, write_line
from wraft.node.cli.subcommand import subcommand
from wraft.node.errors import ExitCode
from wraft.transport.common.cluster_key import LINK_QUERY, Durability, new_key


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `new`."""
    parser.add_argument(
        "--site",
        metavar="URL",
        help="print a link that opens this page as a member, like https://example.org/todo/. "
        "Default: print the cluster key",
    )
    parser.add_argument(
        "--out",
        type=Path,
        metavar="FILE",
        help="write to a new file that only you can read, for --key-file",
    )
    parser.add_argument(
        "--durability",
        choices=[str(durability) for durability in Durability],
        default=str(Durability.DISK),
        help="where browser windows store an entry before they acknowledge it. `browser` is "
        "faster, and loses the last seconds if the browser is killed. Cannot be changed later, and "
        "does not affect members without a browser (default: %(default)s)",
    )
    add_json_option(parser)


@subcommand("new", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Create a cluster key and print it. It is stored nowhere else."""
    key = new_key(Durability(options.durability))
    link = None if options.site is None else _link(options.site, key)
    if options.out is not None:
        _write_secret(options.out, link or key)
    elif options.json:
        write_json({"cluster_key": key, "link": link, "durability": options.durability})
    else:
        write_line(link or key)
    return ExitCode.DONE


def _link(site: str, key: str) -> str:
    if not site.startswith(("http://", "https://")) or "#" in site:
        raise InvalidArgument(
            f"--site: {site} is not the address of a page, like https://example.org/todo/"
        )
    return f"{site}{'' if '?' in site else LINK_QUERY}#{key}/"


def _write_secret(path: Path, text: str) -> None:
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    except OSError as error:
        raise InvalidArgument(f"--out: {path} cannot be created: {error.strerror}") from error
    with os.fdopen(descriptor, "w") as file:
        file.write(f"{text}\n")
