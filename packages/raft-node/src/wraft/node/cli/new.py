"""`wraft new` creates the cluster key of a new cluster."""

from __future__ import annotations

import argparse

from wraft.node.cli.options import (
    add_json_option,
    add_out_option,
    secret_file,
    write_json,
    write_line,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.errors import ExitCode
from wraft.transport.common.cluster_key import Durability, new_key


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `new`."""
    add_out_option(parser, "--key-file")
    add_json_option(parser)


@subcommand("new", add_arguments)
def run(options: argparse.Namespace) -> ExitCode:
    """Create a cluster key and print it. It is stored nowhere else."""
    key = new_key(Durability.DISK)
    if options.out is not None:
        with secret_file(options.out) as file:
            file.write(f"{key}\n")
    elif options.json:
        write_json({"cluster_key": key})
    else:
        write_line(key)
    return ExitCode.DONE
