"""`wraft new` creates the cluster key of a new cluster."""

from __future__ import annotations

import argparse

from wraft.node.cli.options import (
    InvalidArgument,
    add_json_option,
    add_out_option,
    secret_file,
    write_json,
    write_line,
)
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
    add_out_option(parser, "--key-file")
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
        with secret_file(options.out) as file:
            file.write(f"{link or key}\n")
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
