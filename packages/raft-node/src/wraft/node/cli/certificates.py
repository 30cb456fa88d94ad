"""The options for certificates of your own, for members and for commands."""

from __future__ import annotations

import argparse
from pathlib import Path

from wraft.node.cli.arguments import InvalidArgument


def add_certificate_options(parser: argparse._ActionsContainer) -> None:
    """Add `--tls-cert`, `--tls-key` and `--tls-ca`."""
    for name, what in (
        ("cert", "a certificate of your own, in place of a generated one"),
        ("key", "its private key"),
        ("ca", "the authority that has issued the certificates of all members"),
    ):
        parser.add_argument(f"--tls-{name}", type=Path, metavar="FILE", help=f"{what} (PEM)")


def certificate_files(options: argparse.Namespace) -> tuple[Path, Path, Path] | None:
    """Return the files, or None.

    :raises InvalidArgument: one is missing
    """
    files = (options.tls_cert, options.tls_key, options.tls_ca)
    if any(files) and not all(files):
        raise InvalidArgument("give --tls-cert, --tls-key and --tls-ca together")
    return files if all(files) else None
